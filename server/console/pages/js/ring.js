// Draws the ring as a circle of segments ("stones"), one for each node:
//   length of a stone    the node's share of all replicas          hole with a cross   the node is down
//   level inside it      how full its disk is                      arrow               data in transfer, wider for more
//   band outside it      how busy it is                            dotted line         one node cannot reach another
import {h} from './dom.js';
import {bytes, count, fit, inOrder, many, share, span, standing, stateName, troubles, used} from './words.js';

const inner = 138,
  outer = 190,
  band = 26,
  turn = 2 * Math.PI;
/** @type {(r: number, angle: number) => string} */
const at = (r, angle) => `${(r * Math.cos(angle)).toFixed(1)} ${(r * Math.sin(angle)).toFixed(1)}`;

/** @type {(from: number, to: number, low: number, high: number) => string} */
function stone(from, to, low, high) {
  const far = to - from > Math.PI ? 1 : 0;
  return `M${at(high, from)}A${high} ${high} 0 ${far} 1 ${at(high, to)}L${at(low, to)}A${low} ${low} 0 ${far} 0 ${at(low, from)}Z`;
}

/**
 * Computes the angles of each stone. Stones are sorted by data centre, rack, machine and name, with wider gaps between these groups.
 * @typedef {{node: RingNode, from: number, to: number}} Stone
 * @type {(nodes: RingNode[]) => Stone[]}
 */
function lay(nodes) {
  const sorted = [...nodes].sort(
    (a, b) => inOrder(a.datacentre, b.datacentre) || inOrder(a.rack, b.rack) || inOrder(a.machine || '', b.machine || '') || inOrder(a.name, b.name),
  );
  const joint = Math.min(0.018, 0.9 / sorted.length);
  const joints = sorted.map((node, i) => {
    const next = sorted[(i + 1) % sorted.length];
    const isApart = next.machine !== node.machine || (next.rack !== node.rack && sorted.length > 24);
    return next.datacentre !== node.datacentre ? 0.11 : isApart ? 3 * joint : joint;
  });
  const mean = sorted.reduce((sum, node) => sum + node.held_ppm, 0) / sorted.length || 1;
  const weights = sorted.map(node => Math.max(node.held_ppm, 0.12 * mean));
  const scale = (turn - joints.reduce((a, b) => a + b, 0)) / weights.reduce((a, b) => a + b, 0);
  let angle = -turn / 4 + joints[joints.length - 1] / 2;
  return sorted.map((node, i) => {
    const placed = {node, from: angle, to: angle + weights[i] * scale};
    angle = placed.to + joints[i];
    return placed;
  });
}

/** @type {(node: RingNode) => boolean} */
const worth = node => standing(node) !== 'alive' || node.busy_milli > 800;

/**
 * Places the nodes' names beside the ring, pushed apart so that none covers another.
 * @type {(placed: Stone[], chosen: string | null | undefined) => Item[]}
 */
function labels(placed, chosen) {
  const few = placed.length <= 16;
  const urgent = (/** @type {Stone} */ {node}) =>
    node.name === chosen
      ? -1
      : troubles.includes(standing(node))
        ? troubles.indexOf(standing(node))
        : node.busy_milli > 800
          ? 4
          : 5;
  const shown = placed
    .filter(({node}) => few || worth(node) || node.name === chosen)
    .sort((a, b) => urgent(a) - urgent(b))
    .slice(0, 16);
  /** @type {(Stone & {middle: number, r: number, y: number})[][]} */
  const sides = [[], []];
  for (const one of shown) {
    const middle = (one.from + one.to) / 2;
    const r = outer + (one.node.state === 'down' ? 6 : 6 + (band * one.node.busy_milli) / 1000);
    sides[Math.cos(middle) >= 0 ? 1 : 0].push({...one, middle, r, y: (outer + 30) * Math.sin(middle)});
  }
  /** @type {Item[]} */
  const texts = [];
  const tall = (/** @type {Stone} */ one) => (worth(one.node) ? 32 : 17);
  sides.forEach((side, right) => {
    side.sort((a, b) => a.y - b.y);
    side.forEach((one, i) => {
      if (i) one.y = Math.max(one.y, side[i - 1].y + tall(side[i - 1]));
    });
    for (let i = side.length - 1, low = 232; i >= 0; --i) {
      side[i].y = Math.min(side[i].y, low - tall(side[i]) + 8);
      low = side[i].y - 8;
    }
    for (const {node, middle, r, y} of side) {
      const x = (right ? 1 : -1) * Math.max(Math.sqrt(Math.max(0, (outer + 46) ** 2 - y * y)), 24),
        how = standing(node);
      const text = {x: (x + (right ? 4 : -4)).toFixed(1), 'text-anchor': right ? 'start' : 'end'};
      texts.push(
        h(
          'g',
          {key: node.name, class: `name ${how === 'alive' && worth(node) ? 'slow' : how}`},
          h('path', {d: `M${at(r, middle)}L${x.toFixed(1)} ${y.toFixed(1)}`}),
          h('text', {...text, y: (y + 4).toFixed(1)}, fit(node.name, 14)),
          worth(node) &&
            h(
              'text',
              {...text, y: (y + 20).toFixed(1), class: 'how'},
              how === 'joining'
                ? `${share(1 - node.filling_milli / 1000)} joined`
                : how === 'alive'
                  ? `${share(node.busy_milli / 1000)} busy`
                  : stateName(how),
            ),
        ),
      );
    }
  });
  return texts;
}

