// The Tables page: the size and the replication of each table, and whether its replicas are in sync.
import {query, rows} from '../api.js';
import {h} from '../dom.js';
import {cell, further, numberCell, sortedBy, table} from '../table.js';
import {bytes, count, icon, many, share, short, span} from '../words.js';

/** @type {[string, string, number?][]} */
const columns = [
  ['name', 'Table'],
  ['keys', 'Keys (approx.)', 1],
  ['bytes', 'Size per replica', 1],
  ['replicas', 'Replicas', 1],
  ['read', 'Read level'],
  ['write', 'Write level'],
  ['', 'Other settings'],
  ['convergence_age_ms', 'Convergence age', 1],
  ['tombstones_waiting', 'Pending tombstones', 1],
];
/** @type {(name: string) => string} */
const level = name => name.replaceAll('_', ' ');
/** @type {Record<string, string>} */
const rules = {
  dotted_version_vector: 'keeps siblings',
  vector_clock: 'keeps siblings',
  last_write_wins: 'last write wins',
  serial: 'linearizable',
  crdt: 'CRDTs',
};

/**
 * Renders settings as the options of `ashlar table alter`, one per line. Readers and writers are shown as counts that link to the
 * Permissions page.
 * @type {(texts: Record<string, string>) => Kid}
 */
function settings(texts) {
  const lines = Object.entries(texts).map(([stored, text]) => {
    const name = {'named-only': 'restricted', 'requests-a-second': 'rate-limit'}[stored] || stored;
    if (name === 'readers' || name === 'writers') return h('a', {href: '#/rights'}, many(text.split(',').length, name.slice(0, -1)));
    return text === 'true' ? name : text === 'false' ? `no-${name}` : `${name} ${text}`;
  });
  return lines.length ? lines.map(line => h('div', null, line)) : '–';
}

/** @type {Page} */
export const tables = {
  title: 'Tables',
  every: 5000,
  asks: view => [
    `tables?${query({find: view.params.find, sort: view.params.sort, down: view.params.down, limit: view.params.limit || 100})}`,
  ],
  draw(answers, view) {
    const answer = answers[tables.asks(view)[0]],
      aim = answer.convergence_target_ms;
    /** @type {TableRow[]} */
    const found = rows(answer);
    const late = found.filter(table => table.convergence_age_ms > aim),
      unproven = found.filter(table => table.never_proven > 0);
    return [
      h('h1', null, 'Tables'),
      h(
        'p',
        {class: 'lead'},
        late.length
          ? `The replicas of ${many(late.length, 'table')} have not been verified in sync in the last ${span(aim / 1000)}. If a node is lost now, writes that only it has are lost too.`
          : unproven.length
            ? `The replicas of ${many(unproven.length, 'table')} have not all been compared since ${answer.node} started.`
            : found.length > 0 && `All replicas were verified in sync in the last ${span(aim / 1000)}.`,
      ),
      h(
        'div',
        {class: 'tools'},
        h('input', {
          type: 'search',
          'aria-label': 'Find a table',
          placeholder: 'Name',
          live: view.params.find || '',
          oninput: (/** @type {any} */ event) => view.set({find: event.target.value}),
        }),
      ),
      table(
        sortedBy(columns, view, 'name'),
        found.map(one =>
          h(
            'tr',
            {key: one.name},
            h(
              'th',
              {scope: 'row'},
              h('a', {href: `#/keys?table=${encodeURIComponent(one.name)}`}, one.name),
              h(
                'span',
                {class: 'under'},
                [rules[one.resolver] || one.resolver, one.ttl_s > 0 && `TTL ${span(one.ttl_s)}`]
                  .filter(Boolean)
                  .join(', '),
              ),
            ),
            numberCell('Keys (approx.)', short(one.keys)),
            numberCell('Size per replica', bytes(one.bytes)),
            numberCell('Replicas', one.replicas),
            cell('Read level', level(one.read)),
            cell('Write level', level(one.write)),
            cell('Other settings', settings(one.settings)),
            numberCell(
              'Convergence age',
              one.convergence_age_ms > aim && icon('warning'),
              ` ${span(one.convergence_age_ms / 1000)}`,
              one.never_proven > 0 &&
                h('span', {class: 'under'}, `${count(one.never_proven)} of ${many(one.partitions, 'partition')} not compared yet`),
            ),
            numberCell(
              'Pending tombstones',
              one.tombstones_waiting ? count(one.tombstones_waiting) : '–',
            ),
          ),
        ),
        'Tables',
      ),
      found.length === 0
        ? h('p', {class: 'quiet'}, 'No matching tables.')
        : h('p', {class: 'quiet'}, `These figures are estimates by ${answer.node}, which stores ${share(answer.seen_ppm / 1e6)} of the data.`),
      further(found.length, answer.total, view),
    ];
  },
};
