// Watches of a key or a key group. A watch waits for a write, reads, and reports what has changed since its last report.

const api = require('./api.js')
const { Entry } = require('./entry.js')
const { Cursor } = require('./lists.js')
const { expiryOf, Waiter } = require('./waiter.js')

/** @typedef {import('./dedicated.js').Dedicated} Dedicated */
/** @typedef {import('./requests.js').Requests} Requests */
/** @typedef {import('./wire.js').Fields} Fields */
/** @typedef {{ versions: Fields[], context: Buffer }} Found */

const [VALUE, WRITTEN, EXPIRES] = [api.VersionValue.value, api.VersionValue.written_us, api.VersionValue.expires_us]
/** @type {Found} */
const ABSENT = { versions: [], context: Buffer.alloc(0) }
/** A watch reads with a strict quorum, because a degraded read could report a removal or an older value. */
const STRICT = { ownersOnly: true }

/**
 * Returns a fingerprint of a key's values, write times and expiry times. It is empty for a missing key.
 * @param {Found} found
 */
const stateOf = ({ versions }) =>
  versions.map(one => `${one[WRITTEN]} ${one[EXPIRES]} ${one[VALUE].length} ${one[VALUE].toString('latin1')}`).sort().join()

/**
 * Runs the reads that follow a long poll, and retries them until they succeed.
 * @template T
 * @param {Requests} requests
 * @param {Dedicated} dedicated
 * @param {() => Promise<T>} read
 */
async function persistently(requests, dedicated, read) {
  for (;; await dedicated.backOff()) {
    try {
      return await requests.withHook('watch', read)
    } catch (why) {
      dedicated.tolerate(why)
    }
  }
}

/** @param {Requests} requests @param {Dedicated} dedicated @param {Buffer} key @returns {Promise<Found>} */
async function get(requests, { options }, key) {
  const good = await requests.limited(options, limit => requests.find(key, { ...options, ...STRICT }, limit))
  return { versions: good[api.GetResponse.values], context: good[api.GetResponse.context] }
}

/** @param {Requests} requests @param {Dedicated} dedicated @param {Buffer} key */
async function * watchKey(requests, dedicated, key) {
  const waiter = new Waiter(requests, dedicated, key)
  for (let due = Infinity, known; ;) {
    await waiter.wait(due)
    const found = await persistently(requests, dedicated, () => get(requests, dedicated, key))
    const state = stateOf(found)
    due = expiryOf(found.versions)
    if (state !== known) yield [new Entry(requests.kind, Buffer.from(key), found.versions, found.context)]
    known = state
  }
}

/**
 * Reads a group, including the keys that have vanished from it. A scan of a serial table may show a write that is not committed, so in such
 * a table each key that has changed is read again with a get, which goes through the key's leader.
 * @param {Requests} requests
 * @param {Dedicated} dedicated
 * @param {Buffer} prefix
 * @param {Map<string, string>} known the state of each key, by its bytes as Latin-1
 */
async function readGroup(requests, dedicated, prefix, known) {
  /** @type {Map<string, Found>} */
  const group = new Map([...known.keys()].map(name => [name, ABSENT]))
  for (const cursor = new Cursor(requests, { ...dedicated.options, ...STRICT, prefix }); !cursor.ended;) {
    for (const one of await cursor.next()) {
      group.set(one[api.ScanEntry.key].toString('latin1'), { versions: one[api.ScanEntry.values], context: one[api.ScanEntry.context] })
    }
  }
  if (!requests.serial) return group
  for (const [name, found] of group) {
    if (stateOf(found) !== (known.get(name) ?? '')) group.set(name, await get(requests, dedicated, Buffer.from(name, 'latin1')))
  }
  return group
}

/** @param {Requests} requests @param {Dedicated} dedicated @param {Buffer} prefix */
async function * watchGroup(requests, dedicated, prefix) {
  const waiter = new Waiter(requests, dedicated, prefix, true)
  /** @type {Map<string, string>} */
  const known = new Map()
  for (let due = Infinity, first = true; ; first = false) {
    await waiter.wait(due)
    const group = await persistently(requests, dedicated, () => readGroup(requests, dedicated, prefix, known))
    const entries = []
    for (const [name, found] of group) {
      const state = stateOf(found)
      if (state === (known.get(name) ?? '')) continue
      if (state) known.set(name, state)
      else known.delete(name)
      entries.push(new Entry(requests.kind, Buffer.from(name, 'latin1'), found.versions, found.context))
    }
    due = expiryOf([...group.values()].flatMap(found => found.versions))
    if (first || entries.length) yield [entries.sort((a, b) => a.keyBytes.compare(b.keyBytes))]
  }
}

module.exports = { watchGroup, watchKey }
