// The Overview page: the cluster's health in words, followed by the ring, the client traffic and any rebalancing.
import {rows} from '../api.js';
import {chart} from '../chart.js';
import {h} from '../dom.js';
import {cell, fact, heads, numberCell, table} from '../table.js';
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
    ? `Status unknown since ${old}`
    : seen.health === 'good'
      ? 'The cluster is healthy'
      : seen.health === 'refusing'
        ? seen.epoch
          ? 'Some requests are failing'
          : 'Not serving requests yet'
        : `Available, with ${many(seen.warnings.length, 'warning')}`;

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
      h('p', {class: 'lead'}, whole(old ? `Last known status: ${seen.verdict}.` : `${plain(seen.verdict)}.`)),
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
 * Summarises the client traffic of the whole cluster.
 * @type {(seen: Overview) => Item}
 */
const clientTraffic = ({clients}) =>
  h(
    'p',
    null,
    clients.reads_s + clients.writes_s === 0
      ? 'There is no client traffic.'
      : `The cluster serves ${short(clients.reads_s)} reads and ${short(clients.writes_s)} writes per second. The p99 latency is ${took(clients.read_p99_us)} for reads and ${took(clients.write_p99_us)} for writes.`,
    clients.failed > 0 && [' ', icon('warning'), ` ${many(clients.failed, 'request')} failed in the last few seconds.`],
  );

/**
 * Draws the traffic charts of the node that serves this page.
 * @type {(seen: Overview) => Item[]}
 */
function charts({traffic, node}) {
  const total = traffic.reads.map((n, i) => n + traffic.writes[i]);
  const failed = traffic.failed.reduce((a, b) => a + b, 0) * traffic.step_s;
  const minutes = span(total.length * traffic.step_s);
  return [
    chart({
      title: `Requests per second on ${node}`,
      step: traffic.step_s,
      figure: short,
      faults: traffic.failed,
      lines: [
        {name: 'reads', kind: 'first', area: true, values: traffic.reads},
        {name: 'writes', kind: 'second', values: traffic.writes},
      ],
      about: `Last ${minutes}: ${short(Math.min(...total))} to ${short(Math.max(...total))} in total, ${failed ? `${count(failed)} failed (bars at the bottom)` : 'none failed'}.`,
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
    h('p', null, h('a', {href: '#/slow'}, 'See which requests were slow, and why')),
  ];
}

/** @type {(move: Move | null) => Item} */
export const moving = move =>
  h(
    'section',
    {'aria-labelledby': 'moves', class: 'moves'},
    h('h2', {id: 'moves'}, 'Rebalancing'),
    move
      ? [
          h(
            'p',
            null,
            `${count(move.partitions_moving)} of ${many(move.partitions, 'partition')} still ${move.partitions_moving === 1 ? 'has' : 'have'} to move. `,
            move.paused ? h('b', null, 'Paused.') : move.waits_for && `Waiting: ${move.waits_for}.`,
          ),
          h('progress', {
            max: move.partitions,
            value: move.partitions - move.partitions_moving,
            'aria-label': 'Partitions on their final owners',
          }),
          move.filling.map(one =>
            h('p', {class: 'quiet', key: one.name}, `${one.name} is receiving its partitions: ${share(one.to_come_milli / 1000)} of the cluster’s data remains to be transferred.`),
          ),
        ]
      : h('p', {class: 'quiet'}, 'No rebalancing is in progress.'),
  );

/** @type {Record<string, string>} */
const seenAs = {
  gossip: 'no gossip',
  probe: 'no response to probes',
  data_path: 'slow responses',
  indirect: 'no response to indirect probes',
  word: 'reported by other nodes',
};

/** @type {(nodes: RingNode[], here: string) => Item} */
const doubts = (nodes, here) => {
  const doubted = nodes
    .filter(node => troubles.includes(standing(node)))
    .sort((a, b) => troubles.indexOf(standing(a)) - troubles.indexOf(standing(b)));
  return h(
    'section',
    {'aria-labelledby': 'doubts'},
    h('h2', {id: 'doubts'}, 'Reachability'),
    doubted.length === 0
      ? h('p', {class: 'quiet'}, 'All nodes can reach each other.')
      : table(
          heads([['Node'], ['State'], ['Unreachable from'], [`Seen from ${here}`], ['Hints pending', 1]]),
          doubted
            .slice(0, 8)
            .map(node =>
              h(
                'tr',
                {key: node.name},
                h('th', {scope: 'row'}, h('a', {href: `#/nodes/${encodeURIComponent(node.name)}`}, node.name)),
                cell('State', mark(standing(node), stateName(standing(node))), node.since_s !== null && ` for ${span(node.since_s)}`),
                cell(
                  'Unreachable from',
                  missedBy(node, here, nodes.filter(one => one.state !== 'down' && one !== node).length).text,
                ),
                cell(
                  `Seen from ${here}`,
                  node.against.map(why => seenAs[why] || why).join(', ') || 'responding',
                ),
                numberCell('Hints pending', count(node.hints_pending)),
              ),
            ),
        ),
    doubted.length > 8 && h('p', null, h('a', {href: '#/nodes?state=trouble'}, `Show all ${doubted.length}`)),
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
    if (!nodes.length) return [verdict(seen, view.old)]; // The cluster has not formed a ring yet.
    const full = nodes.reduce((most, node) => (used(node) > used(most) ? node : most));
    return [
      verdict(seen, view.old),
      h(
        'dl',
        {class: 'facts'},
        [
          [
            'Tolerates the loss of',
            nodes.length === 1 ? 'No node' : [!seen.may_lose.nodes && [icon('warning'), ' '], loses(seen.may_lose)],
            seen.may_lose.nodes
              ? 'with all tables still available'
              : nodes.length === 1
                ? 'this is a single-node cluster'
                : seen.health === 'refusing'
                  ? 'too many nodes are already down'
                  : 'another failure would make requests fail',
          ],
          [
            'Replicas verified in sync',
            [
              seen.convergence_age_ms > seen.convergence_target_ms && [icon('warning'), ' '],
              seen.never_proven ? 'Not all yet' : `${span(seen.convergence_age_ms / 1000)} ago`,
            ],
            seen.never_proven
              ? `${count(seen.partitions - seen.never_proven)} of ${many(seen.partitions, 'partition')} since ${seen.node} started`
              : `the target is ${span(seen.convergence_target_ms / 1000)}`,
          ],
          ['Data, all replicas', bytes(seen.data_bytes), `fullest disk: ${share(used(full))} on ${full.name}`],
          [
            'Hints pending',
            many(seen.hints_pending, 'write'),
            seen.hints_pending ? 'to be delivered to the nodes that missed them' : 'no hinted handoff is pending',
          ],
        ].map(fact),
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
        h('div', {class: 'charts'}, h('h2', {class: 'hidden'}, 'Client traffic'), clientTraffic(seen), charts(seen), moving(seen.move)),
      ),
      doubts(nodes, seen.node),
    ];
  },
};
