// Sessions of express-session in a table. It takes what that exports, so nobody else needs the package.
//
// A session is stored with the time of each of its keys, so that requests at the same time lose no change of each other. One that has
// ended leaves a mark, which counts more than whatever a request writes that has begun before it: it never comes back.

const { AshlarError } = require('./lib/errors.js')
const { SPARE } = require('./lib/expiry.js')
const { connect } = require('./lib/store.js')

/** @typedef {[number, any] | [number]} Told when the key was written, in microseconds, and its value; none: it was removed */
/** @typedef {{ life: number, ended?: true, keys?: { [name: string]: Told } }} Kept its time to live in milliseconds, and the session */
/** @typedef {{ parts: Map<string, string>, until: number, life: number }} Loaded what a request has seen, as JSON, when that ends, and the life it was given */

const DAY_MS = 86_400_000
/** For a write that is under way while the session ends. */
const MARGIN_MS = 120_000
/** A call ends long before: nobody writes then what he read before a key was removed. */
const REMOVED_FOR_US = 3_600_000_000

/** @param {Told} a @param {Told} b */
const later = (a, b) => a[0] > b[0] || (a[0] === b[0] && JSON.stringify(a) > JSON.stringify(b))

/**
 * One of those that were written at the same time: of each key the latest.
 * @param {Kept[]} all
 * @returns {Kept}
 */
function joined(all) {
  const life = Math.max(...all.map(one => one?.life ?? 0))
  if (all.some(one => one?.ended)) return { life, ended: true }
  /** @type {Map<string, Told>} */
  const keys = new Map()
  for (const [name, told] of all.flatMap(one => Object.entries(one?.keys ?? {}))) {
    const other = keys.get(name)
    if (!other || later(told, other)) keys.set(name, told)
  }
  return { life, keys: Object.fromEntries(keys) }
}

/** @param {any} session @returns {Map<string, string>} as JSON has them, without the cookie, which differs at each request */
const partsOf = session => new Map(Object.entries(JSON.parse(JSON.stringify(session))).filter(([name]) => name !== 'cookie')
  .map(([name, value]) => [name, JSON.stringify(value)]))

/** @param {any} why */
function unlessOurs(why) {
  if (!(why instanceof AshlarError)) throw why
}

/** @param {Map<string, string>} a @param {Map<string, string>} b */
const same = (a, b) => a.size === b.size && [...a].every(([name, value]) => b.get(name) === value)

/**
 * @param {any} session what express-session exports
 * @param {{ store?: any, table?: string, ttlMs?: number }} [options]
 */
function sessionStore(session, options = {}) {
  const { store = connect(), table: name = 'sessions', ttlMs = DAY_MS } = options
  const table = store.table(name, { values: 'json', merge: joined })
  /** @type {WeakMap<object, Loaded>} */
  const loaded = new WeakMap()

  /** @param {any} data */
  const lifeOf = data => Math.max(data?.cookie?.originalMaxAge ?? ttlMs, 1000)

  /** @param {string} id @param {number} [touchMs] */
  async function read(id, touchMs) {
    const entry = await table.get(id, { touchMs })
    if (entry.siblings.length > 1 && entry.value.ended) {
      // The mark lives as long as what was written beside it. If this fails, the next one who reads it does it.
      await table.save(entry).catch(unlessOurs)
    }
    return entry
  }

  /**
   * After a write: what came between may need it. The write itself stands.
   * @param {string} id
   */
  const look = id => read(id).catch(unlessOurs)

  /** @param {string} id */
  async function get(id) {
    const { value, expires } = await read(id)
    if (!value?.keys) return null
    const data = Object.fromEntries(Object.entries(value.keys).filter(([, told]) => told.length > 1).map(([key, told]) => [key, told[1]]))
    if (data.cookie?.originalMaxAge) data.cookie.expires = expires?.toISOString() // requests since then have moved it
    loaded.set(data, { parts: partsOf(data), until: expires?.getTime() ?? Infinity, life: value.life })
    return data
  }

  /** @param {string} id @param {any} data */
  async function set(id, data) {
    const was = loaded.get(data)
    const now = partsOf(data)
    const life = lifeOf(data)
    if (was && same(now, was.parts) && (was.until - Date.now() >= life || was.life === life)) return touch(id, data)
    const entry = await read(id)
    const there = entry.value
    if (was ? !there?.keys : there?.ended) return // somebody has logged out meanwhile
    const before = new Map(Object.entries(/** @type {{ [name: string]: Told }} */ (there?.keys ?? {})))
    // Later than all that was read, whatever the clocks of other machines say.
    const stamp = Math.max(Date.now() * 1000, ...[...before.values()].map(told => told[0] + 1))
    const keys = new Map([...before].filter(([, told]) => told.length > 1 || stamp - told[0] < REMOVED_FOR_US))
    for (const key of (was?.parts ?? before).keys()) {
      if (!now.has(key) && (keys.get(key)?.length ?? 0) > 1) keys.set(key, [stamp])
    }
    for (const [key, value] of now) if (was?.parts.get(key) !== value) keys.set(key, [stamp, JSON.parse(value)])
    if (data.cookie) keys.set('cookie', [stamp, data.cookie])
    await write(id, entry, { life, keys: Object.fromEntries(keys) })
    loaded.set(data, { parts: now, until: Date.now() + life * SPARE, life })
  }

  /** @param {string} id @param {any} entry @param {Kept} value */
  async function write(id, entry, value) {
    const longer = entry.exists && value.life > entry.value.life
    entry.value = value
    await table.save(entry, { ttlMs: value.life * SPARE })
    if (longer) await look(id) // a mark that was made meanwhile would not live as long
  }

  /** @param {string} id @param {any} data */
  async function touch(id, data) {
    const life = lifeOf(data)
    const was = loaded.get(data)
    if ((was?.until ?? 0) - Date.now() >= life) return
    if (was && was.life >= life) return void await read(id, life) // a longer one must stand in the record: a mark goes by that
    const entry = await read(id)
    if (entry.value?.keys && (entry.expires?.getTime() ?? Infinity) - Date.now() < life) await write(id, entry, { ...entry.value, life })
  }

  /** @param {string} id */
  async function destroy(id) {
    const entry = await table.get(id)
    if (!entry.exists || entry.value?.ended) return
    const life = (entry.value?.life ?? 0) * SPARE + MARGIN_MS
    entry.value = { life, ended: true }
    await table.save(entry, { ttlMs: life })
    await look(id)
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
    set(id, data, done) { tell(set(id, data), done) }
    /** @param {string} id @param {any} data @param {Done} [done] */
    touch(id, data, done) { tell(touch(id, data), done) }
    /** @param {string} id @param {Done} [done] */
    destroy(id, done) { tell(destroy(id), done) }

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
