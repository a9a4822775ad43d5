// The Keys page: a key's values, why it has siblings, and what each replica holds. The key is sent in the request body and never appears in
// a URL, because URLs are kept in histories and logs.
import {ask, rows} from '../api.js';
import {h} from '../dom.js';
import {cell, heads, table} from '../table.js';
import {bytes, command, list, many, mark, quoted, span} from '../words.js';
import {check, field, keyList, tableChoice} from './list.js';

/** @type {(iso: string) => string} */
const moment = iso => iso.replace('T', ' ').replace('Z', ' UTC');

/**
 * Explains why a key has siblings, as far as its versions show.
 * @type {(found: Key) => string}
 */
function cause(found) {
  const values = found.versions.filter(version => version.what === 'value'),
    times = values.map(version => Date.parse(version.written)),
    apart = Math.max(...times) - Math.min(...times),
    writers = [...new Set(values.map(version => version.writer))];
  const isPair = times.length === 2,
    time = apart < 1000 ? `${apart} ms` : span(apart / 1000);
  return `${writers.length > 1 ? `They were written through ${list(writers)}` : `${isPair ? 'Both' : 'All'} were written through ${writers[0]}`}, ${isPair ? `${time} apart` : `within ${time}`}, and no writer had seen ${isPair ? "the other's value" : "the others' values"}. Ashlar keeps ${isPair ? 'both' : `all ${times.length}`} so that no write is lost.`;
}

/** @type {(one: Version, found: Key) => Item} */
function version(one, found) {
  return h(
    'li',
    {key: one.dot, class: 'version'},
    one.what === 'value'
      ? h(
          'pre',
          {tabindex: 0, 'aria-label': 'Value'},
          one.value === undefined ? 'The value could not be read.' : one.value,
        )
      : h('p', null, one.what),
    h(
      'p',
      {class: 'quiet'},
      `${one.what === 'value' ? `${bytes(one.value_bytes)}, written ` : ''}${moment(one.written)} through ${one.writer}. Stored on ${list(one.held_by)}${one.held_by.length < found.owners ? `: ${one.held_by.length} of ${found.owners} replicas` : ''}.`,
    ),
  );
}

/** @type {(one: Replica) => Item} */
function replica(one) {
  const says = {
    entry: one.lacks ? `missing ${many(one.lacks, 'value')}` : 'up to date',
    nothing: 'no data',
    unreachable: 'unreachable',
    failed: 'failed',
    silent: 'no response',
  }[one.said];
  return h(
    'tr',
    {key: one.name},
    h('th', {scope: 'row'}, h('a', {href: `#/nodes/${encodeURIComponent(one.name)}`}, one.name)),
    cell('Role', one.owner ? 'replica' : one.stands_in_for ? `fallback for ${one.stands_in_for}` : '–'),
    cell('State', mark(one.state)),
    cell(
      'Data',
      mark(one.said === 'entry' && !one.lacks ? 'good' : one.said === 'entry' ? 'warning' : 'failed', says),
    ),
    cell('Hints for', one.owes.length ? list(one.owes) : '–'),
  );
}

/** @type {Page} */
export const keys = {
  title: 'Keys',
  every: 10000,
  asks: () => ['tables?limit=100'],
  draw(answers, view) {
    /** @type {TableRow[]} */
    const tables = rows(answers['tables?limit=100']);
    const state = view.state;
    /** @type {Key | null | undefined} */
    const found = state.found;
    const submit = (/** @type {any} */ event) => {
      event.preventDefault();
      const form = event.target;
      look({table: form.table.value, key: form.key.value, hex: form.hex.checked});
    };
    const look = async (/** @type {any} */ asked) => {
      state.said = 'Querying the replicas of this key …';
      state.found = null;
      view.draw();
      try {
        state.found = await ask('key', asked);
        state.hex = asked.hex;
        state.said = state.found.versions.length ? '' : 'No node has this key.';
      } catch (error) {
        state.said = `Failed: ${/** @type {Error} */ (error).message}`;
      }
      view.draw();
    };
    const values = found?.versions.filter(one => one.what === 'value').length || 0;
    const lacking = found?.replicas.filter(one => one.owner && (one.lacks || one.said !== 'entry')) || [];
    const what = values ? 'One value' : found?.versions.some(one => one.what === 'removed') ? 'The key was removed' : 'The value has expired';
    return [
      h('h1', null, 'Keys'),
      h(
        'form',
        {class: 'tools', onsubmit: submit},
        tableChoice(view, tables),
        field('key', 'Key ', 'cart:7421', {required: true, autocapitalize: 'off'}),
        check('hex'),
        h('button', {class: 'main'}, 'Look up'),
      ),
      h(
        'div',
        {'aria-live': 'polite'},
        state.said && h('p', {class: 'lead'}, state.said),
        found && found.versions.length > 0 && [
          h('h2', {class: 'key'}, h('span', {class: 'quiet'}, `${found.table} / `), h('code', null, found.key)),
          h(
            'p',
            {class: 'lead'},
            values > 1
              ? `${values} siblings. ${cause(found)}`
              : lacking.length
                ? `${what}. ${lacking.length === 1 ? `${lacking[0].name} is` : `${lacking.length} replicas are`} out of date or did not respond.`
                : `${what}, ${values ? 'identical on all replicas' : 'and all replicas agree'}.`,
          ),
          h(
            'ul',
            {class: `versions ${values > 1 ? 'several' : ''}`},
            found.versions.map(one => version(one, found)),
          ),
          values > 1 &&
            h(
              'p',
              null,
              'To resolve the siblings, read the key, merge the values, and write the result with the causal context of that read. ',
              command(`ashlar get --table ${quoted(found.table)} ${state.hex ? '--hex ' : ''}${quoted(found.key)} --json`),
            ),
          h(
            'section',
            {'aria-labelledby': 'held'},
            h('h2', {id: 'held'}, 'Replicas'),
            table(heads([['Node'], ['Role'], ['State'], ['Data'], ['Hints for']]), found.replicas.map(replica)),
            h(
              'p',
              {class: 'quiet'},
              `${lacking.some(one => one.lacks) ? 'Read repair updates stale replicas on the next read. ' : ''}Token ${found.token}, in the partition from ${found.partition_first} to ${found.partition_last}.`,
            ),
          ),
        ],
      ),
      keyList(view, tables, asked => (scrollTo(0, 0), look(asked))),
    ];
  },
};
