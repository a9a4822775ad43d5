// Sessions of express-session in a table. The store takes that package's exports as an argument, so nobody else needs to install it.
//
// A session that has ended leaves a marker that wins over anything a request still in progress writes, so it never comes back.

const { AshlarError, CODES, Rejected } = require('./lib/errors.js')
const { SPARE } = require('./lib/expiry.js')
const { changed, codec, compressed, joined, valuesOf } = require('./lib/session-records.js')
const { connect } = require('./lib/store.js')

/** @typedef {import('./lib/session-records.js').SessionRecord} SessionRecord */
/**
 * @typedef {object} Loaded what a request has seen of its session
 * @property {Map<string, string>} parts its keys as JSON, without the cookie
 * @property {any} cookie
 * @property {number} until when it expires
 * @property {number} life the lifetime that it was written with
 */
/**
 * @typedef {object} Predecessor the keys, as JSON, of a session whose ID a request has regenerated
 * @property {Map<string, string>} loaded as the request loaded them
 * @property {Map<string, string>} last with the request's own changes
 * @property {Map<string, string>} stored with those of other requests
 */

const DAY_MS = 86_400_000
/** How long an end marker outlives the session, for a write that is in progress. */
const MARGIN_MS = 120_000
/** A TTL in whole seconds is too coarse for a shorter lifetime, so such a record holds its exact expiry and each request rewrites it. */
const EXACT_BELOW_MS = 4000
/** express-session recomputes originalMaxAge from the clock at each request, so the number drifts. */
const DRIFT_MS = 50

/** The number of sessions that clear() ends with one request. */
const BATCH = 1000

/**
 * Rounds up, so that the nodes' clocks alone decide when a record expires.
 * @param {number} ms
 */
const secondsOf = ms => Math.ceil(ms / 1000)

/**
 * The marker that takes the place of a session.
 * @param {SessionRecord} record
 * @returns {SessionRecord}
 */
const markerOf = record => ({ life: (record.life ?? 0) * SPARE + MARGIN_MS, ended: true })

/** @param {any} data */
function snapshot(data) {
  const { cookie, ...rest } = JSON.parse(JSON.stringify(data))
  return { cookie, parts: new Map(Object.entries(rest).map(([name, value]) => [name, JSON.stringify(value)])) }
}

/**
 * Whether two cookies have the same settings. The expiry that follows from a maxAge differs at each request.
 * @param {any} a
 * @param {any} b
 */
function sameSettings(a = {}, b = {}) {
  const slides = typeof a.originalMaxAge === 'number' && typeof b.originalMaxAge === 'number'
  if (slides && Math.abs(a.originalMaxAge - b.originalMaxAge) > Math.min(DRIFT_MS, b.originalMaxAge / 10)) return false
  return Object.keys({ ...a, ...b }).every(name => (slides && (name === 'originalMaxAge' || name === 'expires')) || a[name] === b[name])
}

/**
 * Applies to a regenerated session what concurrent requests had changed in the old one, if the application has copied all of the old one.
 * Otherwise the application wants to start afresh, perhaps for another user, and nothing is carried over.
 * @param {any} data
 * @param {Predecessor} old
 */
function inherit(data, { loaded, last, stored }) {
  const { parts } = snapshot(data)
  if (!last.size || [...last].some(([key, value]) => parts.get(key) !== value)) return
  for (const key of new Set([...loaded.keys(), ...stored.keys()])) {
    const value = stored.get(key)
    if (value === loaded.get(key) || parts.get(key) !== loaded.get(key)) continue
    if (value === undefined) delete data[key]
    else data[key] = JSON.parse(value)
  }
}

/** @param {any} why */
function unlessOurs(why) {
  if (!(why instanceof AshlarError)) throw why
}

/** @param {any} entry @returns {boolean} */
const isLive = entry => Boolean(entry.value?.keys) && (entry.value.until ?? Infinity) > Date.now()

/**
 * @param {any} session what express-session exports
 * @param {{ store?: any, table?: string, ttlMs?: number }} [options]
 */
