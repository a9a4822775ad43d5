// The Playground page, on which a local cluster grows, shrinks and loses nodes under load while it keeps serving. Only `ashlar playground`
// offers this page and its actions.
import {ask, rows} from '../api.js';
import {h} from '../dom.js';
import {ring} from '../ring.js';
import {fact} from '../table.js';
import {wall} from '../wall.js';
import {count, many, took} from '../words.js';

/**
 * Sends an action to the playground. The page shows the requested state at once, until the playground confirms it or 10 s have passed.
 * @type {(view: View, order: {kill?: string, start?: string, load?: number, wave?: boolean}) => Promise<void>}
 */
const sendAction = async (view, order) => {
  view.state.wanted = {...order, until: Date.now() + 10000};
  view.state.failure = '';
  view.draw();
  try {
    await ask('playground', order);
  } catch (error) {
    view.state.wanted = null;
    view.state.failure = `Failed: ${/** @type {Error} */ (error).message}`;
  }
  view.refresh();
};

/** @type {(node: RingNode, word: string | undefined) => boolean} */
const isNamed = (node, word) => word === node.name || (!!node.machine && word === `machine:${node.machine}`);

/** @type {Page} */
export const playground = {
  title: 'Playground',
  every: 500,
  asks: () => ['ring', 'playground'],
  draw(answers, view) {
    /** @type {Playground} */
    const seen = answers.playground;
    /** @type {Flow[]} */
    const moves = answers.ring.moves;
    if (!seen.load)
      return [
        h('h1', null, 'Playground'),
        h(
          'p',
          null,
          'This node is not part of a playground. To start one, run ',
          h('code', null, 'ashlar playground --open'),
          '.',
        ),
      ];
    // A node whose process has exited is shown as down at once, before the other nodes have noticed.
    const nodes = /** @type {RingNode[]} */ (rows(answers.ring)).map(node =>
      node.state !== 'down' && seen.dead.includes(node.name) ? {...node, state: /** @type {'down'} */ ('down'), since_s: null} : node,
    );
    const down = nodes.filter(node => node.state === 'down'),
      up = nodes.length - down.length;
    if (
      view.state.wanted &&
      (Date.now() > view.state.wanted.until ||
        nodes.some(node => isNamed(node, view.state.wanted.kill) && seen.dead.includes(node.name)) ||
        nodes.some(node => isNamed(node, view.state.wanted.start) && node.state !== 'down'))
    )
      view.state.wanted = null;
    const wanted = view.state.wanted || {};
    const wave = wanted.wave ?? seen.wave,
      load = wanted.load ?? seen.load;
    const change = (/** @type {string} */ name) => sendAction(view, down.some(node => node.name === name) ? {start: name} : {kill: name});
    const choose = (/** @type {string | null} */ name) => {
      if (view.state.chosen !== name) {
        view.state.chosen = name;
        view.draw();
      }
    };
    return [
      h(
        'h1',
        {class: 'grand'},
        `${many(up, 'node')} serving ${count(seen.requests_s)} requests per second`,
      ),
      h(
        'p',
        {class: 'lead', role: 'status'},
        view.state.failure || (wanted.kill ? `Killing ${wanted.kill} …` : wanted.start ? `Starting ${wanted.start} …` : seen.text),
      ),
      h(
        'dl',
        {class: 'facts'},
        [
          ['Served', count(seen.answered), 'requests since the start'],
          ['Lost', many(seen.missing, 'write'), 'among all acknowledged writes'],
          ['p99 latency', took(seen.p99_us), 'in the last second'],
        ].map(fact),
      ),
      h(
        'div',
        {class: 'pair play'},
        h(
          'section',
          {class: 'ringed', 'aria-label': 'Ring'},
          ring({nodes, moves, chosen: view.state.chosen, does: 'kills or restarts it', onchoose: choose, onopen: change}),
          h('p', {class: 'legend'}, 'Click a node to kill it, and click again to restart it.'),
        ),
        h(
          'section',
          {'aria-label': 'Load'},
          wall(seen.history),
          h(
            'div',
            {class: 'orders'},
            h('label', {for: 'load'}, 'Load'),
            h('input', {
              id: 'load',
              type: 'range',
              min: 10,
              max: Math.round(seen.load_max),
              step: 10,
              live: Math.round(load),
              oninput: (/** @type {any} */ event) => sendAction(view, {load: Number(event.target.value)}),
              'aria-valuetext': `${count(load)} requests per second`,
            }),
            h('output', {for: 'load'}, `${count(load)}/s`),
            h(
              'button',
              {type: 'button', 'aria-pressed': wave ? 'true' : 'false', onclick: () => sendAction(view, {wave: !wave})},
              'Vary the load',
            ),
            h(
              'button',
              {
                type: 'button',
                onclick: () => change((down[0] || nodes[Math.floor(Math.random() * nodes.length)]).name),
              },
              down.length ? `Start ${down[0].name}` : 'Kill a node',
            ),
            !!nodes[0]?.machine &&
              h(
                'button',
                {
                  type: 'button',
                  onclick: () =>
                    sendAction(
                      view,
                      down.length
                        ? {start: `machine:${down[0].machine}`}
                        : {kill: `machine:${nodes[Math.floor(Math.random() * nodes.length)].machine}`},
                    ),
                },
                down.length ? `Start machine ${down[0].machine}` : 'Kill a machine',
              ),
          ),
          h(
            'ol',
            {class: 'log'},
            seen.told
              .slice(0, 5)
              .map(one => h('li', {key: one.at + one.text}, h('time', null, one.at), h('span', null, one.text))),
          ),
        ),
      ),
    ];
  },
};
