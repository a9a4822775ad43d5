// The page that lists the slow requests of all nodes and what they waited for. It shows the same report as `ashlar slow`.
import {query, rows} from '../api.js';
import {h} from '../dom.js';
import {cell, heads, numberCell, table} from '../table.js';
import {command, count, plain, span, took} from '../words.js';

const periods = [
  ['1m', 'Last minute'],
  ['10m', 'Last 10 minutes'],
  ['1h', 'Last hour'],
];
const slowestShown = 20;

/** @type {(text: string | undefined) => boolean} */
const isTraceId = text => /^(?!0+$)[0-9a-f]{32}$/i.test(text || '');

/** @type {(row: SlowRow) => Item} */
const cause = row => h('th', {scope: 'row'}, h('a', {href: `#/nodes/${encodeURIComponent(row.node)}`}, plain(row.waited_for)));

/** @type {(row: SlowRow) => Item} */
const request = row => cell('Request', `${row.call} on ${row.table || 'a dropped table'}`);

/** @type {(row: SlowRow) => Item} */
const client = row =>
  cell(
    'Client',
    row.many_clients ? 'Various clients' : [row.user, row.address].filter(Boolean).join(', ') || '–',
    row.library && h('span', {class: 'under'}, row.library),
  );

/** @type {(label: string, row: SlowRow) => Item} */
const key = (label, row) =>
  cell(label, row.hidden_key ? `(key ${row.hidden_key})` : row.key ? h('code', null, row.key, row.key_cut && '…') : '–');

/** @type {(groups: SlowRow[]) => Item} */
const byCause = groups =>
  table(
    heads([['Waited for'], ['Count', 1], ['Slowest', 1], ['Request'], ['Client'], ['Slowest key'], ['Last seen', 1]]),
    groups.map(row =>
      h(
        'tr',
        null,
        cause(row),
        numberCell('Count', count(row.count), row.failed > 0 && h('span', {class: 'under'}, `${count(row.failed)} failed`)),
        numberCell('Slowest', took(row.took_us)),
        request(row),
        client(row),
        key('Slowest key', row),
        numberCell('Last seen', `${span(row.latest_ago_ms / 1000)} ago`),
      ),
    ),
    'Slow requests by cause',
  );

/** @type {(slowest: SlowRow[]) => Item} */
const singles = slowest =>
  table(
    heads([['Waited for'], ['Latency', 1], ['Request'], ['Client'], ['Key'], ['Coordinator'], ['When', 1]]),
    slowest.map(row =>
      h(
        'tr',
        null,
        cause(row),
        numberCell('Latency', took(row.took_us), row.failed > 0 && h('span', {class: 'under'}, 'failed')),
        request(row),
        client(row),
        key('Key', row),
        cell('Coordinator', row.coordinator, row.trace_id && h('span', {class: 'under'}, `trace ${row.trace_id}`)),
        numberCell('When', `${span(row.ago_ms / 1000)} ago`),
      ),
    ),
    'The slowest requests',
  );

/** @type {(label: string, name: string, chosen: string, options: string[][], view: View) => Item} */
const choice = (label, name, chosen, options, view) =>
  h(
    'select',
    {'aria-label': label, onchange: (/** @type {any} */ event) => view.set({[name]: event.target.value})},
    options.map(([value, text]) => h('option', {key: value, value, selected: value === chosen}, text)),
  );

/** @type {Page} */
export const slow = {
  title: 'Slow requests',
  every: 10000, // The interval is long, because each refresh queries every node.
  asks: ({params}) => [
    `slow?${query({since: params.since, table: params.table, trace: isTraceId(params.trace) ? params.trace : ''})}`,
    'tables?limit=500',
  ],
  draw(answers, view) {
    const [reportRoute, tablesRoute] = slow.asks(view);
    /** @type {SlowReport} */
    const report = answers[reportRoute];
    /** @type {TableRow[]} */
    const tables = rows(answers[tablesRoute]);
    const {since, table: chosen, trace} = view.params;
    return [
      h('h1', null, 'Slow requests'),
      h('p', {class: 'lead'}, `${plain(report.summary)}.`),
      h(
        'div',
        {class: 'tools'},
        choice('Period', 'since', since || '10m', periods, view),
        choice('Table', 'table', chosen || '', [['', 'All tables'], ...tables.map(one => [one.name, one.name])], view),
        h('input', {
          type: 'search',
          'aria-label': 'Find a trace',
          placeholder: 'Trace ID',
          live: trace || '',
          oninput: (/** @type {any} */ event) => view.set({trace: event.target.value.trim()}),
        }),
      ),
      Boolean(trace) && !isTraceId(trace) && h('p', {class: 'less'}, 'A trace ID has 32 hex digits.'),
      report.groups.length > 0 && h('section', {key: 'groups', id: 'groups', class: 'slow', 'aria-label': 'By cause'}, byCause(report.groups)),
      report.slowest.length > 0 &&
        h(
          'section',
          {key: 'slowest', id: 'slowest', class: 'slow', 'aria-label': 'Slowest'},
          h('h2', null, 'The slowest requests'),
          singles(report.slowest.slice(0, slowestShown)),
        ),
      report.notes.map(note => h('p', {class: 'quiet'}, `${note}.`)),
      report.groups.some(row => row.hidden_key > 0) &&
        (view.may('read')
          ? h('p', {class: 'quiet'}, 'The keys of tables that you may not read are shown as numbers.')
          : h('p', {class: 'quiet'}, 'Keys are shown as numbers. To see them, open the link that this command prints: ', command('ashlar console'))),
      h('p', {class: 'quiet'}, 'A request is slow if it takes longer than its table’s slow-ms, which is 10 by default.'),
    ];
  },
};
