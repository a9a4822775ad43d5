// Decides which data an Express session keeps when its ID is regenerated, as at a login.
//
// The application copies the data itself, from a session that it may have loaded long ago. The session store sees only the result, and so
// has to infer which keys were copied.

/** @typedef {Map<string, string>} Parts the keys of a session as JSON, without the cookie */

/** The JSON values that count as a cleared session key. Many applications log out by assigning one, or by removing the key. */
const EMPTY = new Set([undefined, 'null', 'false', '""', '{}', '[]'])

/** @param {any} data */
function snapshot(data) {
  const { cookie, ...rest } = JSON.parse(JSON.stringify(data))
  return { cookie, parts: new Map(Object.entries(rest).map(([name, value]) => [name, JSON.stringify(value)])) }
}

/** @param {any} data @param {string} key @param {string | undefined} json */
function assign(data, key, json) {
  if (json === undefined) delete data[key]
  else data[key] = JSON.parse(json)
}

/** The old session of a request that has called regenerate(). */
class Predecessor {
  #values
  #loaded
  /** The old session's keys, including the request's own changes. */
  #last
  /** @type {Parts | undefined} the old session's keys as last stored; undefined if another request had ended the session */
  stored
  /** @type {string | undefined} the session's new ID, if another request had already regenerated it */
  next

  /** @param {any} data the request's old session @param {Parts} loaded */
  constructor(data, loaded) {
    this.#values = { ...data }
    this.#loaded = loaded
    this.#last = snapshot(data).parts
  }

  /**
   * Whether the key was copied from the old session. A value that is the same object as in the old session counts as copied even if it has
   * been modified, because Passport modifies its object in place.
   * @param {any} data
   * @param {Parts} parts
   * @param {string} key
   */
  #isCopy(data, parts, key) {
    return parts.has(key) && (parts.get(key) === this.#last.get(key) || data[key] === this.#values[key])
  }

  /**
   * Whether the application has copied the whole session. Otherwise it wants to start afresh, perhaps for another user.
   * @param {any} data @param {Parts} parts
   */
  #isCopiedWhole(data, parts) {
    const keys = [...this.#last.keys()]
    if (!keys.every(key => parts.has(key))) return false
    if (data.cookie && data.cookie === this.#values.cookie) return true
    const replaced = keys.filter(key => !this.#isCopy(data, parts, key))
    return replaced.length < keys.length && replaced.every(key => EMPTY.has(this.#last.get(key)))
  }

  /**
   * Updates the new session `data` with the changes that other requests made to the old session. If another request has already regenerated
   * the old session, copied keys are dropped unless they match that request's new session. Nothing is copied from that session, because its
   * data would leak to anyone who knew the old ID.
   * @param {any} data
   * @param {(id: string) => Promise<Parts>} successorOf
   */
  async passOn(data, successorOf) {
    const { parts } = snapshot(data)
    const [loaded, stored] = [this.#loaded, this.stored]
    const copies = [...loaded.keys()].filter(key => !EMPTY.has(loaded.get(key)) && this.#isCopy(data, parts, key))
    if (!stored) {
      const valid = this.next && copies.length ? await successorOf(this.next) : new Map()
      for (const key of copies) if (valid.get(key) !== parts.get(key)) delete data[key]
      return
    }
    if (this.#isCopiedWhole(data, parts)) {
      for (const key of new Set([...loaded.keys(), ...stored.keys()])) {
        if (stored.get(key) !== loaded.get(key) && parts.get(key) === loaded.get(key)) assign(data, key, stored.get(key))
      }
    }
    for (const key of copies) if (EMPTY.has(stored.get(key))) assign(data, key, stored.get(key))
  }

  /**
   * Returns the keys of the new session that have the same values as under the old ID.
   * @param {any} data
   */
  carriedKeysOf(data) {
    return [...snapshot(data).parts].filter(([key, json]) => json === (this.stored ?? this.#loaded).get(key)).map(([key]) => key)
  }
}

exports.Predecessor = Predecessor
exports.snapshot = snapshot
