// A line chart with its current values as text above it. All lines share one unit and one scale from zero, with a point every `step`
// seconds. Failures are drawn as bars at the bottom, to the same scale but with a minimum height.
import {h} from './dom.js';
import {span} from './words.js';

const width = 600,
  height = 110;

/**
 * @typedef {{name: string, kind: string, area?: boolean, values: number[]}} Line
 * @type {(what: {title: string, lines: Line[], faults?: number[], step: number, figure: (n: number) => string, unit?: string,
 *   about: string}) => Item}
 */
export function chart({title, lines, faults, step, figure, unit, about}) {
  const points = lines[0].values.length,
    steps = Math.max(points - 1, 1);
  const most = Math.max(...lines.flatMap(line => line.values), ...(faults || []), 1) * 1.12,
    half = width / steps / 2;
  const x = (/** @type {number} */ i) => ((width * i) / steps).toFixed(1),
    y = (/** @type {number} */ v) => (height * (1 - v / most)).toFixed(1);
  const track = (/** @type {Line} */ line) => line.values.map((v, i) => `${i ? 'L' : 'M'}${x(i)} ${y(v)}`).join('');
  const now = lines.map(line => `${line.name} ${figure(line.values[points - 1])}`).join(', ');
  const point = (/** @type {any} */ event) => {
    const area = event.currentTarget,
      box = area.getBoundingClientRect();
    const i = Math.round(((event.clientX - box.left) / box.width) * (points - 1));
    if (i < 0 || i >= points) return;
    area.nextSibling.textContent = `${span((points - 1 - i) * step)} ago: ${lines.map(line => `${line.name} ${figure(line.values[i])}`).join(', ')}${faults?.[i] ? `, ${faults[i]} failed` : ''}`;
  };
  return h(
    'figure',
    {class: 'chart', key: title},
    h(
      'figcaption',
      null,
      h('h3', null, title),
      h(
        'p',
        null,
        lines.map(line =>
          h('span', {class: `now ${line.kind}`, key: line.name}, h('b', null, figure(line.values[points - 1])), ` ${line.name}`),
        ),
        unit && h('span', {class: 'unit'}, unit),
      ),
    ),
    h(
      'svg',
      {
        viewBox: `0 0 ${width} ${height}`,
        preserveAspectRatio: 'none',
        role: 'img',
        onpointermove: point,
        onpointerleave: (/** @type {any} */ event) => {
          event.currentTarget.nextSibling.textContent = about;
        },
        'aria-label': `${title}: now ${now}. ${about}`,
      },
      h('path', {class: 'grid', d: `M0 ${y(most / 2.24)}H${width}M0 ${height}H${width}`}),
      lines[0].area && h('path', {class: 'area', d: `${track(lines[0])}L${width} ${height}L0 ${height}Z`}),
      faults &&
        h('path', {
          class: 'faults',
          d: faults
            .map((n, i) =>
              n
                ? `M${(Number(x(i)) - half).toFixed(1)} ${height}V${Math.min(height - 7, Number(y(n)))}h${(2 * half + 1).toFixed(1)}V${height}Z`
                : '',
            )
            .join(''),
        }),
      lines.map(line => h('path', {class: `line ${line.kind}`, d: track(line)})),
    ),
    h('p', {class: 'about'}, about),
  );
}