function sessionStore(session, options = {}) {
  const { store = connect(), table: name = 'sessions', ttlMs = DAY_MS } = options
  if (!(ttlMs > 0 && ttlMs < Infinity)) throw new Rejected(`ttlMs must be a positive number of milliseconds, not ${ttlMs}`)
  const table = store.table(name, { values: codec, merge: joined })
  /** @type {WeakMap<object, Loaded>} */
  const loaded = new WeakMap()
  /** @type {WeakMap<object, Predecessor>} until the new session is first saved */
  const predecessors = new WeakMap()

  /**
   * In milliseconds. A cookie that lasts until the browser closes has null or false for both of its times.
   * @param {any} cookie as JSON has it
   */
  function lifeOf(cookie) {
    if (typeof cookie?.originalMaxAge === 'number') return cookie.originalMaxAge
    const left = Date.parse(cookie?.expires) - Date.now()
    return Number.isNaN(left) ? ttlMs : left
  }

  /** @param {string} id @param {number} [touchMs] */
  async function read(id, touchMs) {
    const entry = await table.get(id, { touchMs })
    /** @type {SessionRecord[]} */
    const siblings = entry.siblings
    // Siblings that expire at different times are merged at once, or the last one would stand alone. If that fails, the next reader does it.
    if (siblings.length > 1 && entry.value.ended) await table.save(entry).catch(unlessOurs)
    else if (siblings.some(one => one.life !== siblings[0].life) && isLive(entry)) await write(entry, new Map(), []).catch(unlessOurs)
    return entry
  }

  /**
   * Stores the changes in the first form that the nodes accept: with or without tombstones, and plain or compressed. The lifetime follows
   * the cookie that is stored, which another request may have changed.
   * @param {any} entry
   * @param {Map<string, any>} written
   * @param {string[]} removed
   */
  async function write(entry, written, removed) {
    const there = entry.value
    const [whole, lean] = [changed(there, written, removed), changed(there, written, removed, 0)]
    const life = lifeOf(whole.keys.cookie?.[1])
    if (life <= 0) return markEnded(entry)
    const records = (Object.keys(whole.keys).length > Object.keys(lean.keys).length ? [whole, lean] : [whole])
      .map(one => ({ life, ...one, ...life < EXACT_BELOW_MS && { until: Date.now() + life } }))
    const forms = [...records, ...records.map(compressed)]
    for (const form of forms) {
      entry.value = form
      try {
        return await table.save(entry, { ttl: secondsOf(life * SPARE) })
      } catch (why) {
        entry.value = there
        if (!(why instanceof Rejected && why.code === CODES.INVALID_REQUEST) || form === forms.at(-1)) throw why
      }
    }
  }

  /** @param {any} entry */
  async function markEnded(entry) {
    if (!entry.exists || entry.value.ended) return
    entry.value = markerOf(entry.value)
    await table.save(entry, { ttl: secondsOf(entry.value.life) })
    await read(entry.key).catch(unlessOurs)
  }

  /** @param {any} entry of a live session @returns {number} */
  const untilOf = entry => entry.value.until ?? entry.expires?.getTime() ?? Infinity

  /** @param {any} entry of a live session */
  function dataOf(entry) {
    const data = valuesOf(entry.value)
    const age = data.cookie?.originalMaxAge
    // Requests have moved the expiry since the cookie was stored.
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
   * Both set() and touch(): express-session calls the second if only the cookie has changed.
   * @param {string} id
   * @param {any} data
   * @param {boolean} withKeys
   */
  async function save(id, data, withKeys) {
    const predecessor = withKeys && predecessors.get(data)
    if (predecessor && predecessors.delete(data)) inherit(data, predecessor)
    const was = loaded.get(data)
    const now = snapshot(data)
    const differs = withKeys ? [...now.parts].filter(([key, value]) => was?.parts.get(key) !== value) : []
    const missing = (/** @type {Iterable<string>} */ keys) => withKeys ? [...keys].filter(key => key !== 'cookie' && !now.parts.has(key)) : []
    const newCookie = !was || !sameSettings(now.cookie, was.cookie)
    let entry
    if (was && !newCookie && !differs.length && !missing(was.parts.keys()).length && was.life >= EXACT_BELOW_MS && was.life === lifeOf(was.cookie)) {
      if (was.until - Date.now() >= was.life) return
      entry = await read(id, was.life)
      if (!(entry.value?.life < was.life)) return // Otherwise the touch has extended a session that was just shortened.
    }
    entry ??= await read(id)
    if (was || !withKeys ? !isLive(entry) : entry.value?.ended) return // The user has logged out meanwhile.
    if (newCookie && Date.parse(now.cookie?.expires) <= Date.now()) return markEnded(entry)
    const current = valuesOf(entry.value)
    // A key that another request has removed stays removed: that may have been a logout.
    const written = new Map(differs.filter(([key]) => !was?.parts.has(key) || Object.hasOwn(current, key)).map(([key, value]) => [key, JSON.parse(value)]))
    if (newCookie && now.cookie) written.set('cookie', now.cookie)
    const lifeBefore = entry.value?.life
    await write(entry, written, missing(was?.parts.keys() ?? Object.keys(current)))
    if (!isLive(entry)) return
    if (withKeys || was) loaded.set(data, { ...now, ...was && !withKeys && { parts: was.parts }, until: untilOf(entry), life: entry.value.life })
    // The write stands. A marker or a sibling beside it has another TTL.
    if (lifeBefore !== undefined && lifeBefore !== entry.value.life) await read(id).catch(unlessOurs)
  }

  /**
   * Ends a session, and returns what a new session may inherit from it.
   * @param {string} id
   * @param {any} data
   * @returns {Promise<Predecessor | undefined>}
   */
  async function retire(id, data) {
    const was = loaded.get(data)
    const entry = await table.get(id)
    const predecessor = was && isLive(entry) ? { loaded: was.parts, last: snapshot(data).parts, stored: snapshot(valuesOf(entry.value)).parts } : undefined
    await markEnded(entry)
    return predecessor
  }

  /** The table may also hold sessions of other frameworks, which store no cookie. */
  async function * sessions() {
    for await (const entry of table.scan()) if (isLive(entry) && entry.value.keys.cookie) yield entry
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
   * Like markEnded for each session. All markers live as long as the longest-lived one needs to.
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
   * An error of the program's own function is the program's, as with any callback.
   * @param {Promise<any>} work
   * @param {((why: any, found?: any) => void) | undefined} done
   */
  function tell(work, done = () => {}) {
    work.then(found => done(null, found), done).catch(why => process.nextTick(() => { throw why }))
  }

  /** @typedef {(why: any, found?: any) => void} Done */
  return new class AshlarStore extends session.Store {
    /** @param {string} id @param {Done} done */
    get(id, done) { tell(get(id), done) }
    /** @param {string} id @param {any} data @param {Done} [done] */
    set(id, data, done) { tell(save(id, data, true), done) }
    /** @param {string} id @param {any} data @param {Done} [done] */
    touch(id, data, done) { tell(save(id, data, false), done) }
    /** @param {string} id @param {Done} [done] */
    destroy(id, done) { tell(table.get(id).then(markEnded), done) }
    /** @param {Done} done gets an object with the sessions by their IDs */
    all(done) { tell(all(), done) }
    /** @param {Done} done */
    length(done) { tell(length(), done) }
    /** @param {Done} [done] */
    clear(done) { tell(clear(), done) }

    /**
     * As in the base class, the request gets a new session even if the old one could not be ended.
     * @param {any} req
     * @param {Done} done
     */
    regenerate(req, done) {
      tell(retire(req.sessionID, req.session), (why, predecessor) => {
        this.generate(req)
        if (predecessor) predecessors.set(req.session, predecessor)
        done(why)
      })
    }

    /**
     * Express makes of what get() gave the session that it hands to set().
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
