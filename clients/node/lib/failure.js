// Builds the error that a failed call throws.

const { CODES, OutcomeUnknown, rejectionOf, Unavailable } = require('./errors.js')

/** @typedef {import('./errors.js').Try} Try */
/** @typedef {import('./limit.js').Limit} Limit */

/** Errors that concern one node, so another node can be tried at once. */
const ELSEWHERE = new Set(/** @type {number[]} */ ([CODES.IO, CODES.CORRUPT, CODES.CLOSED]))
/** Errors that go away with time, so the retry follows a pause. */
const LATER = new Set(/** @type {number[]} */ ([CODES.UNAVAILABLE, CODES.TIMED_OUT, CODES.OVERLOADED]))
const PASSING = new Set([...ELSEWHERE, ...LATER])

/** @param {string} what @param {{ code: number, reason?: string, tries: Try[], unsure: boolean, limit: Limit, settle?: import('./errors.js').Settle }} call */
function failure(what, { code, reason, tries, unsure, limit, settle }) {
  /** @type {Map<string, number>} */
  const times = new Map()
  for (const { node, why } of tries) times.set(`${node}: ${why}`, (times.get(`${node}: ${why}`) ?? 0) + 1)
  const said = [...times].map(([why, count]) => count > 1 ? `${why} (${count} times)` : why)
  const why = [what, ...said].filter(Boolean).join('; ')
  /** @type {Error} */
  let error
  if (unsure) error = new OutcomeUnknown(`the write may or may not have been applied: ${why}`, code, tries, reason, settle)
  else if (PASSING.has(code) || code === CODES.NO_SPACE) error = new Unavailable(why, code, tries, reason)
  else error = new (rejectionOf(code))(why, code, tries, reason)
  return limit.signal?.aborted ? cancelled(limit.signal, unsure ? error : undefined) : error
}

/**
 * Pauses between two attempts. Use it only if nothing can have been written, because an interruption is reported as Unavailable.
 * @param {Limit} limit
 * @param {number} ms
 * @param {(wake: () => void) => void} [withWake] gets a function that ends the pause early
 */
async function pause(limit, ms, withWake) {
  await limit.pause(ms, withWake).catch(why => { throw failure(why.message, { code: CODES.UNAVAILABLE, tries: [], unsure: false, limit }) })
}

/**
 * Returns the error for an aborted call, in the style of Node.js. If a write may have been applied, `cause` is its OutcomeUnknown.
 * @param {AbortSignal} signal
 * @param {Error} [cause]
 */
function cancelled(signal, cause) {
  const reason = signal.reason
  const error = new Error(reason?.message ?? String(reason), { cause: cause ?? reason })
  error.name = reason?.name ?? 'AbortError'
  return error
}

module.exports = { ELSEWHERE, LATER, PASSING, cancelled, failure, pause }
