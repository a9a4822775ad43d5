// A session store for express-session. It takes that package's exports as an argument, so the library does not depend on the package.
//
// A session that has ended is replaced by an end marker. When siblings are merged, the marker wins over any write from a request that was
// still in progress, so the session never comes back.

const api = require('./lib/api.js')
const { inside } = require('./lib/entry.js')
const { AshlarError, CODES, isCrowded, isWriteRefused, Rejected } = require('./lib/errors.js')
const { SPARE } = require('./lib/expiry.js')
const { IS_MERGED, STRICT_READS } = require('./lib/options.js')
const { waitForParts } = require('./lib/session-parts.js')
const { Predecessor, snapshot } = require('./lib/session-predecessor.js')
const { changed, codec, compressed, growsTooLarge, joined, valuesOf } = require('./lib/session-records.js')
const { connect } = require('./lib/store.js')

/** @typedef {import('./lib/session-records.js').SessionRecord} SessionRecord */
/**
 * @typedef {object} Loaded a snapshot of a session as a request loaded it
 * @property {Map<string, string>} parts the session's keys and their values as JSON, without the cookie
 * @property {any} cookie
 * @property {number} until when the session expires
 * @property {number} life the lifetime in milliseconds that the session was stored with
 */

const DAY_MS = 86_400_000
/** A longer lifetime is cut to this, so that the TTL stays below the limit of about 100 years. */
const LONGEST_LIFE_MS = 80 * 365 * DAY_MS
/** How much longer than the session its end marker lives, so that it also outlasts the write of a request that is in progress. */
const MARGIN_MS = 120_000
/** The lifetime of the end marker for a session that seems to be missing, and whose own lifetime is therefore unknown. */
const BLIND_MARKER_MS = DAY_MS
/** A session with a shorter lifetime stores its exact expiry time and is rewritten by each request, because TTL seconds are too coarse. */
const EXACT_BELOW_MS = 4000
/** The tolerance when comparing originalMaxAge, which drifts because express-session recomputes it from the clock at each request. */
const DRIFT_MS = 50
/** How often, and at what interval, a duplicate login request polls for the new session that the first request is about to save. */
const [SUCCESSOR_READS, SUCCESSOR_PAUSE_MS] = [20, 50]

/** The number of attempts of a save that fails because many others have been written since its read. */
const SAVES = 20
/** The size in characters above which the saves of a session take turns. */
const LARGE = 10 << 10
/** The number of sessions that clear() ends with one request. */
const BATCH = 1000

/**
 * Converts milliseconds to a TTL in seconds. It rounds up, so that the nodes' clocks alone decide when a record expires.
 * @param {number} ms
 */
const secondsOf = ms => Math.ceil(ms / 1000)

/**
 * Returns the end marker that replaces a session.
 * @param {SessionRecord} record
 * @returns {SessionRecord}
 */
const markerOf = record => ({ life: (record.life ?? 0) * SPARE + MARGIN_MS, ended: true })

/**
 * Whether two cookies have the same settings. An expiry time that is derived from maxAge is ignored, because it differs at each request.
 * @param {any} a
 * @param {any} b
 */
function sameSettings(a = {}, b = {}) {
  const slides = typeof a.originalMaxAge === 'number' && typeof b.originalMaxAge === 'number'
  if (slides && Math.abs(a.originalMaxAge - b.originalMaxAge) > Math.min(DRIFT_MS, b.originalMaxAge / 10)) return false
  return Object.keys({ ...a, ...b }).every(name => (slides && (name === 'originalMaxAge' || name === 'expires')) || a[name] === b[name])
}

/** @param {any} why */
function unlessOurs(why) {
  if (!(why instanceof AshlarError)) throw why
}

/** @param {any} why */
const isOvertaken = why => why instanceof AshlarError && (isCrowded(why) || why.reason === api.REASON_OUTCOME_UNKNOWN)