/**
 * Places the names of the data centres inside the ring.
 * @type {(placed: Stone[]) => Item[]}
 */
function centres(placed) {
  const names = [...new Set(placed.map(one => one.node.datacentre))];
  return names.length < 2
    ? []
    : names.map(name => {
        const stones = placed.filter(one => one.node.datacentre === name),
          middle = (stones[0].from + stones[stones.length - 1].to) / 2;
        const [x, y] = at(inner - 16, middle)
            .split(' ')
            .map(Number),
          side = Math.cos(middle);
        return h(
          'text',
          {key: name, class: 'centre', x, y: y + 5, 'text-anchor': side > 0.3 ? 'end' : side < -0.3 ? 'start' : 'middle'},
          fit(name, 12),
        );
      });
}

/** @type {(node: RingNode) => string} */
const describe = node =>
  `${node.name}: ${stateName(standing(node))}, ${bytes(node.data_bytes)}, disk ${share(used(node))} full, ${share(node.busy_milli / 1000)} busy`;

/**
 * Renders the ring. `does` tells users of a screen reader what Enter does with the selected node.
 * @type {(what: {nodes: RingNode[], moves?: Flow[], chosen?: string | null, does?: string, onchoose: (name: string | null) => void, onopen:
 *   (name: string) => void}) => Item}
 */
