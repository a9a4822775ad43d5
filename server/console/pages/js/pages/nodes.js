// The Nodes page: all nodes with the unhealthy ones first, or the details of one node.
import {query, rows} from '../api.js';
import {h} from '../dom.js';
import {cell, fact, further, numberCell, sortedBy, table} from '../table.js';
import {bytes, command, count, mark, missedBy, quoted, share, span, standing, stateName, took, used} from '../words.js';

/** @type {[string, string, number?][]} */
const columns = [
  ['name', 'Node'],
  ['state', 'State'],
  ['datacentre', 'Location'],
  ['data_bytes', 'Data', 1],
  ['disk', 'Disk usage', 1],
  ['busy_milli', 'Busy', 1],
  ['requests_s', 'Requests/s', 1],
  ['p99_us', 'p99 latency', 1],
  ['hints_pending', 'Hints pending', 1],
  ['convergence_age_ms', 'Convergence age', 1],
];
/** @type {(part: number, high: number) => Item} */
const bar = (part, high) =>
  h(
    'span',
    {class: `bar ${part > high ? 'high' : ''}`},
    h(
      'svg',
      {viewBox: '0 0 50 8', 'aria-hidden': 'true'},
      h('path', {d: 'M0 0H50V8H0Z'}),
      h('path', {class: 'level', d: `M0 0H${Math.round(50 * Math.min(1, part))}V8H0Z`}),
    ),
    share(part),
  );

/** @type {(node: RingNode) => string} */
const where = node => `${node.datacentre}, ${node.rack}${node.machine ? `, ${node.machine}` : ''}`;

/** @type {(view: View) => string} */
const asked = view =>
  `nodes?${query({find: view.params.find, state: view.params.state, sort: view.params.sort, down: view.params.down, limit: view.params.limit || 100})}`;

/**
 * Renders the details of one node. `others` is the number of other nodes that are up.
 * @type {(node: RingNode, here: string, others: number) => Kid[]}
 */
function one(node, here, others) {
  const down = node.state === 'down',
    missed = missedBy(node, here, others);
  return [
    h('p', {class: 'back'}, h('a', {href: '#/nodes'}, 'All nodes')),
    h('h1', null, node.name, ' ', mark(standing(node), stateName(standing(node)) + (node.since_s === null ? '' : ` for ${span(node.since_s)}`))),
    h(
      'dl',
      {class: 'facts'},
      [
        ['Location', where(node), node.address],
        ['Data', bytes(node.data_bytes), `disk ${share(used(node))} full, ${bytes(node.disk_free_bytes)} free`],
        down
          ? ['Hints pending', count(node.hints_pending), 'writes to be delivered when the node is back']
          : ['Busy', share(node.busy_milli / 1000), `${count(node.requests_s)} requests/s`],
        down
          ? ['Convergence age', '–', 'anti-entropy cannot run while the node is down']
          : ['Convergence age', span(node.convergence_age_ms / 1000), 'since it started or was last verified in sync'],
      ].map(fact),
    ),
    (down || node.state === 'suspect' || node.accused_by_count > 0) &&
      h(
        'section',
        {'aria-labelledby': 'against'},
        h('h2', {id: 'against'}, 'Reachability'),
        h(
          'p',
          null,
          missed.isAll
            ? 'No live node can reach this node.'
            : `This node is not responding to ${missed.text}.${down ? '' : ' No other node reports this. If it persists, check the network between them.'}`,
        ),
      ),
    down &&
      h(
        'section',
        {'aria-labelledby': 'do'},
        h('h2', {id: 'do'}, 'What to do'),
        h(
          'ol',
          {class: 'steps'},
          h('li', null, 'On the node’s machine, find out why it stopped: ', command(node.machine ? 'sudo ashlar machine status' : 'systemctl status ashlard')),
          h('li', null, 'Start the node. It will receive the writes that it missed: ', command(`sudo systemctl start ${node.machine ? 'ashlar.target' : 'ashlard'}`)),
          h(
            'li',
            null,
            'If its disk is lost, start it with an empty disk and the same name. If the node is gone permanently, force-remove it: ',
            command(`ashlar cluster plan --dead ${quoted(node.name)}`),
            !!node.machine && [' Or, if the whole machine is lost: ', command(`ashlar cluster plan --dead ${quoted(`machine:${node.machine}`)}`)],
          ),
        ),
      ),
    h(
      'section',
      {'aria-labelledby': 'more'},
      h('h2', {id: 'more'}, 'More details'),
      h(
        'p',
        null,
        'For this node’s view of the cluster, run this on its machine: ',
        command('ashlar status'),
      ),
    ),
  ];
}

/** @type {Page} */
export const nodes = {
  title: 'Nodes',
  every: 4000,
  asks: view => (view.item ? [`nodes?${query({name: view.item})}`] : [asked(view)]),
  draw(answers, view) {
    const answer = answers[nodes.asks(view)[0]];
    /** @type {RingNode[]} */
    const found = rows(answer);
    if (view.item)
      return found.length
        ? one(found[0], answers.overview.node, answer.counts.all - answer.counts.down - (found[0].state === 'down' ? 0 : 1))
        : [h('h1', null, view.item), h('p', null, 'There is no node with this name. ', h('a', {href: '#/nodes'}, 'All nodes'))];
    const states = [
      ['', 'All', answer.counts.all],
      ['trouble', 'Unhealthy', answer.counts.trouble],
      ['joining', 'Joining', answer.counts.joining],
    ];
    return [
      h('h1', null, 'Nodes'),
      h(
        'div',
        {class: 'tools'},
        h('input', {
          type: 'search',
          'aria-label': 'Find a node, rack or data centre',
          placeholder: 'Name, rack or data centre',
          live: view.params.find || '',
          oninput: (/** @type {any} */ event) => view.set({find: event.target.value, limit: ''}),
        }),
        h(
          'div',
          {class: 'choice', role: 'group', 'aria-label': 'Filter by state'},
          states.map(([state, name, n]) =>
            h(
              'button',
              {
                type: 'button',
                'aria-pressed': (view.params.state || '') === state ? 'true' : 'false',
                onclick: () => view.set({state, limit: ''}),
              },
              `${name} `,
              h('span', {class: 'n'}, count(n)),
            ),
          ),
        ),
      ),
      table(
        sortedBy(columns, view, 'state'),
        found.map(node =>
          h(
            'tr',
            {key: node.name, class: standing(node)},
            h('th', {scope: 'row'}, h('a', {href: `#/nodes/${encodeURIComponent(node.name)}`}, node.name)),
            cell('State', mark(standing(node), stateName(standing(node)))),
            cell('Location', where(node)),
            numberCell('Data', bytes(node.data_bytes)),
            numberCell('Disk usage', bar(used(node), 0.8)),
            node.state === 'down'
              ? [h('td', {class: 'number'}, '–'), h('td', {class: 'number'}, '–'), h('td', {class: 'number'}, '–')]
              : [
                  numberCell('Busy', bar(node.busy_milli / 1000, 0.8)),
                  numberCell('Requests/s', count(node.requests_s)),
                  numberCell('p99 latency', node.p99_us === null ? '–' : took(node.p99_us)),
                ],
            numberCell('Hints pending', node.hints_pending ? count(node.hints_pending) : '–'),
            numberCell(
              'Convergence age',
              node.state === 'down' || !node.convergence_age_ms ? '–' : span(node.convergence_age_ms / 1000),
            ),
          ),
        ),
        'Nodes',
      ),
      found.length === 0 && h('p', {class: 'quiet'}, 'No matching nodes.'),
      further(found.length, answer.total, view),
    ];
  },
};
