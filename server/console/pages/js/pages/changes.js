// The Changes page: the rebalancing in progress, capacity advice, and plans for adding or removing nodes.
import {ask, rows} from '../api.js';
import {h} from '../dom.js';
import {carryOut, orderButton, outcome} from '../order.js';
import {heads, numberCell, table} from '../table.js';
import {moving} from './overview.js';
import {bytes, command, icon, list, many, mark, quoted, share, span} from '../words.js';

/** @type {[string, string][]} */
const actions = [
  ['join', 'Add a node'],
  ['leave', 'Remove a node'],
  ['dead', 'Force-remove a dead node'],
  ['balance', 'Balance the load'],
];
/** @type {Record<string, string>} */
const states = {
  steady: 'good',
  quiet: 'good',
  ample: 'info',
  rising: 'warning',
  short: 'warning',
  uneven: 'warning',
  slow: 'warning',
  moving: 'running',
  blocked: 'warning',
  'no-relief': 'warning',
};
/** @type {(may: Survival) => string} */
const survives = may =>
  (may.nodes ? `any ${many(may.nodes, 'node')}` : 'no node') +
  (may.machines === undefined ? '' : may.machines ? `, any ${many(may.machines, 'machine')}` : ', no machine');

/**
 * Whether a name in a plan refers to this node or to its whole machine.
 * @type {(word: string | undefined, node: {name: string, machine?: string}) => boolean}
 */
const names = (word, node) => word === node.name || (!!node.machine && word === `machine:${node.machine}`);

/**
 * Returns the names that can be selected for a plan: first the machines whose nodes all satisfy `fit`, and then each node that satisfies
 * it.
 * @type {(members: Change['members'], fit: (node: Change['members'][0]) => boolean) => string[]}
 */
function choices(members, fit) {
  const machines = new Set(members.map(node => node.machine).filter(Boolean));
  for (const node of members) if (!fit(node)) machines.delete(node.machine);
  return [...[...machines].map(machine => `machine:${machine}`), ...members.filter(fit).map(node => node.name)];
}

/**
 * The wording for each kind of change while it runs, when it is done, and when it was cancelled.
 * @type {Record<string, [string, string, string]>}
 */
const stories = {
  join: ['is joining', 'has joined', 'has not joined'],
  leave: ['is leaving', 'has left and can be stopped', 'has not left'],
  dead: ['is being force-removed', 'is no longer a member', 'is still a member'],
};

/**
 * Renders the progress of a change that was started on this page. It has ended when the epoch has advanced and no data is moving.
 * @type {(begun: {action: string, node: string, epoch: number}, seen: Overview, members: Change['members']) => Item}
 */
function progress({action, node, epoch}, seen, members) {
  const ended = seen.epoch > epoch && !seen.move;
  const isMember = members.some(one => names(node, one)),
    isDone = action === 'balance' || isMember === (action === 'join');
  const [now, done, undone] = stories[action] || [];
  return h(
    'p',
    {key: 'begun', class: `outcome ${ended ? (isDone ? 'done' : 'cancelled') : 'running'}`, role: 'status'},
    icon(ended ? (isDone ? 'done' : 'cancelled') : 'running'),
    ' ',
    !ended
      ? `Started: ${action === 'balance' ? 'the load is being balanced' : `${node} ${now}`}.`
      : action === 'balance'
        ? 'Done: rebalancing has finished.'
        : isDone
          ? `Done: ${node} ${done}.`
          : `Cancelled: ${node} ${undone}.`,
  );
}

/** @type {(plan: Plan, view: View, epoch: number, down: string[]) => Item} */
function planned(plan, view, epoch, down) {
  /** @type {PlannedNode[]} */
  const nodes = rows(plan);
  const changed = nodes.filter(node => node.held_now_ppm !== node.held_then_ppm),
    shown = (changed.length ? changed : nodes).slice(0, 12);
  const mayBegin = view.may('admin');
  const begin = () =>
    carryOut(view, {
      key: 'begin',
      doing: 'Starting: the nodes are agreeing on the new ring …',
      act: async () => {
        await ask('change', {action: 'commit', plan: plan.plan});
        view.state.plan = null;
        view.state.begun = {...view.state.planned, epoch};
        return 'Started.';
      },
    });
  return h(
    'div',
    {class: 'plan'},
    h('p', {class: 'lead'}, `This plan moves ${bytes(plan.moved_bytes)} in about ${span(plan.seconds)}` +
      `${plan.is_rate_assumed ? ', at an assumed rate, because no transfer has been measured yet' : ''}. The cluster stays available.`),
    h(
      'ul',
      {class: 'then'},
      /** @type {[string, Survival][]} */ ([
        ['Tolerates the loss of', plan.survives_before],
        ['during the change:', plan.survives_during],
        ['afterwards:', plan.survives_after],
      ]).map(([when, may]) =>
        h('li', {class: may.nodes < plan.survives_before.nodes && 'less'}, `${when} `, h('b', null, survives(may))),
      ),
    ),
    down.length > 0 && h('p', {class: 'warning'}, `${list(down)} ${down.length === 1 ? 'is' : 'are'} already down: start ${down.length === 1 ? 'it' : 'them'} first.`),
    table(
      heads([['Node'], ['Share now', 1], ['Share after', 1], ['Receives', 1], ['Disk usage after', 1]]),
      shown.map(node =>
        h(
          'tr',
          {key: node.name},
          h('th', {scope: 'row'}, node.name),
          numberCell('Share now', node.held_now_ppm ? share(node.held_now_ppm / 1e6) : '–'),
          numberCell('Share after', node.held_then_ppm ? share(node.held_then_ppm / 1e6) : '–'),
          numberCell('Receives', node.receives_bytes ? bytes(node.receives_bytes) : '–'),
          numberCell('Disk usage after', node.disk_bytes ? share(node.disk_used_then_bytes / node.disk_bytes) : '–'),
        ),
      ),
    ),
    plan.warnings.map(text => h('p', {class: 'warning', key: text}, text)),
    changed.length > 12 && h('p', {class: 'quiet'}, `And ${many(changed.length - 12, 'more node')}.`),
    h(
      'p',
      {class: 'begin'},
      mayBegin ? orderButton(view, {class: 'main', onclick: begin}, 'Commit') : null,
      mayBegin ? ' or ' : 'To commit the plan, run ',
      command(`ashlar cluster commit ${plan.plan}`),
    ),
    outcome(view, 'begin'),
  );
}

