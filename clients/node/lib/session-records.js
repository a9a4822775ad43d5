// The stored form of a session, which _session_records.py of the Python library shares.
//
// Each key of the session has its own timestamp, so concurrent requests lose none of each other's changes. Tombstones of removed keys are
// limited in size. When some must be dropped early, `floor` records the newest timestamp among them, and a missing key then counts as
// removed at that time.

const system = require('./system.js')

/** @typedef {[number, any] | [number]} Item when the key was written, in microseconds, and its value; a tombstone has no value */
/**
 * @typedef {object} SessionRecord
 * @property {number} life the session's lifetime in milliseconds
 * @property {{ [name: string]: Item }} [keys] absent if the record is not a session
 * @property {true} [ended] set in the marker of a session that has ended
 * @property {string} [next] the new ID that `regenerate` gave the session
 * @property {number} [floor]
 * @property {string} [part] the name of this part of a divided session (see session-parts.js)
 * @property {string[]} [parts] in the head of a divided session, which has the changes of the save, the names of its parts
 * @property {number} [written] how many of those parts preceded the head
 * @property {number} [until] when it expires, if its lifetime is too short for a TTL in whole seconds
 */

/**
 * The tombstones of a session's removed keys are dropped at this age. By then, every request that read the key before its removal has
 * ended.
 */
const TOMBSTONE_AGE_US = 3_600_000_000
/** The byte limit for all tombstones of a session, and the bytes of one tombstone in addition to its name. */
const [TOMBSTONE_BYTES, TOMBSTONE_OVERHEAD] = [1024, 24]
const COMPRESSED = Buffer.from('\0z')
const EXPANDED_MAX = 16 << 20
/** The size in characters up to which a session that exceeds limits.entry_bytes may keep growing. */
const GROWN_MAX = 64 << 10

/** The records to store in compressed form. Libraries before 0.8 cannot read that form, so only oversized records are compressed. */
const toCompress = new WeakSet()

/** @param {SessionRecord} record @returns {SessionRecord} */
function compressed(record) {
  const copy = { ...record }
  toCompress.add(copy)
  return copy
}

const codec = {
  /** @param {SessionRecord} record */
  encode(record) {
    const data = Buffer.from(JSON.stringify(record))
    return toCompress.has(record) ? Buffer.concat([COMPRESSED, system.zlib.deflateSync(data, { level: 9 })]) : data
  },
  /**
   * An unreadable value counts as no session, so that it does not fail every request.
   * @param {Buffer} data
   * @returns {SessionRecord}
   */
  decode(data) {
    const packed = data.subarray(0, COMPRESSED.length).equals(COMPRESSED)
    try {
      return JSON.parse(String(packed ? system.zlib.inflateSync(data.subarray(COMPRESSED.length), { maxOutputLength: EXPANDED_MAX }) : data)) ?? { life: 0 }
    } catch {
      return { life: 0 }
    }
  }
}

/** @param {SessionRecord | undefined} record @returns {{ [name: string]: any }} */
const valuesOf = record => Object.fromEntries(Object.entries(record?.keys ?? {}).filter(([, item]) => item.length > 1).map(([name, item]) => [name, item[1]]))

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

/** @param {Item} a @param {Item} b */
const later = (a, b) => a[0] > b[0] || (a[0] === b[0] && JSON.stringify(a) > JSON.stringify(b))

/**
 * Merges the siblings of a session. An end marker wins over a live record, and the marker of a logout wins over a marker that names a new
 * session ID. Among live records, the latest change of each session key wins.
 * @param {SessionRecord[]} all
 * @returns {SessionRecord}
 */
function joined(all) {
  const life = Math.max(...all.map(one => one.life ?? 0))
  const markers = all.filter(one => one.ended)
  if (markers.length) return { life, ended: true, ...markers.every(one => one.next) && { next: markers.map(one => one.next).sort()[0] } }
  const sessions = all.filter(one => one.keys)
  const withFloor = sessions.filter(one => one.floor)
  /** @type {Map<string, Item>} */
  const keys = new Map()
  for (const [name, item] of sessions.flatMap(one => Object.entries(one.keys ?? {}))) {
    if (withFloor.some(one => !Object.hasOwn(one.keys ?? {}, name) && item[0] <= (one.floor ?? 0))) continue
    const other = keys.get(name)
    if (!other || later(item, other)) keys.set(name, item)
  }
  const floor = Math.max(0, ...sessions.map(one => one.floor ?? 0))
  // Take the expiry time from the siblings whose cookie settings have won the merge.
  const until = Math.max(0, ...sessions.filter(one => one.keys?.cookie?.[0] === keys.get('cookie')?.[0]).map(one => one.until ?? Infinity))
  return { life, keys: Object.fromEntries(keys), ...floor && { floor }, ...until && until < Infinity && { until } }
}

/**
 * Applies the changes of one request, and keeps the newest tombstones that fit into `room` bytes.
 * @param {SessionRecord | undefined} record
 * @param {Map<string, any>} written
 * @param {string[]} removed
 */
function changed(record, written, removed, room = TOMBSTONE_BYTES) {
  const before = new Map(Object.entries(record?.keys ?? {}))
  let floor = record?.floor ?? 0
  // The timestamp must be later than all those in the record, even if other machines' clocks are ahead.
  const stamp = [...before.values()].reduce((last, item) => Math.max(last, item[0] + 1), Math.max(Date.now() * 1000, floor + 1))
  const keys = new Map([...before].filter(([, item]) => item.length > 1 || stamp - item[0] < TOMBSTONE_AGE_US))
  for (const name of removed) if (before.get(name)?.length !== 1) keys.set(name, [stamp]) // A missing key may be in a write that is on its way.
  for (const [name, value] of written) keys.set(name, [stamp, value])
  for (const [name] of [...keys].filter(([, item]) => item.length === 1).sort(([, a], [, b]) => b[0] - a[0])) {
    room -= name.length + TOMBSTONE_OVERHEAD
    if (room >= 0) continue
    floor = Math.max(floor, before.get(name)?.[0] ?? 0)
    keys.delete(name)
  }
  return { keys: Object.fromEntries(keys), ...floor && { floor } }
}

module.exports = { changed, codec, compressed, growsTooLarge, joined, valuesOf }
