// Is the cluster well, and if not, why? The verdict in words first, then the ring, what clients feel, and what moves.
import {rows} from '../api.js';
import {chart} from '../chart.js';
import {h} from '../dom.js';
import {heads, table} from '../table.js';
import {legend, ring} from '../ring.js';
import {
  bytes,
  command,
  count,
  icon,
  kinds,
  many,
  mark,
  missedBy,
  plain,
  share,
  short,
  span,
  standing,
  stateName,
  took,
  troubles,
  used,
  whole,
} from '../words.js';

/** @type {(seen: Overview, old: string) => string} */
const headline = (seen, old) =>
  old
    ? `Not known since ${old}`
    : seen.health === 'good'
      ? 'All is well'
      : seen.health === 'refusing'
        ? seen.epoch
          ? 'Some requests are refused'
          : 'Not serving yet'
        : `Serving, with ${many(seen.warnings.length, 'thing')} to look at`;

/** @type {(seen: Overview, old: string) => Item} */
const verdict = (seen, old) =>
  h(
    'section',
    {class: 'verdict', 'aria-labelledby': 'verdict'},
    icon(old ? 'waiting' : seen.health, {class: `icon large ${old ? 'wait' : kinds[seen.health]}`}),
    h(
      'div',
      null,
      h('h1', {id: 'verdict'}, headline(seen, old)),
      h('p', {class: 'lead'}, whole(old ? `Then: ${seen.verdict}.` : `${plain(seen.verdict)}.`)),
      seen.warnings.length > 0 &&
        h(
          'ul',
          {class: 'warnings'},
          seen.warnings
            .slice(0, 6)
            .map(one =>
              h(
                'li',
                {key: one.text},
                h('span', null, whole(one.text)),
                one.since_s !== undefined && h('span', {class: 'since'}, `for ${span(one.since_s)}`),
                one.node && h('a', {href: `#/nodes/${encodeURIComponent(one.node)}`}, `Open ${one.node}`),
              ),
            ),
        ),
      seen.warnings.length > 6 &&
        h('p', null, `And ${seen.warnings.length - 6} more: `, command('ashlar status')),
    ),
  );

/** @type {(may: Survival) => string} */
const loses = may =>
  may.nodes === 0 ? 'No further node' : `Any ${many(may.nodes, 'node')}${may.machines ? `, any ${many(may.machines, 'machine')}` : ''}${may.racks ? `, any ${many(may.racks, 'rack')}` : ''}`;

/**
 * Of all nodes.
 * @type {(seen: Overview) => Item}
 */
const felt = ({clients}) =>
  h(
    'p',
    null,
    clients.reads_s + clients.writes_s === 0
      ? 'No client asks for anything just now.'
      : `Clients read ${short(clients.reads_s)} and write ${short(clients.writes_s)} times a second on all nodes. 99 of 100 reads take at most ${took(clients.read_p99_us)}, writes ${took(clients.write_p99_us)}.`,
    clients.failed > 0 && [' ', icon('warning'), ` ${many(clients.failed, 'request')} failed in the last seconds.`],
  );

/**
 * Of the node that serves this page.
 * @type {(seen: Overview) => Item[]}
 */
function charts({traffic, node}) {
  const total = traffic.reads.map((n, i) => n + traffic.writes[i]);
  const failed = traffic.failed.reduce((a, b) => a + b, 0) * traffic.step_s;
  const minutes = span(total.length * traffic.step_s);
  return [
    chart({
      title: `Requests a second through ${node}`,
      step: traffic.step_s,
      figure: short,
      faults: traffic.failed,
      lines: [
        {name: 'reads', kind: 'first', area: true, values: traffic.reads},
        {name: 'writes', kind: 'second', values: traffic.writes},
      ],
      about: `Last ${minutes}: ${short(Math.min(...total))} to ${short(Math.max(...total))} in all, ${failed ? `${count(failed)} failed (bars at the foot)` : 'none failed'}.`,
    }),
    chart({
      title: 'p99 latency',
      step: traffic.step_s,
      figure: took,
      lines: [
        {name: 'reads', kind: 'first', area: true, values: traffic.read_p99_us},
        {name: 'writes', kind: 'second', values: traffic.write_p99_us},
      ],
      about: `Last ${minutes}: up to ${took(Math.max(...traffic.read_p99_us))} for reads, ${took(Math.max(...traffic.write_p99_us))} for writes.`,
    }),
  ];
}

/** @type {(move: Move | null) => Item} */
export const moving = move =>
  h(
    'section',
    {'aria-labelledby': 'moves', class: 'moves'},
    h('h2', {id: 'moves'}, 'What moves'),
    move
      ? [
          h(
            'p',
            null,
            `${many(move.partitions_moving, 'partition')} of ${count(move.partitions)} still ${move.partitions_moving === 1 ? 'has its' : 'have their'} old owners. `,
            move.paused ? h('b', null, 'Paused.') : move.waits_for && `It waits: ${move.waits_for}.`,
          ),
          h('progress', {
            max: move.partitions,
            value: move.partitions - move.partitions_moving,
            'aria-label': 'Partitions that are where they shall be',
          }),
          move.filling.map(one =>
            h('p', {class: 'quiet', key: one.name}, `${one.name} is being sent its data: ${share(one.to_come_milli / 1000)} of all is still to come.`),
          ),
        ]
      : h('p', {class: 'quiet'}, 'Nothing moves.'),
  );

