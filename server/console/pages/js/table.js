// Helpers for the pages' tables. On a narrow screen, each row becomes a card.
import {h} from './dom.js';
import {count} from './words.js';

/** @type {(label: string, ...kids: Kid[]) => Item} */
export const cell = (label, ...kids) => h('td', {'data-label': label}, kids);
/** @type {typeof cell} */
export const numberCell = (label, ...kids) => h('td', {'data-label': label, class: 'number'}, kids);

/** @type {(head: Item, body: Kid[], caption?: string) => Item} */
export const table = (head, body, caption) =>
  h(
    'div',
    {class: 'wide'},
    h(
      'table',
      {class: 'cards'},
      caption && h('caption', {class: 'hidden'}, caption),
      h('thead', null, head),
      h('tbody', null, body),
    ),
  );

/** @type {(names: [string, number?][]) => Item} */
export const heads = names =>
  h(
    'tr',
    null,
    names.map(([name, number]) => h('th', {scope: 'col', class: number && 'number'}, name)),
  );

/**
 * Renders column headers that sort the table when they are clicked. A column without a field cannot be sorted.
 * @type {(names: [string, string, number?][], view: View, first: string) => Item}
 */
export const sortedBy = (names, view, first) =>
  h(
    'tr',
    null,
    names.map(([field, name, number]) => {
      if (!field) return h('th', {scope: 'col'}, name);
      const sorted = (view.params.sort || first) === field,
        down = view.params.down === '1';
      return h(
        'th',
        {scope: 'col', class: number && 'number', 'aria-sort': sorted ? (down ? 'descending' : 'ascending') : undefined},
        h(
          'button',
          {type: 'button', onclick: () => view.set({sort: field, down: sorted ? (down ? '' : '1') : number ? '1' : ''})},
          name,
          sorted && h('span', {class: 'arrow', 'aria-hidden': 'true'}, down ? '↓' : '↑'),
        ),
      );
    }),
  );

/** @type {(shown: number, total: number, view: View) => Item | false} */
export const further = (shown, total, view) =>
  total > shown &&
  h(
    'p',
    {class: 'further'},
    `${count(shown)} of ${count(total)}. `,
    h('button', {type: 'button', onclick: () => view.set({limit: String(shown + 100)})}, 'Show 100 more'),
  );

/** @type {(parts: Kid[]) => Item} */
export const fact = ([name, figure, more]) => h('div', null, h('dt', null, name), h('dd', null, h('b', null, figure), h('span', null, more)));