/** @type {Page} */
export const changes = {
  title: 'Changes',
  every: 2000,
  asks: () => ['overview', 'change'],
  draw(answers, view) {
    /** @type {Change} */
    const {waiting, advice, members} = answers.change;
    /** @type {Move | null} */
    const move = answers.overview.move;
    const state = view.state,
      mayChange = view.may('admin');
    const action = state.action || (waiting.length ? 'join' : 'leave'),
      choice = action === 'join' ? waiting : choices(members, node => action !== 'dead' || node.state === 'down');
    const plan = async (/** @type {any} */ event) => {
      event.preventDefault();
      const node = event.target.node?.value;
      state.plan = state.command = state.begun = state.order = null;
      state.planned = {action, node};
      if (!mayChange) {
        state.said = 'To plan changes on this page, open the link that ashlar console prints. Or use the command line:';
        state.command = `ashlar cluster plan ${action === 'balance' ? action : `--${action} ${quoted(node)}`}`;
        return view.draw();
      }
      state.said = 'Planning …';
      view.draw();
      try {
        const told = await ask('change', {action: 'plan', [action]: action === 'balance' ? true : [node]});
        state.plan = told.plan ? told : null;
        state.said = told.no_gain || '';
      } catch (error) {
        state.said = `Failed: ${/** @type {Error} */ (error).message}`;
      }
      view.draw();
    };
    const order = (/** @type {string} */ what, /** @type {string} */ name, /** @type {string} */ doing, /** @type {string} */ done) =>
      orderButton(
        view,
        {
          onclick: () =>
            carryOut(view, {
              key: 'order',
              doing,
              act: async () => {
                await ask('change', {action: what});
                return done;
              },
            }),
        },
        name,
      );
    return [
      h('h1', null, 'Changes'),
      moving(move),
      move &&
        (mayChange
          ? h(
              'p',
              {key: 'orders', class: 'buttons'},
              move.paused
                ? order('resume', 'Resume', 'Resuming …', 'Resumed: rebalancing continues.')
                : order('pause', 'Pause', 'Pausing …', 'Paused: no new transfers start until you resume.'),
              order('cancel', 'Cancel', 'Cancelling …', 'Cancelled: partitions that have moved return to their previous owners.'),
            )
          : h('p', {key: 'orders'}, command('ashlar cluster pause'), ' ', command('ashlar cluster cancel'))),
      outcome(view, 'order'),
      state.begun && progress(state.begun, answers.overview, members),
      h(
        'section',
        {key: 'enough', 'aria-labelledby': 'enough'},
        h('h2', {id: 'enough'}, 'Capacity'),
        h(
          'ul',
          {class: 'advice'},
          advice.map(one =>
            h(
              'li',
              {key: one.datacentre},
              mark(states[one.state], one.datacentre || 'cluster'),
              h('span', null, one.text),
            ),
          ),
        ),
      ),
      h(
        'section',
        {key: 'plan', 'aria-labelledby': 'plan'},
        h('h2', {id: 'plan'}, 'Plan a change'),
        waiting.length > 0 && h('p', null, `${list(waiting)} ${waiting.length === 1 ? 'is' : 'are'} waiting to join.`),
        h(
          'form',
          {class: 'tools', onsubmit: plan},
          h(
            'label',
            null,
            h('span', {class: 'hidden'}, 'Change '),
            h(
              'select',
              {
                name: 'action',
                init: action,
                live: action, // Keeps the selection current, because the default action changes when a node starts waiting to join.
                onchange: (/** @type {any} */ event) => {
                  state.action = event.target.value;
                  state.plan = state.command = null;
                  state.said = '';
                  view.draw();
                },
              },
              actions.map(([name, text]) => h('option', {value: name}, text)),
            ),
          ),
          action !== 'balance' &&
            choice.length > 0 &&
            h(
              'label',
              null,
              h('span', {class: 'hidden'}, 'Node '),
              h(
                'select',
                {name: 'node', key: action},
                choice.map(name => h('option', {value: name}, name)),
              ),
            ),
          action === 'balance' || choice.length
            ? h('button', {class: 'main'}, 'Show plan')
            : h('span', {class: 'quiet'}, action === 'join' ? 'No node is waiting to join.' : 'No node is down.'),
        ),
        h(
          'div',
          {'aria-live': 'polite'},
          state.said && h('p', {class: 'lead'}, state.said),
          state.command && h('p', null, command(state.command)),
          state.plan ? planned(
                state.plan,
                view,
                answers.overview.epoch,
                members.filter(node => node.state === 'down' && !names(state.planned?.node, node)).map(node => node.name),
              ) : !state.said && !state.begun && h('p', {class: 'quiet'}, 'Nothing changes until you commit the plan.'),
        ),
      ),
    ];
  },
};