/** @param {any} entry @returns {boolean} */
const isLive = entry => Boolean(entry.value?.keys) && (entry.value.until ?? Infinity) > Date.now()

/**
 * @param {any} session what express-session exports
 * @param {{ store?: any, table?: string, ttlMs?: number }} [options]
 */
function sessionStore(session, options = {}) {
  const { store = connect(), table: name = 'sessions', ttlMs = DAY_MS } = options
  if (!(ttlMs > 0 && ttlMs < Infinity)) throw new Rejected(`ttlMs must be a positive number of milliseconds, not ${ttlMs}`)
  // A degraded read could miss an end marker, and a write that overwrites could replace one.
  const table = store.table(name, { values: codec, merge: joined, [STRICT_READS]: true })
  /** @type {WeakMap<object, Loaded>} */
  const loaded = new WeakMap()
  /** @type {WeakMap<object, Predecessor>} for each regenerated session that has not been saved yet, the session that it replaces */
  const predecessors = new WeakMap()
  /** @type {Map<string, Promise<unknown>>} */
  const lastSaves = new Map()

  /**
   * Returns a session's lifetime in milliseconds. A cookie that lasts until the browser closes has neither `originalMaxAge` nor `expires`.
   * @param {any} cookie the cookie as parsed from JSON
   */
  function lifeOf(cookie) {
    const life = typeof cookie?.originalMaxAge === 'number' ? cookie.originalMaxAge : Date.parse(cookie?.expires) - Date.now()
    return Math.min(Number.isNaN(life) ? ttlMs : life, LONGEST_LIFE_MS)
  }

  /** @param {string} id @param {number} [touchMs] @returns {Promise<any>} */
  const readWhole = async (id, touchMs) => waitForParts(table, await table.get(id, { touchMs }))

  /** @param {string} id @param {number} [touchMs] */
  async function read(id, touchMs) {
    const entry = await readWhole(id, touchMs)
    /** @type {SessionRecord[]} */
    const siblings = entry.siblings
    // If the siblings have different TTLs, save their merge now, or the changes in the shorter-lived ones would be lost when those expire.
    // If the save fails, the next read tries again.
    if (siblings.length > 1 && entry.value.ended) await table.save(entry).catch(unlessOurs)
    else if (siblings.some(one => one.life !== siblings[0].life) && isLive(entry)) await write(entry, new Map(), []).catch(unlessOurs)
    return entry
  }

  /**
   * Saves changes to a session's keys with one write. A record that is too large is stored without the tombstones of removed keys, or
   * compressed. If that is not enough, it gets the limit of a merged value, provided that the cause is concurrent writes or the keys that
   * are `carried` over from its old ID. The TTL follows from the stored cookie, which another request may have changed.
   * @param {any} entry
   * @param {Map<string, any>} written
   * @param {string[]} removed
   * @param {string[]} [carried]
   */
  async function write(entry, written, removed, carried = []) {
    const there = entry.value
    const [whole, lean] = [changed(there, written, removed), changed(there, written, removed, 0)]
    const life = lifeOf(whole.keys.cookie?.[1])
    if (life <= 0) return markEnded(entry)
    const records = (Object.keys(whole.keys).length > Object.keys(lean.keys).length ? [whole, lean] : [whole])
      .map(one => ({ life, ...one, ...life < EXACT_BELOW_MS && { until: Date.now() + life } }))
    const { kind, key, found } = inside(entry)
    const fits = (/** @type {Buffer} */ data) => key.length + data.length <= kind.store.entryLimit
    const fitting = [...records, ...records.map(compressed)].find(form => fits(codec.encode(form)))
    const own = [...written].filter(([name]) => !carried.includes(name)).map(([name]) => [name, whole.keys[name]])
    const isMerged = !fitting && fits(codec.encode(compressed({ life, keys: Object.fromEntries(own) }))) &&
      (carried.length > 0 || ((found.length > 1 || !found.every(fits)) && !growsTooLarge(there, records[0])))
    entry.value = fitting ?? compressed(records[0])
    try {
      await table.save(entry, { ttl: secondsOf(life * SPARE), [IS_MERGED]: isMerged })
    } catch (why) {
      entry.value = there
      throw why
    }
  }

  /** @param {any} entry @param {string} [next] the session's new ID */
  async function markEnded(entry, next) {
    if (!entry.exists || entry.value.ended) return
    entry.value = { ...markerOf(entry.value), next }
    await table.save(entry, { ttl: secondsOf(entry.value.life) })
    await read(entry.key).catch(unlessOurs)
  }

  /**
   * Ends a session even if it seems to be missing. A node whose clock is fast reports a live session as expired, but the context of the
   * read still covers it, so the marker replaces it.
   * @param {any} entry
   * @param {string} [next] the session's new ID
   */
  async function end(entry, next) {
    if (entry.exists) return markEnded(entry, next)
    entry.value = { life: BLIND_MARKER_MS, ended: true }
    try {
      await table.save(entry, { ttl: secondsOf(BLIND_MARKER_MS) })
    } catch (why) {
      // A table at its quota accepts no new key, but that must not prevent a logout.
      if (why instanceof AshlarError && why.code === CODES.NO_SPACE) await table.remove(entry.key)
      else if (!isWriteRefused(why)) throw why
    }
  }

  /** @param {any} entry the entry of a live session @returns {number} */
  const untilOf = entry => entry.value.until ?? entry.expires?.getTime() ?? Infinity

  /** @param {any} entry the entry of a live session */
  function dataOf(entry) {
    const data = valuesOf(entry.value)
    const age = data.cookie?.originalMaxAge
    // Reads have extended the session's TTL since the cookie was stored, so the cookie's stored expiry time is out of date.
    if (typeof age === 'number') data.cookie.expires = new Date(Math.min(untilOf(entry), Date.now() + age)).toISOString()
    return data
  }

  /** @param {string} id */
  async function get(id) {
    const entry = await read(id)
    if (!isLive(entry)) return null
    const data = dataOf(entry)
    loaded.set(data, { ...snapshot(data), until: untilOf(entry), life: entry.value.life })
    return data
  }

  /**
   * Implements both set() and touch(). express-session calls touch() if only the cookie has changed.
   * @param {string} id
   * @param {any} data
   * @param {boolean} withKeys
   * @param {string[]} [carried] the keys that were copied from the session's old ID
   */
  async function saveOnce(id, data, withKeys, carried) {
    const was = loaded.get(data)
    const now = snapshot(data)
    const differs = withKeys ? [...now.parts].filter(([key, value]) => was?.parts.get(key) !== value) : []
    const missing = (/** @type {Iterable<string>} */ keys) => withKeys ? [...keys].filter(key => key !== 'cookie' && !now.parts.has(key)) : []
    const newCookie = !was || !sameSettings(now.cookie, was.cookie)
    let entry
    if (was && !newCookie && !differs.length && !missing(was.parts.keys()).length && was.life >= EXACT_BELOW_MS && was.life === lifeOf(was.cookie)) {
      if (was.until - Date.now() >= was.life) return
      entry = await read(id, was.life)
      // The read has extended the TTL, so nothing needs to be written unless another request has shortened the session's lifetime.
      if (!(entry.value?.life < was.life)) return
    }
    entry ??= await read(id)
    if (was || !withKeys ? !isLive(entry) : entry.value?.ended) return // The user has logged out meanwhile.
    if (newCookie && Date.parse(now.cookie?.expires) <= Date.now()) return markEnded(entry)
    const current = valuesOf(entry.value)
    // Do not write back a key that another request has removed, because the removal may have been a logout.
    const written = new Map(differs.filter(([key]) => !was?.parts.has(key) || Object.hasOwn(current, key)).map(([key, value]) => [key, JSON.parse(value)]))
    if (newCookie && now.cookie) written.set('cookie', now.cookie)
    const lifeBefore = entry.value?.life
    await write(entry, written, missing(was?.parts.keys() ?? Object.keys(current)), carried)
    if (!isLive(entry)) return
    if (withKeys || was) loaded.set(data, { ...now, ...was && !withKeys && { parts: was.parts }, until: untilOf(entry), life: entry.value.life })
    // The TTL has changed, so read again to merge any concurrent sibling that still has the old TTL. A failure here is harmless.
    if (lifeBefore !== undefined && lifeBefore !== entry.value.life) await read(id).catch(unlessOurs)
  }

  /** @type {typeof saveOnce} */
  async function saveWithRetries(...request) {
    for (let attempt = 1; ; ++attempt) {
      try {
        return await saveOnce(...request)
      } catch (why) {
        if (attempt === SAVES || !isOvertaken(why)) throw why
      }
    }
  }

  /**
   * The saves of a large session take turns. Concurrent ones are correct too, but each leaves a sibling, and the nodes rewrite all siblings
   * for every write. If a save fails, all waiting ones start at once, so that their timeouts do not add up.
   * @param {string} id @param {any} data @param {boolean} withKeys @param {string[]} [carried]
   */
  function save(id, data, withKeys, carried) {
    const work = () => saveWithRetries(id, data, withKeys, carried)
    if (!withKeys || [...loaded.get(data)?.parts.values() ?? []].reduce((sum, part) => sum + part.length, 0) <= LARGE) return work()
    const previous = lastSaves.get(id) ?? Promise.resolve()
    const own = previous.then(work, work)
    /** @type {Promise<unknown>} */
    const turn = Promise.all([previous, own]).finally(() => lastSaves.get(id) === turn && lastSaves.delete(id))
    lastSaves.set(id, turn)
    turn.catch(() => {})
    return own
  }

  /**
   * Returns the data of the session with this ID, which regenerate() has created to replace an older one. It waits briefly for the session
   * to be saved. The result is empty if the session has ended or is never saved, as when regenerate() is used to log out.
   * @param {string} id
   */
  async function successorOf(id) {
    for (let reads = 0; reads < SUCCESSOR_READS; ++reads) {
      const entry = await readWhole(id)
      if (isLive(entry)) return snapshot(valuesOf(entry.value)).parts
      if (!entry.exists) await new Promise(resolve => setTimeout(resolve, SUCCESSOR_PAUSE_MS))
      else if (entry.value.next) id = entry.value.next
      else break
    }
    return new Map()
  }

  /** @param {string} id @param {any} data */
  async function set(id, data) {
    const predecessor = predecessors.get(data)
    if (!predecessor) return save(id, data, true)
    await predecessor.passOn(data, successorOf)
    predecessors.delete(data)
    const carried = predecessor.carriedKeysOf(data)
    try {
      await save(id, data, true, carried)
    } catch (why) {
      // The old session has already ended. If the new session is too large, save at least the keys that were copied from the old session.
      const kept = Object.fromEntries(['cookie', ...carried].map(key => [key, data[key]]))
      if (carried.length && (why instanceof Rejected || /** @type {any} */ (why).reason === api.REASON_ENTRY_TOO_LARGE)) await save(id, kept, true, carried).catch(unlessOurs)
      throw why
    }
  }

  /**
   * Ends a session whose ID is being regenerated. Returns a Predecessor, which decides which of its data the new session `next` may keep.
   * @param {string} id
   * @param {any} data
   * @param {string} next
   */
  async function retire(id, data, next) {
    const was = loaded.get(data)
    const predecessor = was && new Predecessor(data, was.parts)
    const entry = await readWhole(id)
    if (predecessor && isLive(entry)) predecessor.stored = snapshot(valuesOf(entry.value)).parts
    else if (predecessor) predecessor.next = entry.value?.next
    await (was ? end(entry, next) : markEnded(entry, next)) // A session that was not loaded has usually never been saved.
    return predecessor ?? predecessors.get(data) // The request may call regenerate() twice before it saves.
  }

  /** Yields the live Express sessions. It skips the sessions of other frameworks in the table, which store no cookie. */
  async function * sessions() {
    for await (const found of table.scan()) {
      const entry = await waitForParts(table, found)
      if (isLive(entry) && entry.value.keys.cookie) yield entry
    }
  }

  async function all() {
    const found = Object.create(null)
    for await (const entry of sessions()) found[entry.key] = dataOf(entry)
    return found
  }

  async function length() {
    let count = 0
    for (const found = sessions(); !(await found.next()).done;) ++count
    return count
  }

  /**
   * Replaces several sessions with end markers in one batch. All markers get the TTL of the longest-lived one.
   * @param {any[]} entries
   */
  async function markAllEnded(entries) {
    if (!entries.length) return
    const marker = markerOf({ life: Math.max(...entries.map(entry => entry.value.life ?? 0)) })
    const ids = entries.map(entry => entry.key)
    await table.putMany(ids.map(id => [id, marker]), { ttl: secondsOf(marker.life) })
    const stored = await table.getMany(ids).catch(unlessOurs) ?? []
    for (const entry of stored) if (entry.siblings.length > 1) await read(entry.key).catch(unlessOurs)
  }

  async function clear() {
    const entries = []
    for await (const entry of sessions()) if (entries.push(entry) === BATCH) await markAllEnded(entries.splice(0))
    await markAllEnded(entries)
  }

  /**
   * Passes the outcome of a promise to a callback. If the callback throws, that is an uncaught exception, as with any Node.js callback.
   * @param {Promise<any>} work
   * @param {((why: any, found?: any) => void) | undefined} done
   */
  function toCallback(work, done = () => {}) {
    work.then(found => done(null, found), done).catch(why => process.nextTick(() => { throw why }))
  }

  /** @typedef {(why: any, found?: any) => void} Done */
  return new class AshlarStore extends session.Store {
    /** @param {string} id @param {Done} done */
    get(id, done) { toCallback(get(id), done) }
    /** @param {string} id @param {any} data @param {Done} [done] */
    set(id, data, done) { toCallback(set(id, data), done) }
    /** @param {string} id @param {any} data @param {Done} [done] */
    touch(id, data, done) { toCallback(save(id, data, false), done) }
    /** @param {string} id @param {Done} [done] */
    destroy(id, done) { toCallback(table.get(id).then(end), done) }
    /** @param {Done} done receives an object that maps IDs to sessions */
    all(done) { toCallback(all(), done) }
    /** @param {Done} done */
    length(done) { toCallback(length(), done) }
    /** @param {Done} [done] */
    clear(done) { toCallback(clear(), done) }

    /**
     * As in the base class, the request gets a new session even if the old one could not be ended.
     * @param {any} req
     * @param {Done} done
     */
    regenerate(req, done) {
      const old = { sessionID: req.sessionID, session: req.session }
      this.generate(req) // The end marker needs the new ID now, but the request must keep its old session until the callback.
      const fresh = { sessionID: req.sessionID, session: req.session }
      Object.assign(req, old)
      toCallback(retire(old.sessionID, old.session, fresh.sessionID), (why, predecessor) => {
        Object.assign(req, fresh)
        if (predecessor) predecessors.set(req.session, predecessor)
        done(why)
      })
    }

    /**
     * express-session copies the result of get() into a new object, which it later passes to set(). This override attaches the snapshot of
     * the loaded session to that new object.
     * @param {any} req
     * @param {any} data
     */
    createSession(req, data) {
      const was = loaded.get(data)
      const made = super.createSession(req, data)
      if (was) loaded.set(made, was)
      return made
    }
  }()
}

module.exports = { sessionStore }
