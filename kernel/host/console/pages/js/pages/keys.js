// One key: its values, why there are several, and who holds what. The key is sent in a request's body and never stands
// in an address: addresses stay in histories and logs.
import {ask, rows} from '../api.js';
import {h} from '../dom.js';
import {heads, table} from '../table.js';
import {bytes, command, list, many, mark, quoted, span} from '../words.js';
import {check, field, keyList, tableChoice} from './list.js';

/** @type {(iso: string) => string} */
const moment = iso => iso.replace('T', ' ').replace('Z', ' UTC');

/**
 * Why a key has siblings, as far as its versions tell.
 * @type {(found: Key) => string}
 */
function cause(found) {
  const values = found.versions.filter(version => version.what === 'value'),
    times = values.map(version => Date.parse(version.written)),
    apart = Math.max(...times) - Math.min(...times),
    writers = [...new Set(values.map(version => version.writer))];
  const isPair = times.length === 2,
    time = apart < 1000 ? `${apart} ms` : span(apart / 1000);
  return `${writers.length > 1 ? `They came through ${list(writers)}` : `${isPair ? 'Both' : 'All'} came through ${writers[0]}`}, ${isPair ? `${time} apart` : `within ${time}`}, and no writer had seen ${isPair ? "the other's value" : "the others' values"}. Ashlar keeps ${isPair ? 'both' : `all ${times.length}`} rather than lose one.`;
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
          one.value === undefined ? 'It could not be read.' : one.value,
        )
      : h('p', null, one.what),
    h(
      'p',
      {class: 'quiet'},
      `${one.what === 'value' ? `${bytes(one.value_bytes)}, written ` : ''}${moment(one.written)} through ${one.writer}. Held by ${list(one.held_by)}${one.held_by.length < found.owners ? `: ${one.held_by.length} of ${found.owners} owners` : ''}.`,
    ),
  );
}

/** @type {(one: Replica) => Item} */
function replica(one) {
  const says = {
    entry: one.lacks ? `lacks ${many(one.lacks, 'value')}` : 'has all of it',
    nothing: 'has nothing',
    unreachable: 'could not be asked',
    failed: 'failed',
    silent: 'did not answer',
  }[one.said];
  return h(
    'tr',
    {key: one.name},
    h('th', {scope: 'row'}, h('a', {href: `#/nodes/${encodeURIComponent(one.name)}`}, one.name)),
    h('td', {'data-label': 'Role'}, one.owner ? 'owner' : one.stands_in_for ? `stand-in for ${one.stands_in_for}` : '–'),
    h('td', {'data-label': 'State'}, mark(one.state)),
    h(
      'td',
      {'data-label': 'Holds'},
      mark(one.said === 'entry' && !one.lacks ? 'good' : one.said === 'entry' ? 'warning' : 'failed', says),
    ),
    h('td', {'data-label': 'Hints for'}, one.owes.length ? list(one.owes) : '–'),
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
      state.said = 'Asking the owners of this key …';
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
    const what = values ? 'One value' : found?.versions.some(one => one.what === 'removed') ? 'It was removed' : 'Its value has expired';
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
                ? `${what}. ${lacking.length === 1 ? `${lacking[0].name} does` : `${lacking.length} owners do`} not ${values ? 'have it' : 'know that'} now.`
                : `${what}, ${values ? 'the same on all its owners' : 'and all its owners know'}.`,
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
              'To make one of them: read the key, merge the values, and put the result with the context of that read. ',
              command(`ashlar get --table ${quoted(found.table)} ${state.hex ? '--hex ' : ''}${quoted(found.key)} --json`),
            ),
          h(
            'section',
            {'aria-labelledby': 'held'},
            h('h2', {id: 'held'}, 'Who holds it'),
            table(heads([['Node'], ['Role'], ['State'], ['Holds'], ['Hints for']]), found.replicas.map(replica)),
            h(
              'p',
              {class: 'quiet'},
              `${lacking.some(one => one.lacks) ? 'The next read gives an owner what it lacks. ' : ''}Token ${found.token}, between ${found.partition_first} and ${found.partition_last}.`,
            ),
          ),
        ],
      ),
      keyList(view, tables, asked => (scrollTo(0, 0), look(asked))),
    ];
  },
};