/** @type {Record<string, string>} */
const seenAs = {
  gossip: 'no gossip',
  probe: 'no answer to a probe',
  data_path: 'slow answers',
  indirect: 'no answer through others',
  word: 'what others say',
};

/** @type {(nodes: RingNode[], here: string) => Item} */
const doubts = (nodes, here) => {
  const doubted = nodes
    .filter(node => troubles.includes(standing(node)))
    .sort((a, b) => troubles.indexOf(standing(a)) - troubles.indexOf(standing(b)));
  return h(
    'section',
    {'aria-labelledby': 'doubts'},
    h('h2', {id: 'doubts'}, 'Which nodes cannot be reached'),
    doubted.length === 0
      ? h('p', {class: 'quiet'}, 'Every node reaches every other.')
      : table(
          heads([['Node'], ['State'], ['Not reached by'], [`Seen from ${here}`], ['Hints pending', 1]]),
          doubted
            .slice(0, 8)
            .map(node =>
              h(
                'tr',
                {key: node.name},
                h('th', {scope: 'row'}, h('a', {href: `#/nodes/${encodeURIComponent(node.name)}`}, node.name)),
                h('td', {'data-label': 'State'}, mark(standing(node), stateName(standing(node))), node.since_s !== null && ` for ${span(node.since_s)}`),
                h(
                  'td',
                  {'data-label': 'Not reached by'},
                  missedBy(node, here, nodes.filter(one => one.state !== 'down' && one !== node).length).text,
                ),
                h(
                  'td',
                  {'data-label': `Seen from ${here}`},
                  node.against.map(why => seenAs[why] || why).join(', ') || 'it answers',
                ),
                h('td', {'data-label': 'Hints pending', class: 'number'}, count(node.hints_pending)),
              ),
            ),
        ),
    doubted.length > 8 && h('p', null, h('a', {href: '#/nodes?state=trouble'}, `All ${doubted.length}`)),
  );
};

/** @type {Page} */
export const overview = {
  title: 'Overview',
  every: 2000,
  asks: () => ['overview', 'ring'],
  draw(answers, view) {
    /** @type {Overview} */
    const seen = answers.overview;
    /** @type {RingNode[]} */
    const nodes = rows(answers.ring);
    /** @type {Flow[]} */
    const moves = answers.ring.moves;
    const choose = (/** @type {string | null} */ name) => {
      if (view.state.chosen !== name) {
        view.state.chosen = name;
        view.draw();
      }
    };
    if (!nodes.length) return [verdict(seen, view.old)]; // no ring yet
    const full = nodes.reduce((most, node) => (used(node) > used(most) ? node : most));
    return [
      verdict(seen, view.old),
      h(
        'dl',
        {class: 'facts'},
        [
          [
            'Survives the loss of',
            nodes.length === 1 ? 'No node' : [!seen.may_lose.nodes && [icon('warning'), ' '], loses(seen.may_lose)],
            seen.may_lose.nodes
              ? 'and every table still serves'
              : nodes.length === 1
                ? 'this node is alone'
                : seen.health === 'refusing'
                  ? 'too many are down already'
                  : 'else requests are refused',
          ],
          [
            'Replicas proven equal',
            [
              seen.convergence_age_ms > seen.convergence_target_ms && [icon('warning'), ' '],
              seen.never_proven ? 'Not all yet' : `${span(seen.convergence_age_ms / 1000)} ago`,
            ],
            seen.never_proven
              ? `${count(seen.partitions - seen.never_proven)} of ${many(seen.partitions, 'partition')} since ${seen.node} started`
              : `within ${span(seen.convergence_target_ms / 1000)} is the aim`,
          ],
          ['Data, all replicas', bytes(seen.data_bytes), `fullest disk: ${share(used(full))}, ${full.name}`],
          [
            'Hints pending',
            many(seen.hints_pending, 'write'),
            seen.hints_pending ? 'for nodes that were down, which get them when they return' : 'no node has missed any',
          ],
        ].map(([name, figure, more]) =>
          h('div', null, h('dt', null, name), h('dd', null, h('b', null, figure), h('span', null, more))),
        ),
      ),
      h(
        'div',
        {class: 'pair'},
        h(
          'section',
          {'aria-labelledby': 'ring', class: 'ringed'},
          h('h2', {id: 'ring', class: 'hidden'}, 'Ring'),
          ring({
            nodes,
            moves,
            chosen: view.state.chosen,
            onchoose: choose,
            onopen: name => view.go(`#/nodes/${encodeURIComponent(name)}`),
          }),
          legend(
            moves.length > 0,
            nodes.some(node => standing(node) === 'doubted' || standing(node) === 'slow'),
          ),
        ),
        h('div', {class: 'charts'}, h('h2', {class: 'hidden'}, 'What clients feel'), felt(seen), charts(seen), moving(seen.move)),
      ),
      doubts(nodes, seen.node),
    ];
  },
};
