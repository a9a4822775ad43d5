// A click that changes something is answered at once; then it says whether it has succeeded.
import {h} from './dom.js';
import {icon} from './words.js';

/**
 * Runs `act`, which gives what has come of it in a sentence. `doing`: what is said meanwhile.
 * @type {(view: View, what: {key: string, doing: string, act: () => Promise<string>}) => Promise<void>}
 */
export async function carryOut(view, {key, doing, act}) {
  const state = view.state;
  if (state.order?.busy) return; // a second click
  state.order = {key, said: doing, kind: 'running', busy: true};
  view.draw();
  try {
    state.order = {key, said: await act(), kind: 'done'};
  } catch (error) {
    state.order = {key, said: `Failed: ${/** @type {Error} */ (error).message}`, kind: 'failed'};
  }
  view.refresh();
}

/**
 * Of the order with this key, if it was the last one.
 * @type {(view: View, key: string) => Item | false}
 */
export const outcome = ({state}, key) =>
  state.order?.key === key &&
  h(
    'p',
    {key: 'outcome', class: `outcome ${state.order.kind}`, role: state.order.kind === 'failed' ? 'alert' : 'status'},
    icon(state.order.kind),
    ' ',
    state.order.said,
  );

/**
 * Others wait while one is carried out. Not by `disabled`, which would take the focus away.
 * @type {(view: View, props: Record<string, any>, ...kids: Kid[]) => Item}
 */
export const orderButton = ({state}, props, ...kids) =>
  h('button', {type: 'button', ...props, 'aria-disabled': state.order?.busy ? 'true' : undefined}, kids);
