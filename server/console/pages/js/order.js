// Buttons that change the cluster. A click is acknowledged at once, and its success or failure is shown afterwards.
import {h} from './dom.js';
import {icon} from './words.js';

/**
 * Runs `act`, which returns a sentence that describes its result. `doing` is shown in the meantime.
 * @type {(view: View, what: {key: string, doing: string, act: () => Promise<string>}) => Promise<void>}
 */
export async function carryOut(view, {key, doing, act}) {
  const state = view.state;
  if (state.order?.busy) return; // Ignore a second click.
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
 * Renders the status of the action with this key, if it was the most recent action.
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
 * A button that is inactive while an action runs. It uses aria-disabled, because `disabled` would take the focus away.
 * @type {(view: View, props: Record<string, any>, ...kids: Kid[]) => Item}
 */
export const orderButton = ({state}, props, ...kids) =>
  h('button', {type: 'button', ...props, 'aria-disabled': state.order?.busy ? 'true' : undefined}, kids);
