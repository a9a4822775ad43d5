// Calls the JSON API of the node that serves this page. A read times out after 5 s, and a POST after 12 s, because the node allows itself
// 10 s for a change.

/** `ashlar console` prints a link that ends in #ticket=.... This stores the ticket for this tab, and removes it from the URL at once. */
export function takeTicket() {
  const given = location.hash.match(/^#ticket=([0-9a-f]{32})$/);
  if (!given) return;
  sessionStorage.setItem('ticket', given[1]);
  history.replaceState(null, '', '#/overview');
}

/** @type {(route: string, body?: unknown) => Promise<any>} */
export const ask = async (route, body) => {
  const ticket = sessionStorage.getItem('ticket');
  /** @type {Record<string, string>} */
  const headers = {};
  if (ticket) headers.Authorization = `Bearer ${ticket}`;
  if (body !== undefined) headers['Content-Type'] = 'application/json';
  const asked = body === undefined ? {headers} : {method: 'POST', headers, body: JSON.stringify(body)};
  const patience = body === undefined ? 5 : 12;
  const answer = await fetch(`/api/v1/${route}`, {
    ...asked,
    cache: 'no-store',
    signal: /** @type {any} */ (AbortSignal).timeout(patience * 1000),
  }).catch(error => {
    throw new Error(error.name === 'TimeoutError' ? `the node did not respond within ${patience} s` : 'the node cannot be reached');
  });
  const told = await answer.json();
  if (!answer.ok) throw Object.assign(new Error(told.error), {status: answer.status});
  return told;
};

/**
 * Turns a table into objects. The API sends rows as arrays beside the column names, which takes a third of the bytes at 300 nodes.
 * @template T
 * @param {Table} table
 * @returns {T[]}
 */
export const rows = ({columns, rows: all}) =>
  all.map(row => /** @type {T} */ (Object.fromEntries(columns.map((name, i) => [name, row[i]]))));

/** @type {(values: Record<string, unknown>) => string} */
export const query = values =>
  new URLSearchParams(
    Object.entries(values)
      .filter(([, value]) => value !== '' && value !== undefined && value !== null)
      .map(([name, value]) => [name, String(value)]),
  ).toString();
