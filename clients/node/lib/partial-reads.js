// Recognises what a node before 1.0.0 has read from fallback nodes alone, which may hold only part of a CRDT.

const api = require('./api.js')

/** @typedef {import('./wire.js').Fields} Fields */

const GET_FIELDS = { values: api.GetResponse.values, context: api.GetResponse.context, achieved: api.GetResponse.achieved, degraded: api.GetResponse.degraded }

/** @type {import('./wire.js').Refusal} */
const PARTIAL_READ = {
  code: api.ERROR_UNAVAILABLE,
  why: 'no replica of the key is reachable, and only a replica can return a CRDT or report that a key does not exist',
  landed: false,
  afterMs: 0
}

/**
 * Whether only fallback nodes have responded to a request.
 * @param {Fields | undefined} achieved
 */
const lacksReplicas = achieved => achieved?.[api.Achieved.owners] === 0

/**
 * Whether a node before 1.0.0, which sends no flag `degraded`, has returned a CRDT or a missing key from fallback nodes alone. Later nodes
 * fail such a read as unavailable, and so does the library.
 * @param {Fields} found a GetResponse or a MultiGetItem
 * @param {{ values: number, achieved: number, degraded: number }} at the field IDs of `found`
 */
function isPartial(found, at) {
  if (found[at.degraded] !== undefined || !lacksReplicas(found[at.achieved])) return false
  return !found[at.values]?.some((/** @type {Fields} */ one) => String(one[api.VersionValue.kind] ?? 'plain') === 'plain')
}

module.exports = { GET_FIELDS, isPartial, lacksReplicas, PARTIAL_READ }
