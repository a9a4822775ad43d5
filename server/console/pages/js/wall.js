// A chart of the cluster's capacity and load over time. Each row of blocks is the capacity of one node, and the line is the load.
import {h} from './dom.js';
import {count, many, span} from './words.js';

const width = 600,
  height = 150;

/** @type {(history: Past) => Item | null} */
export function wall({have, load, step_s}) {
  if (!Math.max(...have)) return null; // The cluster has not formed a ring yet.
  const points = have.length,
    most = Math.max(...have, ...load) * 1.08,
    each = [1, 2, 5, 10, 20, 50, 100, 200, 500].find(n => Math.max(...have) / n <= 16) || 1000;
  const x = (/** @type {number} */ i) => (width * i) / Math.max(points - 1, 1),
    y = (/** @type {number} */ n) => height * (1 - n / most);
  const stones = [];
  for (let row = 0; row * each < Math.max(...have); ++row) {
    for (let i = 0; i < points; ++i) {
      if (have[i] <= row * each) continue;
      const from = i;
      while (i + 1 < points && have[i + 1] > row * each) ++i;
      const top = y((row + 1) * each),
        low = y(row * each);
      stones.push(
        `M${x(from).toFixed(1)} ${(low - 0.8).toFixed(1)}H${x(i).toFixed(1)}V${(top + 0.8).toFixed(1)}H${x(from).toFixed(1)}Z`,
      );
    }
  }
  const now = have[points - 1],
    part = load[points - 1] / now;
  const told = `The load is ${Math.round(part * 100)} % of the capacity of ${many(now, 'node')}. Last ${span(points * step_s)}: ${Math.min(...have) === Math.max(...have) ? many(now, 'node') : `${count(Math.min(...have))} to ${many(Math.max(...have), 'node')}`}.`;
  return h(
    'figure',
    {class: 'chart wall'},
    h('figcaption', {class: 'hidden'}, 'Nodes and their load'),
    h(
      'svg',
      {
        viewBox: `0 0 ${width} ${height}`,
        preserveAspectRatio: 'none',
        role: 'img',
        'aria-label': `Nodes and their load: ${told}`,
      },
      h('path', {class: 'stones', d: stones.join('')}),
      h('path', {class: 'line first', d: load.map((n, i) => `${i ? 'L' : 'M'}${x(i).toFixed(1)} ${y(n).toFixed(1)}`).join('')}),
    ),
    h(
      'p',
      {class: 'about'},
      `${told} Each row shows the capacity of ${each === 1 ? 'one node' : `${each} nodes`}, and the line shows the load.`,
    ),
  );
}
