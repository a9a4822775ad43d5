// Reads the sessions that libraries up to 0.15.0 have divided into siblings, which merge into the whole. The next save makes them one value.

const { inside } = require('./entry.js')

/** @typedef {import('./entry.js').Entry} Entry */
/** @typedef {import('./session-records.js').SessionRecord} SessionRecord */

/** How often, and at what interval, a reader looks for missing parts while nothing is being written. */
const [POLLS, POLL_PAUSE_MS] = [20, 250]

/**
 * Whether the siblings are only a fragment of a session. A head may outlive the parts that preceded it, because a concurrent save can
 * replace them, but that save then leaves a whole session beside it.
 * @param {Entry} entry
 */
function lacksParts(entry) {
  /** @type {SessionRecord[]} */
  const siblings = entry.siblings
  if (!siblings.some(one => one.part || one.parts) || entry.value.ended) return false
  const present = new Set(siblings.map(one => one.part))
  const heads = siblings.filter(one => !one.part)
  const lacks = (/** @type {string[]} */ names = []) => names.some(name => !present.has(name))
  return heads.some(one => lacks(one.parts?.slice(one.written))) || heads.every(one => lacks(one.parts))
}

/**
 * Reads the entry again until its session is whole. If the missing parts do not arrive, their save has failed, and the session ends.
 * @param {any} table
 * @param {Entry} entry
 * @returns {Promise<Entry>}
 */
async function waitForParts(table, entry) {
  for (let polls = 0; lacksParts(entry);) {
    if (polls === POLLS) {
      entry.value = { life: entry.value.life, ended: true }
      await table.save(entry)
      break
    }
    await new Promise(resolve => setTimeout(resolve, POLL_PAUSE_MS))
    const { written } = inside(entry)
    entry = await table.get(entry.key)
    polls = inside(entry).written === written ? polls + 1 : 0
  }
  return entry
}

module.exports = { waitForParts }
