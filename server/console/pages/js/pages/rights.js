// The Permissions page: restricted tables, each user's permissions, access without a grant, and the history of changes.
import {h} from '../dom.js';
import {cell, heads, table} from '../table.js';
import {command, count, inOrder, list, many, quoted, span} from '../words.js';

/** The fields of the cluster's user lists, each with the permission that it grants. */
const ofCluster = /** @type {const} */ ([
  ['administrators', 'admin'],
  ['operate', 'operate'],
  ['backup', 'backup'],
  ['status', 'status'],
  ['readers', 'read all tables'],
  ['writers', 'write all tables'],
]);

/** @type {(all: string[]) => string} */
const names = all => all.join(', ') || '–';
/** @type {(id: string, title: string, ...kids: Kid[]) => Item} */
const section = (id, title, ...kids) =>
  h('section', {key: id, id, class: 'rights', 'aria-label': title}, h('h2', null, title), kids);
/** @type {(...kids: Kid[]) => Item} */
const quiet = (...kids) => h('p', {class: 'quiet'}, kids);

/** @type {(seen: Rights) => string} */
function verdict({cluster, tables}) {
  const closed = tables.filter(one => one.closed).length;
  if (!cluster.named_only && !cluster.tables_named_only && closed === 0) return 'Nothing is restricted: any client that can connect has full access.';
  const ofTables = cluster.tables_named_only
    ? 'All tables are restricted, including new ones.'
    : closed === 0
      ? 'No table is restricted.'
      : `${count(closed)} of ${many(tables.length, 'table')} ${closed === 1 ? 'is' : 'are'} restricted.`;
  return cluster.named_only
    ? `The cluster is restricted: status, backups and changes require a grant. ${ofTables}`
    : `${ofTables} The cluster is not restricted, so any client that can connect may lift a table’s restriction.`;
}

/** @type {(seen: Rights) => Kid} */
function users({cluster, tables, you}) {
  /** @type {Map<string, {cluster: string[], reads: string[], writes: string[]}>} */
  const all = new Map();
  const of = (/** @type {string} */ name) => {
    const found = all.get(name) || {cluster: [], reads: [], writes: []};
    all.set(name, found);
    return found;
  };
  for (const [field, right] of ofCluster) for (const name of cluster[field]) of(name).cluster.push(right);
  for (const one of tables) {
    for (const name of one.readers) of(name).reads.push(one.name);
    for (const name of one.writers) of(name).writes.push(one.name);
  }
  if (all.size === 0)
    return quiet('No permissions have been granted. With TLS enabled, start by making yourself an administrator: ', command(`ashlar cluster grant ${quoted(you || 'USER')} admin`));
  return table(
    heads([['User'], ['Cluster permissions'], ['Can read'], ['Can write']]),
    [...all.keys()].sort(inOrder).map(name =>
      h(
        'tr',
        {key: name},
        h('th', {scope: 'row'}, name, name === you && h('span', {class: 'under'}, 'you')),
        h('td', {'data-label': 'Cluster permissions', class: 'full'}, names(of(name).cluster)),
        cell('Can read', names(of(name).reads)),
        cell('Can write', names(of(name).writes)),
      ),
    ),
    'Users',
  );
}

/** @type {(seen: Rights) => Kid} */
function limits({tables}) {
  const shown = tables.filter(one => one.closed || one.requests_a_second > 0 || one.readers.length + one.writers.length > 0);
  const others = tables.length - shown.length;
  return [
    shown.length > 0 &&
      table(
        heads([['Table'], ['Access control'], ['Rate limit per node (req/s)'], ['Readers'], ['Writers']]),
        shown.map(one =>
          h(
            'tr',
            {key: one.name},
            h('th', {scope: 'row'}, one.name),
            cell('Access control', one.closed ? 'restricted' : 'unrestricted'),
            cell('Rate limit per node (req/s)', one.requests_a_second ? count(one.requests_a_second) : 'no limit'),
            cell('Readers', names(one.readers)),
            cell('Writers', names(one.writers)),
          ),
        ),
        'Tables',
      ),
    others > 0 && quiet(`${many(others, shown.length ? 'more table' : 'table')} ${others === 1 ? 'is' : 'are'} unrestricted, with no grants and no rate limit.`),
  ];
}

/** @type {(seen: Unnamed) => Kid} */
function withoutGrant({uses, silent, counted}) {
  if (!counted) return quiet('Nodes start recording this once the first permission has been granted.');
  return [
    uses.length === 0
      ? quiet('None since the nodes started.')
      : table(
          heads([['User'], ['Permission used'], ['Since the nodes started'], ['To grant it']]),
          uses.map(use =>
            h(
              'tr',
              {key: JSON.stringify([use.user, use.table, use.right])},
              h('th', {scope: 'row'}, use.user || 'Anonymous'),
              cell('Permission used', `${use.right} ${use.table}`),
              cell(
                'Since the nodes started',
                many(use.times, 'time'),
                h('span', {class: 'under'}, `last ${span(use.ago_s)} ago${use.address && ` from ${use.address}`}`),
              ),
              h('td', {'data-label': 'To grant it', class: 'full'}, use.grant ? command(use.grant) : 'The client needs a certificate with a user name.'),
            ),
          ),
          'Access without a grant',
        ),
    uses.length > 0 && quiet('These requests succeed now, but will be denied once the table or the cluster is restricted.'),
    silent.length > 0 && h('p', {class: 'less'}, `No response from ${list(silent)}, so the counts are incomplete.`),
  ];
}

/**
 * Describes an entry of the revocation list, which is name:USER, or serial:HEX followed by details that only nodes need.
 * @type {(entry: string) => string}
 */
const certificate = entry =>
  entry.startsWith('name:') ? `All certificates of user ${entry.slice('name:'.length)}` : `Serial number ${entry.split(':')[1]}`;

/** @type {(all: Rights['history']) => Kid} */
function changed(all) {
  if (all.length === 0) return quiet('Changes to tables, permissions and the ring are recorded once the first permission has been granted.');
  const lines = all.map(one => {
    const at = new Date(one.at_ms).toISOString();
    return h(
      'li',
      null,
      h('time', {datetime: at}, `${at.slice(0, 10)} ${at.slice(11, 19)} UTC`),
      h('span', null, one.what, h('span', {class: 'under'}, `${one.who}, on ${one.node}`)),
    );
  });
  return h('ul', {class: 'log'}, lines.reverse());
}

/** @type {Page} */
export const rights = {
  title: 'Permissions',
  every: 10000, // The interval is long, because each refresh queries every node.
  asks: () => ['rights', 'unnamed'],
  draw(answers) {
    /** @type {Rights} */
    const seen = answers.rights;
    const revoked = seen.cluster.revoked;
    return [
      h('h1', null, 'Permissions'),
      h('p', {class: 'lead'}, verdict(seen)),
      section('users', 'Users', users(seen)),
      section('unnamed', 'Access without a grant', withoutGrant(answers.unnamed)),
      section('closed', 'Tables', limits(seen)),
      section(
        'revoked',
        'Revoked certificates',
        revoked.length === 0 ? quiet('None.') : h('ul', {class: 'log'}, revoked.map(one => h('li', null, certificate(one)))),
      ),
      section('history', 'Change history', changed(seen.history)),
    ];
  },
};
