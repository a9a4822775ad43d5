// A small virtual DOM. patch() changes only what differs, so the focus, the selection and the scroll position are preserved. All text
// becomes text nodes and nothing is parsed as markup, so a key called <b> is shown as <b>.

const SVG = 'http://www.w3.org/2000/svg';
// These properties of DOM nodes are symbols, because a form exposes its inputs as properties, and `form.key` could be an input.
const KEY = Symbol('key'),
  KNOWN = Symbol('known'),
  CHOSEN = Symbol('chosen');

/**
 * Describes an element. Properties become attributes, except for these: `on*` are event handlers, `key` identifies the element among its
 * siblings, `init` is a field's initial value, and `live` is its value while it does not have the focus.
 * @param {string} tag
 * @param {Record<string, any> | null} [props]
 * @param {...Kid} kids
 * @returns {Item}
 */
export function h(tag, props, ...kids) {
  /** @type {(Item | string)[]} */
  const flat = /** @type {any[]} */ (kids)
    .flat(Infinity)
    .filter(kid => kid !== null && kid !== undefined && kid !== false && kid !== '')
    .map(kid => (typeof kid === 'object' ? kid : String(kid)));
  return {tag, props: props || {}, kids: flat};
}

/** @type {(item: Item, parent: Element) => any} */
function make(item, parent) {
  const inSvg = item.tag === 'svg' || parent.namespaceURI === SVG;
  /** @type {any} */
  const node = inSvg ? document.createElementNS(SVG, item.tag) : document.createElement(item.tag);
  node[KNOWN] = {};
  node[KEY] = item.props.key;
  if (item.props.init !== undefined) node.value = item.props.init;
  return node;
}

/** @type {(node: any, item: Item) => void} */
function update(node, item) {
  const before = node[KNOWN];
  const now = item.props;
  for (const name in before) if (!(name in now)) name.startsWith('on') ? (node[name] = null) : node.removeAttribute(name);
  for (const name in now) {
    const value = now[name];
    if (name === 'key' || name === 'init') continue;
    if (name === 'live') {
      if (document.activeElement !== node && value !== undefined) node.value = value;
      continue;
    }
    if (name.startsWith('on')) node[name] = value;
    else if (value === before[name]) continue;
    else if (value === false || value === null || value === undefined) node.removeAttribute(name);
    else node.setAttribute(name, value === true ? '' : value);
  }
  node[KNOWN] = now;
  patch(node, item.kids);
  if (node.localName === 'select' && now.init !== undefined && !node[CHOSEN]) {
    node.value = now.init;
    node[CHOSEN] = true;
  }
}

/** @type {(parent: any, items: (Item | string)[]) => void} */
export function patch(parent, items) {
  const keyed = new Map(),
    wanted = new Set(items.map(item => typeof item === 'object' && item.props.key));
  for (const node of [...parent.childNodes])
    if (node[KEY] === undefined) continue;
    else if (wanted.has(node[KEY])) keyed.set(node[KEY], node);
    else node.remove(); // Remove obsolete elements first, so that those after them need not be moved.
  let at = parent.firstChild;
  for (const item of items) {
    let node;
    if (typeof item === 'string') {
      node = at && at.nodeType === Node.TEXT_NODE ? at : document.createTextNode(item);
      if (node.data !== item) node.data = item;
    } else {
      const key = item.props.key;
      const found =
        key !== undefined ? keyed.get(key) : at && at.nodeType === Node.ELEMENT_NODE && at[KEY] === undefined ? at : null;
      node = found && found.localName === item.tag ? found : make(item, parent);
    }
    if (node !== at) parent.insertBefore(node, at);
    if (typeof item === 'object') update(node, item);
    at = node.nextSibling;
  }
  while (at) {
    const next = at.nextSibling;
    at.remove();
    at = next;
  }
}
