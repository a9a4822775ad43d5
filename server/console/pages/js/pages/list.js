// The part of the Keys page that lists, counts or removes the keys of a key group, a prefix or a range.
import {ask} from '../api.js';
import {h} from '../dom.js';
import {cell, heads, table} from '../table.js';
import {many} from '../words.js';

/** @type {(name: string, label: string, example: string, more?: object) => Item} */
export const field = (name, label, example, more) =>
  h('label', {class: 'grow'}, label, h('input', {name, autocomplete: 'off', spellcheck: 'false', placeholder: example, ...more}));
/** @type {(name: string) => Item} */
export const check = name => h('label', {class: 'check'}, h('input', {type: 'checkbox', name}), ` ${name}`);
/** @type {(view: View, tables: TableRow[]) => Item} */
export const tableChoice = (view, tables) =>
  h('label', null, 'Table ', h('select', {name: 'table', init: view.params.table || tables[0]?.name}, tables.map(({name}) => h('option', {value: name}, name))));

/** @type {(view: View, tables: TableRow[], look: (asked: object) => void) => Item} */
export function keyList(view, tables, look) {
  /** @type {{asked?: any, entries?: Listed[], page?: string, said?: string, doomed?: number}} */
  const state = (view.state.list ||= {});
  /** @type {(said: string) => void} */
  const showStatus = said => {
    state.said = said;
    view.draw();
  };
  /**
   * Fetches page after page and passes each to `onPage`, until `onPage` returns false, the list ends or the user starts another query.
   * @type {(how: object, onPage: (page: ListPage) => boolean | Promise<boolean>, end: () => string) => Promise<void>}
   */
  const walk = async (how, onPage, end) => {
    const asked = (state.asked = {...state.asked});
    state.doomed = 0;
    try {
      for (let more = true; more; ) {
        /** @type {ListPage} */
        const page = await ask('list', {...asked, ...how});
        if (asked !== state.asked) return;
        how = {...how, page: page.page};
        more = (await onPage(page)) && page.page !== undefined;
      }
      showStatus(end());
    } catch (error) {
      showStatus(`Failed: ${/** @type {Error} */ (error).message}`);
    }
  };
  const further = () =>
    walk(
      {page: state.page},
      page => ((state.entries = [...(state.entries || []), ...page.entries]), (state.page = page.page), page.count === 0),
      () => (state.entries?.length ? '' : 'No matching keys.'),
    );
  /** @type {(removes: boolean) => Promise<void>} */
  const count = removes => {
    let keys = 0;
    return walk(
      {count: true},
      page => (showStatus(`${many((keys += page.count), 'key')} so far …`), true),
      () => ((state.doomed = removes ? keys : 0), `${many(keys, 'key')}.`),
    );
  };
  const remove = () => {
    let keys = 0;
    const name = state.asked.table;
    Object.assign(state, {entries: [], page: undefined});
    return walk(
      {removes: true},
      async page => {
        for (const {hex, context} of page.entries) await ask('remove', {table: name, hex, context});
        showStatus(`Removed ${many((keys += page.count), 'key')} so far …`);
        return true;
      },
      () => `Removed ${many(keys, 'key')}.`,
    );
  };
  const begin = (/** @type {any} */ event) => {
    event.preventDefault();
    const {table: name, prefix, from, to, hex, reverse} = event.target.elements;
    const asked = {table: name.value, prefix: prefix.value, from: from.value, to: to.value, hex: hex.checked, reverse: reverse.checked};
    Object.assign(state, {asked, entries: [], page: undefined});
    showStatus('Querying the replicas …');
    further();
  };
  /** @type {(text: string, onclick: () => unknown) => Item} */
  const button = (text, onclick) => h('button', {type: 'button', key: text, onclick}, text);
  /** @type {(one: Listed) => Item} */
  const row = one =>
    h(
      'tr',
      {key: one.hex},
      h('th', {scope: 'row'}, button(one.key, () => look({table: state.asked.table, ...(/^[ -~]*$/.test(one.key) ? {key: one.key} : {key: one.hex, hex: true})}))),
      cell('Value', one.values > 1 ? `${one.values} siblings` : h('code', null, one.value, one.value_bytes > 120 && '…')),
    );
  return h(
    'section',
    {id: 'list', key: 'list', 'aria-labelledby': 'listed'},
    h('h2', {id: 'listed'}, 'List keys'),
    h(
      'form',
      {class: 'tools', onsubmit: begin},
      tableChoice(view, tables),
      field('prefix', 'Prefix ', 'ann/'),
      field('from', 'From ', 'ann/2026-01'),
      field('to', 'Before ', 'ann/2026-07'),
      ['reverse', 'hex'].map(check),
      h('button', null, 'List'),
    ),
    h('div', {'aria-live': 'polite'}, state.said && h('p', null, state.said)),
    state.entries?.length
      ? [
          h(
            'p',
            {class: 'tools'},
            state.doomed
              ? [button(`Permanently remove ${many(state.doomed, 'key')}`, remove), button('Cancel', () => ((state.doomed = 0), showStatus('')))]
              : [button('Count', () => count(false)), state.asked.prefix && button('Remove all …', () => count(true))],
          ),
          table(heads([['Key'], ['Value']]), state.entries.map(row), 'Keys'),
          state.page && h('p', {class: 'further'}, button('Show more', further)),
        ]
      : null,
  );
}
