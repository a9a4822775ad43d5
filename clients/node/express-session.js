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

const DAY_MS = 86_400_000
/** How long an end marker outlives the session, for a write that is in progress. */
const MARGIN_MS = 120_000
/** A TTL in whole seconds is too coarse for a shorter lifetime, so such a record holds its exact expiry and each request rewrites it. */
const EXACT_BELOW_MS = 4000
/** express-session recomputes originalMaxAge from the clock at each request, so the number drifts. */
const DRIFT_MS = 50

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
        return await table.save(entry, { ttlMs: life * SPARE })
      } catch (why) {
        entry.value = there
        if (!(why instanceof Rejected && why.code === CODES.INVALID_REQUEST) || form === forms.at(-1)) throw why
      }
    }
  }

  /** @param {any} entry */
  async function markEnded(entry) {
    if (!entry.exists || entry.value.ended) return
    const life = (entry.value.life ?? 0) * SPARE + MARGIN_MS
    entry.value = { life, ended: true }
    await table.save(entry, { ttlMs: life })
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

  async function clear() {
    for await (const entry of sessions()) await markEnded(entry)
  }

  /**
   * An error of the program's own function is the program's, as with any callback.
   * @param {Promise<any>} work
   * @param {((why: any, found?: any) => void) | undefined} done
   */
  const tell = (work, done = () => {}) => void work.then(found => setImmediate(done, null, found), why => setImmediate(done, why))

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
