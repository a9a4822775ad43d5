// Formats numbers and states for display. Each state has a shape and a word, so that none is shown by colour alone.
import {h} from './dom.js';

const digits = new Intl.NumberFormat('en', {maximumFractionDigits: 0});
export const inOrder = new Intl.Collator('en', {numeric: true}).compare;
/** @type {(n: number) => string} */
export const count = n => digits.format(n);
/** @type {(n: number, one: string, more?: string) => string} */
export const many = (n, one, more = one + 's') => `${count(n)} ${n === 1 ? one : more}`;
/** @type {(part: number) => string} */
export const share = part => (part >= 0.0995 || part === 0 ? `${Math.round(part * 100)} %` : `${(part * 100).toFixed(1)} %`);
/** @type {(names: string[]) => string} */
export const list = names => (names.length < 2 ? names.join('') : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`);
/**
 * Capitalises a sentence. Do not use it for text that may begin with a node's name, because n3 would become N3.
 * @type {(text: string) => string}
 */
export const plain = text => text.charAt(0).toUpperCase() + text.slice(1);

/** @type {(n: number) => string} */
export function short(n) {
  for (const [unit, size] of /** @type {[string, number][]} */ ([
    ['bn', 1e9],
    ['M', 1e6],
    ['k', 1e3],
  ]))
    if (n >= 10 * size || (n >= size && size > 1e3)) return `${(n / size).toFixed(n / size < 10 ? 1 : 0)} ${unit}`;
  return count(n);
}
/** @type {(n: number) => string} */
export function bytes(n) {
  for (const [unit, size] of /** @type {[string, number][]} */ ([
    ['TB', 1e12],
    ['GB', 1e9],
    ['MB', 1e6],
    ['kB', 1e3],
  ]))
    if (n >= size) return `${(n / size).toFixed(n / size < 10 ? 1 : 0)} ${unit}`;
  return `${count(n)} B`;
}
/** @type {(us: number) => string} */
export function took(us) {
  if (us < 1000) return `${Math.round(us)} µs`;
  if (us < 1e6) return `${(us / 1000).toFixed(us < 1e4 ? 1 : 0)} ms`;
  return `${(us / 1e6).toFixed(1)} s`;
}
/** @type {(seconds: number) => string} */
export function span(seconds) {
  const s = Math.max(0, Math.round(seconds));
  if (s < 120) return `${s} s`;
  if (s < 7200) return `${Math.round(s / 60)} min`;
  if (s < 172800) return `${Math.round(s / 3600)} h`;
  return `${Math.round(s / 86400)} days`;
}

/** @type {Record<string, string>} */
const shapes = {
  good: 'M2.2 8.6 6 12.4 13.8 3.8',
  look: 'M8 1.5 15 14.5H1Z M8 6v4 M8 12v.6',
  bad: 'M2.5 2.5 13.5 13.5M13.5 2.5 2.5 13.5',
  move: 'M2 8h11 M8.5 3.5 13 8l-4.5 4.5',
  wait: 'M8 2a6 6 0 1 0 .01 0Z',
};
/** @type {Record<string, string>} */
export const kinds = {
  alive: 'good',
  good: 'good',
  slow: 'look',
  suspect: 'look',
  doubted: 'look',
  warning: 'look',
  joining: 'move',
  waiting: 'wait',
  down: 'bad',
  refusing: 'bad',
  failed: 'bad',
  error: 'bad',
  running: 'move',
  done: 'good',
  cancelled: 'wait',
  info: 'wait',
};
/** @type {(state: string, props?: Record<string, any>) => Item} */
export const icon = (state, props) =>
  h(
    'svg',
    {viewBox: '0 0 16 16', class: `icon ${kinds[state] || 'wait'}`, 'aria-hidden': 'true', ...props},
    h('path', {d: shapes[kinds[state] || 'wait']}),
  );
/** @type {(state: string, text?: string) => Item} */
export const mark = (state, text) => h('span', {class: `mark ${kinds[state] || 'wait'}`}, icon(state), text || state);

/**
 * Quotes an argument for the shell if necessary.
 * @type {(text: string) => string}
 */
export const quoted = text => (/^[\w.:@%+/][\w.:@%+/=-]*$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`);

/**
 * Renders a command with a Copy button. Every change that the console offers can also be made on the command line.
 * @type {(text: string) => Item}
 */
export function command(text) {
  const copy = async (/** @type {any} */ event) => {
    const button = event.currentTarget;
    try {
      await navigator.clipboard.writeText(text);
      button.textContent = 'Copied';
    } catch {
      button.textContent = 'Select and copy';
    }
    setTimeout(() => {
      button.textContent = 'Copy';
    }, 1500);
  };
  return h(
    'span',
    {class: 'command', key: text},
    h('code', null, text),
    h('button', {type: 'button', onclick: copy, 'aria-label': `Copy the command ${text}`}, 'Copy'),
  );
}

/**
 * Keeps hyphenated names in the text from being broken across lines.
 * @type {(text: string) => Kid[]}
 */
export const whole = text => text.split(/(\S+-\S{1,30})/).map((part, i) => (i % 2 ? h('span', {class: 'whole'}, part) : part));
/**
 * Shortens a long name by replacing its middle with an ellipsis.
 * @type {(name: string, most?: number) => string}
 */
export const fit = (name, most = 18) => (name.length <= most ? name : `${name.slice(0, most / 2 - 1)}…${name.slice(-most / 2)}`);
/**
 * Returns a node's state in one word. A live node is 'doubted' if some nodes cannot reach it, and 'joining' while it receives its data.
 * @type {(node: RingNode) => string}
 */
export const standing = node =>
  node.state !== 'alive' ? node.state : node.accused_by_count ? 'doubted' : node.filling_milli ? 'joining' : 'alive';
/**
 * Describes which nodes cannot reach `node`. `here` is the node that serves the page, and is included if it considers `node` suspect or
 * down. `up` is the number of other nodes that are up.
 * @type {(node: RingNode, here: string, up: number) => {isAll: boolean, text: string}}
 */
export function missedBy(node, here, up) {
  const isMissedHere = node.name !== here && (node.state === 'suspect' || node.state === 'down'),
    missing = node.accused_by_count + (isMissedHere ? 1 : 0),
    isAll = missing > 0 && missing >= up;
  return {
    isAll,
    text: !missing
      ? 'no node'
      : isAll && missing > 1
        ? 'all live nodes'
        : missing > 4
          ? `${count(missing)} of ${count(up)} live nodes`
          : list([...(isMissedHere ? [here] : []), ...node.accused_by]),
  };
}
/** @type {(node: RingNode) => number} */
export const used = node =>
  node.data_bytes + node.disk_free_bytes ? node.data_bytes / (node.data_bytes + node.disk_free_bytes) : 0;
/**
 * Returns the display name of a state.
 * @type {(how: string) => string}
 */
export const stateName = how => (how === 'doubted' ? 'partly reachable' : how);
export const troubles = ['down', 'suspect', 'slow', 'doubted'];
