// The console's entry point: it routes to the pages, refreshes their data, shows its age and handles the keyboard shortcuts.
import {ask, takeTicket} from './api.js';
import {h, patch} from './dom.js';
import {icon, many, span} from './words.js';
import {overview} from './pages/overview.js';
import {nodes} from './pages/nodes.js';
import {tables} from './pages/tables.js';
import {slow} from './pages/slow.js';
import {keys} from './pages/keys.js';
import {changes} from './pages/changes.js';
import {rights} from './pages/rights.js';
import {playground} from './pages/playground.js';

/** @type {Record<string, Page>} */
const pages = {overview, nodes, tables, slow, keys, changes, rights, playground};
/** @type {(id: string) => any} */
const byId = id => document.getElementById(id);
const main = byId('main');
/** @type {(name: string, value?: string) => string | null | void} */
const kept = (name, value) => {
  try {
    return value === undefined ? localStorage.getItem(name) : localStorage.setItem(name, value);
  } catch {
    return null;
  }
};

/** @type {Record<string, any>} */
let answers = {}; // the latest response from each route
let heard = 0; // when all of the page's data was last received
let silent = ''; // why the latest refresh failed, or empty if it succeeded
let refused = false; // whether that failure was an error response
let tries = 0;
let trying = false; // whether a retry that the user has clicked is in progress
let ringed = 0;
/** @type {ReturnType<typeof setTimeout> | undefined} */
let timer;
let turn = 0; // numbers the refreshes, so that responses to an earlier one are ignored
/** @type {any} */
let view = {};
/** @type {any} */
let last = {}; // the layout and the API routes of the page on screen, which stays there while new data loads

