// Stores a session that concurrent writes have taken beyond limits.entry_bytes. That limit applies to each sibling, so the session is
// divided into siblings that merge into the whole. _session_parts.py of the Python library does the same.

const { Entry, inside } = require('./entry.js')
const { CODES, isCrowded, Rejected } = require('./errors.js')
const { compressed, valuesOf } = require('./session-records.js')

/** @typedef {import('./session-records.js').SessionRecord} SessionRecord */
/** @typedef {[string, import('./session-records.js').Item][]} Keys */

/** The size in characters up to which such a session may keep growing. */
const GROWN_MAX = 64 << 10

/**
 * Whether a change enlarges a session beyond GROWN_MAX. One that removes or shortens a key never counts, as it may be a logout.
 * @param {SessionRecord} before
 * @param {SessionRecord} after
 */
function growsTooLarge(before, after) {
  const [old, now] = [before, after].map(record => new Map(Object.entries(valuesOf(record)).map(([name, value]) => [name, JSON.stringify(value).length])))
  const [oldBytes, bytes] = [old, now].map(sizes => [...sizes.values()].reduce((sum, size) => sum + size, 0))
  return bytes > Math.max(oldBytes, GROWN_MAX) && [...old].every(([name, size]) => (now.get(name) ?? 0) >= size)
}

/**
 * Adds the keys that `record` shares with the entry's value as further siblings. It then replaces the old siblings with a head that has the
 * changes and the tombstones, so a failure in between changes nothing.
 * @param {any} table
 * @param {Entry} entry
 * @param {SessionRecord} record
 * @param {number} ttl in seconds
 */
async function saveInParts(table, entry, record, ttl) {
  const { kind, key, context } = inside(entry)
  const before = entry.value

  /** @param {Entry} target @param {Keys} keys */
  async function save(target, keys) {
    // The floor only guards against a rare race, and is given up because it would remove the keys of the other parts in a merge.
    target.value = compressed({ ...record, floor: undefined, keys: Object.fromEntries(keys) })
    await table.save(target, { ttl }).finally(() => { target.value = before })
  }

  const all = Object.entries(record.keys ?? {})
  const rest = all.filter(([name, item]) => item.length > 1 && item === before.keys[name])
  const head = all.filter(one => !rest.includes(one))
  const groups = rest.length ? [rest] : []
  let hasHead = false
  for (let keys; (keys = groups.pop());) {
    try {
      await save(new Entry(kind, key, [], hasHead ? context : Buffer.alloc(0)), keys)
    } catch (why) {
      if (!(why instanceof Rejected && why.code === CODES.INVALID_REQUEST)) throw why
      if (isCrowded(why.code, why.message) && !hasHead) { // The key accepts only writes with a causal context, so the remaining parts follow the head.
        await save(entry, head)
        hasHead = true
        groups.push(keys)
      } else if (keys.length > 1) {
        groups.push(keys.filter((_, at) => at % 2 === 0), keys.filter((_, at) => at % 2 === 1))
      } else {
        throw why
      }
    }
  }
  if (!hasHead) await save(entry, head)
  entry.value = record
}

module.exports = { growsTooLarge, saveInParts }
