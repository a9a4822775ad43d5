// Stores a session that concurrent writes have taken beyond limits.entry_bytes. That limit applies to each sibling, so the session is
// divided into siblings that merge into the whole. _session_parts.py of the Python library does the same.

const { Entry, inside } = require('./entry.js')
const { AshlarError, isCrowded } = require('./errors.js')
const { codec, compressed, valuesOf } = require('./session-records.js')
const system = require('./system.js')

/** @typedef {import('./session-records.js').SessionRecord} SessionRecord */
/** @typedef {[string, import('./session-records.js').Item][]} Keys */

/** The size in characters up to which such a session may keep growing. */
const GROWN_MAX = 64 << 10
/** The room that a head needs for `written`. */
const COUNT_BYTES = 24
/** How often, and at what interval, a reader looks for missing parts while nothing is being written. */
const [POLLS, POLL_PAUSE_MS] = [20, 250]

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
 * Returns the head and the parts of `record`, or undefined if one of them would not fit. The parts have the keys that are unchanged or
 * `carried`, so that a failed save changes nothing. The cookie stays in the head, because express-session cannot load a session without it.
 * @param {Entry} entry
 * @param {SessionRecord} record
 * @param {string[]} carried
 */
function divided(entry, record, carried) {
  const { kind, key } = inside(entry)
  // The floor only guards against a rare race, and is given up because it would remove the keys of the other parts in a merge.
  const sibling = (/** @type {Keys} */ keys, /** @type {object} */ fields) => compressed({ ...record, floor: undefined, keys: Object.fromEntries(keys), ...fields })
  const fits = (/** @type {SessionRecord} */ one, spare = 0) => key.length + codec.encode(one).length + spare <= kind.store.entryLimit

  const all = Object.entries(record.keys ?? {}).sort(([a], [b]) => a < b ? -1 : 1)
  const rest = new Set(all.filter(([name, item]) => name !== 'cookie' && item.length > 1 && (item === entry.value?.keys?.[name] || carried.includes(name))))
  const groups = rest.size ? [[...rest]] : []
  const parts = []
  for (let keys; (keys = groups.pop());) {
    const stamps = JSON.stringify(keys.map(([name, item]) => [name, item[0]])) // Concurrent saves give equal parts the same name.
    const part = sibling(keys, { part: system.crypto.createHash('sha256').update(stamps).digest('hex').slice(0, 8) })
    if (fits(part)) parts.push(part)
    else if (keys.length > 1) groups.push(keys.filter((_, at) => at % 2 === 0), keys.filter((_, at) => at % 2 === 1))
    else return undefined
  }
  const head = sibling(all.filter(one => !rest.has(one)), { parts: parts.map(one => one.part) })
  return fits(head, COUNT_BYTES) ? { head, parts } : undefined
}

/**
 * Adds the parts as further siblings, and then replaces the old siblings with the head. The remaining parts follow the head if there is
 * nothing to replace, or once the key has so many siblings that it accepts only writes with a causal context.
 * @param {any} table
 * @param {Entry} entry
 * @param {{ head: SessionRecord, parts: SessionRecord[] }} division
 * @param {number} ttl in seconds
 */
async function saveInParts(table, entry, { head, parts }, ttl) {
  const { kind, key, context } = inside(entry)

  /** @param {Entry} target @param {SessionRecord} record */
  async function save(target, record) {
    const before = target.value
    target.value = record
    await table.save(target, { ttl }).finally(() => { target.value = before })
  }

  let written = 0
  try {
    for (const part of entry.exists ? parts : []) {
      await save(new Entry(kind, key, [], Buffer.alloc(0)), part)
      ++written
    }
  } catch (why) {
    if (!(why instanceof AshlarError && isCrowded(why))) throw why
  }
  await save(entry, compressed({ ...head, written }))
  for (const part of parts.slice(written)) await save(new Entry(kind, key, [], context), part)
}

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

module.exports = { divided, growsTooLarge, saveInParts, waitForParts }