/** @type {(part: string) => string} */
function decoded(part) {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

function route() {
  const [path, params] = location.hash.replace(/^#\/?/, '').split('?');
  const [name, ...rest] = path.split('/').map(decoded);
  const found = Object.hasOwn(pages, name) ? name : 'overview';
  return {name: found, page: pages[found], item: rest.join('/'), params: Object.fromEntries(new URLSearchParams(params))};
}

/**
 * Changes the parameters in the URL, so that a reload or a link shows the same view.
 * @type {(changed: Record<string, string>) => void}
 */
function set(changed) {
  const params = new URLSearchParams(Object.entries({...view.params, ...changed}).filter(([, value]) => value));
  history.replaceState(
    null,
    '',
    `#/${[view.name, view.item].filter(Boolean).map(encodeURIComponent).join('/')}${String(params) ? `?${params}` : ''}`,
  );
  view.params = Object.fromEntries(params);
  draw();
  refresh();
}

/** @type {(to: string) => void} */
function go(to) {
  location.hash = to;
}

function draw() {
  /** @type {Overview | undefined} */
  const seen = answers.overview;
  document.body.classList.toggle('old', Boolean(silent));
  if (seen) {
    byId('cluster').textContent = seen.cluster;
    const health = silent ? 'unknown' : seen.health;
    patch(byId('health'), [
      icon(health === 'unknown' ? 'waiting' : health),
      h(
        'span',
        null,
        {good: 'Healthy', warning: many(seen.warnings.length, 'warning'), refusing: 'Unavailable', unknown: 'Unknown'}[health],
      ),
    ]);
    byId('health').className = `health ${health}`;
    document.title = `${{good: '✓', warning: '!', refusing: '✕', unknown: '?'}[health]} ${seen.cluster}: ${silent ? 'no response' : view.page.title}`;
    byId('to-playground').hidden = !seen.playground;
    for (const link of /** @type {NodeListOf<HTMLAnchorElement>} */ (document.querySelectorAll('nav a')))
      link.hash === `#/${view.name}` ? link.setAttribute('aria-current', 'page') : link.removeAttribute('aria-current');
    // Leave out the progress of rebalancing, or a screen reader would announce every percent.
    const news = silent ? `No response from ${seen.node}. The data shown is out of date.` : seen.verdict.replace(/, \d+ %[^;]*/g, '');
    if (byId('told').textContent !== news) byId('told').textContent = news;
  }
  view.old = silent && heard ? new Date(heard).toLocaleTimeString('en', {hour12: false}) : '';
  // While a request with new parameters is in progress, keep showing the last response, so that the field being typed in does not vanish.
  /** @type {string[]} */
  const wanted = view.page.asks(view),
    shape = [view.name, view.item, view.page.shape?.(view)].join(' ');
  if (wanted.every(one => answers[one])) last = {shape, wanted};
  const kept =
    last.shape === shape
      ? wanted.map((one, i) => [one, answers[one] || answers[last.wanted[i]]])
      : wanted.map(one => [one, answers[one]]);
  const known = seen && kept.every(([, answer]) => answer);
  const focused = /** @type {HTMLElement | null} */ (document.activeElement);
  patch(
    main,
    h(
      'main',
      null,
      known
        ? view.page.draw({overview: seen, ...Object.fromEntries(kept)}, view)
        : h('p', null, silent ? 'No data has been received yet.' : 'Loading …'),
    ).kids,
  );
  // An element loses the focus when it is moved, so restore it.
  if (focused !== document.activeElement && focused?.isConnected) focused.focus({preventScroll: true});
  age();
}

function age() {
  const since = (Date.now() - heard) / 1000;
  byId('age').textContent = !heard ? '' : silent ? `${span(since)} old` : since < 5 ? 'live' : `${span(since)} old`;
  const lost = byId('lost');
  lost.hidden = !silent;
  if (!silent) return;
  const name = answers.overview?.node || '';
  /** @type {{name: string, url: string}[]} */
  const others = answers.overview?.others || [];
  patch(lost, [
    icon('down'),
    h(
      'p',
      null,
      h(
        'b',
        null,
        `${refused ? 'Rejected' : 'No response'}${name && ` ${refused ? 'by' : 'from'} ${name}`}${heard ? ` for ${span(since)}` : ''}`,
      ),
      `: ${silent}. `,
      heard ? `The data shown is from ${new Date(heard).toLocaleTimeString('en', {hour12: false})}. ` : '',
      others.length > 0 && ['Try another node: ', others.map((other, i) => [i > 0 && ', ', h('a', {href: other.url}, other.name)]), '.'],
    ),
    h('button', {type: 'button', onclick: tryNow, 'aria-disabled': trying ? 'true' : undefined}, trying ? 'Retrying …' : 'Retry now'),
  ]);
}

async function tryNow() {
  trying = true;
  age();
  await refresh();
  trying = false;
  age();
}

async function refresh() {
  clearTimeout(timer);
  const mine = ++turn;
  /** @type {string[]} */
  const asked = [...new Set(['overview', ...view.page.asks(view)])];
  try {
    // The ring takes 90 bytes for each node, so in a large cluster it is fetched only every 6 s.
    const again = (/** @type {string} */ one) => one !== 'ring' || !answers.ring || answers.ring.rows.length < 100 || Date.now() - ringed > 6000;
    // Only a playground serves the route `playground`. Elsewhere, the page explains how to start one.
    const absent = (/** @type {string} */ one) => (/** @type {Error & {status?: number}} */ error) => {
      if (one === 'playground' && error.status === 404) return {};
      throw error;
    };
    const got = await Promise.all(asked.map(one => (again(one) ? ask(one).catch(absent(one)) : answers[one])));
    if (mine !== turn) return;
    if (asked.some(one => one === 'ring' && again(one))) ringed = Date.now();
    answers = Object.fromEntries(asked.map((one, i) => [one, got[i]]));
    heard = Date.now();
    silent = '';
    tries = 0;
  } catch (problem) {
    const error = /** @type {Error & {status?: number}} */ (problem);
    if (mine !== turn) return;
    refused = Boolean(error.status);
    silent = error.status ? error.message : 'the node is down or unreachable';
    ++tries;
  }
  draw();
  if (!document.hidden) timer = setTimeout(refresh, Math.min(30000, (view.page.every || 2000) * 2 ** Math.min(tries, 4)));
}

function show() {
  takeTicket();
  const before = view.name;
  const next = route();
  view = {
    ...next,
    state: next.name === before ? view.state : {},
    set,
    go,
    draw,
    refresh,
    may: (/** @type {string} */ right) => Boolean(answers.overview?.login.rights.includes(right)),
  };
  if (before !== undefined && (before !== next.name || next.item)) {
    main.focus({preventScroll: true});
    scrollTo(0, 0);
  }
  draw();
  refresh();
}

const themes = ['auto', 'light', 'dark'];
/** @param {string} [next] */
function theme(next) {
  const now = next || kept('theme') || 'auto';
  if (next) kept('theme', next);
  document.documentElement.dataset.theme = now;
  byId('theme').textContent = `◐ ${/** @type {Record<string, string>} */ ({auto: 'Auto', light: 'Light', dark: 'Dark'})[now]}`;
  byId('theme').setAttribute('aria-label', `Change the colour theme (currently ${now})`);
}

/** @type {Record<string, string>} */
const places = {o: 'overview', n: 'nodes', t: 'tables', s: 'slow', k: 'keys', c: 'changes', r: 'rights'};
let led = false;
addEventListener('keydown', event => {
  if (
    event.ctrlKey ||
    event.metaKey ||
    event.altKey ||
    kept('shortcuts') === 'off' ||
    /** @type {Element} */ (event.target).closest('input, select, textarea, dialog')
  )
    return;
  if (led && places[event.key]) go(`#/${places[event.key]}`);
  else if (event.key === '/' && main.querySelector('input[type=search]')) main.querySelector('input[type=search]').focus();
  else if (event.key === '?') byId('help').showModal();
  else {
    led = event.key === 'g';
    return;
  }
  led = false;
  event.preventDefault();
});

byId('skip').onclick = (/** @type {Event} */ event) => {
  event.preventDefault();
  main.focus();
};
byId('theme').onclick = () => theme(themes[(themes.indexOf(document.documentElement.dataset.theme || 'auto') + 1) % 3]);
byId('keys').onclick = () => byId('help').showModal();
byId('shortcuts').checked = kept('shortcuts') !== 'off';
byId('shortcuts').onchange = (/** @type {any} */ event) => kept('shortcuts', event.target.checked ? 'on' : 'off');
byId('close').onclick = () => byId('help').close();
addEventListener('hashchange', show);
document.addEventListener('visibilitychange', () => {
  if (!document.hidden) refresh();
});
setInterval(age, 1000);
main.replaceChildren(); // Remove the notice for browsers without JavaScript.
theme();
show();