export function ring({nodes, moves = [], chosen, does = 'opens it', onchoose, onopen}) {
  const placed = lay(nodes);
  const spot = new Map(placed.map(one => [one.node.name, (one.from + one.to) / 2]));
  const most = Math.max(...moves.map(move => move[2]), 1);
  // Curves bend around the centre of the ring, which contains text.
  /** @type {(a: string, b: string, key: string, kind: string, width: number | string) => Item} */
  const curve = (a, b, key, kind, width) => {
    const from = spot.get(a) || 0,
      to = spot.get(b) || 0,
      [x, y] = [(Math.cos(from) + Math.cos(to)) / 2, (Math.sin(from) + Math.sin(to)) / 2];
    const far = Math.hypot(x, y),
      [dx, dy] = far > 0.05 ? [x / far, y / far] : [-Math.sin(from), Math.cos(from)],
      bend = 2 * Math.max(72, inner * far * 0.72) - inner * far;
    return h('path', {
      key,
      class: kind,
      d: `M${at(inner - 4, from)}Q${(dx * bend).toFixed(1)} ${(dy * bend).toFixed(1)} ${at(inner - 12, to)}`,
      'stroke-width': width,
      'marker-end': kind === 'way' ? 'url(#arrow)' : undefined,
    });
  };
  const flows = [...moves]
    .sort((a, b) => b[2] - a[2])
    .slice(0, 40)
    .filter(move => spot.has(move[0]) && spot.has(move[1]))
    .flatMap(([a, b, size]) => {
      const width = ((nodes.length > 60 ? 1 : 2) + (3 * size) / most).toFixed(1);
      return [curve(a, b, `${a}>${b}`, 'way', width), nodes.length <= 60 && curve(a, b, `${a}>>${b}`, 'move', width)];
    });
  const doubts = nodes
    .filter(node => node.state !== 'down' && node.accused_by_count && node.accused_by_count <= 4)
    .flatMap(node =>
      node.accused_by.filter(by => spot.has(by)).map(by => curve(by, node.name, `${by}!${node.name}`, 'doubt', 2)),
    );
  const down = nodes.filter(node => node.state === 'down').length;
  const look = nodes.filter(node => troubles.includes(standing(node))).length - down;
  const pick = placed.find(one => one.node.name === chosen)?.node;
  const step = (/** @type {KeyboardEvent} */ event) => {
    const by = /** @type {Record<string, number>} */ ({ArrowRight: 1, ArrowDown: 1, ArrowLeft: -1, ArrowUp: -1})[event.key];
    const here = placed.findIndex(one => one.node.name === chosen);
    if (by) onchoose(placed[(Math.max(here, by > 0 ? -1 : 0) + by + placed.length) % placed.length].node.name);
    else if (event.key === 'Home') onchoose(placed[0].node.name);
    else if (event.key === 'End') onchoose(placed[placed.length - 1].node.name);
    else if (event.key === 'Escape') onchoose(null);
    else if (event.key === 'Enter' && pick) onopen(pick.name);
    else return;
    event.preventDefault();
  };
  return h(
    'svg',
    {
      viewBox: '-326 -238 652 476',
      class: `ring ${nodes.length > 60 ? 'many' : ''}`,
      role: 'listbox',
      tabindex: 0,
      onkeydown: step,
      onmouseleave: () => onchoose(null),
      'aria-label': `Ring of ${many(nodes.length, 'node')}, ${down} down. Arrow keys select a node, and Enter ${does}.`,
      'aria-activedescendant': pick ? `stone-${chosen}` : undefined,
    },
    h(
      'defs',
      null,
      h(
        'marker',
        {
          id: 'arrow',
          viewBox: '0 0 6 6',
          refX: 4,
          refY: 3,
          markerWidth: nodes.length > 60 ? 7 : 12,
          markerHeight: nodes.length > 60 ? 7 : 12,
          markerUnits: 'userSpaceOnUse',
          orient: 'auto',
        },
        h('path', {d: 'M0 0 6 3 0 6Z'}),
      ),
    ),
    h('g', {key: 'moves'}, flows, doubts),
    h(
      'g',
      {key: 'stones'},
      placed.map(({node, from, to}) => {
        const how = standing(node),
          middle = (from + to) / 2,
          mid = (inner + outer) / 2,
          size = Math.min(9, ((to - from) * mid) / 2);
        const [x, y] = at(mid, middle).split(' ').map(Number);
        return h(
          'g',
          {
            key: node.name,
            id: `stone-${node.name}`,
            class: `stone ${how}${node.name === chosen ? ' chosen' : ''}`,
            role: 'option',
            'aria-selected': node.name === chosen ? 'true' : 'false',
            'aria-label': describe(node),
            onmouseenter: () => onchoose(node.name),
            onclick: (/** @type {MouseEvent} */ event) => event.detail < 2 && onopen(node.name), // A double click counts as one click.
          },
          h('path', {class: 'area', d: stone(from, to, inner, outer + band)}),
          how !== 'down' &&
            node.busy_milli > 0 &&
            h('path', {
              key: 'busy',
              class: node.busy_milli > 800 ? 'busy high' : 'busy',
              d: stone(from, to, outer + 3, outer + 3 + (band * node.busy_milli) / 1000),
            }),
          h('path', {key: 'body', class: 'body', d: stone(from, to, inner, outer)}),
          how !== 'down' &&
            h('path', {
              key: 'level',
              class: used(node) > 0.8 ? 'level high' : 'level',
              d: stone(from, to, inner, inner + (outer - inner) * used(node)),
            }),
          how === 'down' &&
            h('path', {
              key: 'cross',
              class: 'cross',
              d:
                size < 4
                  ? `M${at(inner - 5, middle)}L${at(outer + band, middle)}`
                  : `M${x - size} ${y - size}L${x + size} ${y + size}M${x + size} ${y - size}L${x - size} ${y + size}`,
            }),
        );
      }),
    ),
    h('g', {key: 'centres', 'aria-hidden': 'true'}, centres(placed)),
    h('g', {key: 'names', 'aria-hidden': 'true'}, labels(placed, chosen)),
    h(
      'g',
      {key: 'middle', class: 'middle', 'aria-hidden': 'true'},
      pick
        ? [
            h('text', {class: 'big', y: -22}, pick.name),
            h(
              'text',
              {y: 2},
              pick.state === 'down' ? pick.since_s === null ? 'down' : `down for ${span(pick.since_s)}` : `${stateName(standing(pick))}, ${bytes(pick.data_bytes)}`,
            ),
            h(
              'text',
              {y: 22},
              pick.state === 'down' ? `${many(pick.hints_pending, 'hint')} pending` : `disk ${share(used(pick))} full`,
            ),
            pick.state !== 'down' && h('text', {y: 42}, `${share(pick.busy_milli / 1000)} busy`),
          ]
        : [
            h('text', {class: 'big', y: 0}, count(nodes.length)),
            h('text', {y: 22}, nodes.length === 1 ? 'node' : 'nodes'),
            down > 0 && h('text', {class: 'bad', y: 44}, `${down} down`),
            look > 0 && h('text', {class: 'look', y: down ? 62 : 44}, `${look} degraded`),
          ],
    ),
  );
}

/** @type {(moving: boolean, doubted: boolean) => Item} */
export const legend = (moving, doubted) =>
  h(
    'p',
    {class: 'legend'},
    'Each segment is a node. Its length shows its share of the data, its fill shows disk usage, and its rim shows load.',
    moving && ' Arrows show data being transferred.',
    doubted && ' A dotted line connects a node to a node that it cannot reach.',
  );
