// Removes many keys. The API has no batch remove, so the keys are read in batches and the removes are sent concurrently.

const { Batches, FOUND, failure, summary } = require('./batch.js')
const { entryOf } = require('./entry.js')
const { AshlarError, CODES, NotAuthorized, Rejected } = require('./errors.js')

/** The first keys are removed one at a time, so that a missing permission or an outage fails one request instead of many. */
const ALONE = 8
const CONCURRENT = 32
const BATCH = 1000

/** @typedef {import('./batch.js').Failed} Failed */
/** @typedef {import('./entry.js').Entry} Entry */
/** @typedef {import('./table.js').CallOptions} CallOptions */

/**
 * Calls `work` for each item, at most `width` at a time. After an error it starts no more, and throws once the others have ended.
 * @template T
 * @param {T[]} items
 * @param {number} width
 * @param {(item: T) => Promise<unknown>} work
 */
async function concurrently(items, width, work) {
  /** @type {unknown[]} */
  const errors = []
  let next = 0
  await Promise.all(Array.from({ length: Math.min(width, items.length) }, async () => {
    while (next < items.length && !errors.length) await work(items[next++]).catch(why => errors.push(why))
  }))
  if (errors.length) throw errors[0]
}

/** The progress of one call of removeMany or removeAll. Each of its requests gets the full timeout. */
class Removal {
  #requests
  #options
  #begun = 0
  /** @type {Map<Buffer, Failed>} */
  #failed = new Map()
  /** @type {AshlarError | undefined} the error after which no more requests are sent */
  #stopped
  /** The number of keys that had a value and were removed. */
  count = 0

  /** @param {import('./requests.js').Requests} requests @param {CallOptions | undefined} options */
  constructor(requests, options) {
    this.#requests = requests
    this.#options = options
  }

  /**
   * Removes the versions that the entries were read from, and stops at the first error.
   * @param {Entry[]} entries
   */
  async entries(entries) {
    const alone = Math.max(ALONE - this.#begun, 0)
    this.#begun += entries.length
    await concurrently(entries.slice(0, alone), 1, entry => this.#remove(entry.keyBytes, entry))
    await concurrently(entries.slice(alone), CONCURRENT, entry => this.#remove(entry.keyBytes, entry))
  }

  /**
   * Removes the current values of the keys. After a failure, the error lists every key that may not have been removed.
   * @param {Buffer[]} keys
   */
  async keys(keys) {
    for (const key of keys.slice(0, ALONE)) await this.#attempt(key, undefined, true)
    for (let from = ALONE; from < keys.length; from += BATCH) {
      const part = keys.slice(from, from + BATCH)
      const entries = await this.#read(part)
      await concurrently(part, CONCURRENT, key => this.#attempt(key, entries?.get(key)))
    }
    if (this.#failed.size) throw summary(keys.flatMap(key => this.#failed.get(key) ?? []), keys.length)
    return this.count
  }

  /**
   * Reads the keys in one batch. A key is left out if its read failed, or was degraded and found nothing. It is removed without a
   * context, and any error is reported then.
   * @param {Buffer[]} keys
   */
  async #read(keys) {
    if (this.#stopped) return undefined
    const { caller, kind, name } = this.#requests
    const batches = new Batches(this.#requests, this.#options)
    const read = await caller.tables.before(name, () => batches.read(keys.map(key => ({ key })), true)).catch(why => {
      if (!(why instanceof AshlarError)) throw why
    })
    const unread = new Set(read ? read.failed.map(one => one.item.key) : keys)
    const entries = keys.flatMap((key, at) => !read || unread.has(key) ? [] : [{ key, entry: entryOf(kind, key, read.answers[at], FOUND) }])
    return new Map(entries.filter(({ entry }) => entry.exists || !entry.degraded).map(({ key, entry }) => [key, entry]))
  }

  /** @param {Buffer} key @param {Entry | undefined} entry @param {boolean} [reads] whether the key has yet to be read */
  async #attempt(key, entry, reads) {
    if (this.#stopped) return void this.#failed.set(key, failure({ key }, this.#stopped))
    try {
      if (!entry || entry.exists) await this.#remove(key, entry, reads)
    } catch (why) {
      if (!(why instanceof AshlarError)) throw why
      this.#failed.set(key, failure({ key }, why))
      // Stop here: permissions apply to the whole table, and during an outage the remaining keys would time out too.
      if (why instanceof NotAuthorized) this.#stopped ??= why
      else if (!(why instanceof Rejected)) this.#stopped ??= new AshlarError('not sent', CODES.UNAVAILABLE)
    }
  }

  /** @param {Buffer} key @param {Entry | undefined} entry @param {boolean} [reads] */
  async #remove(key, entry, reads) {
    const [requests, options] = [this.#requests, this.#options]
    const existed = await requests.limited(options, limit =>
      reads ? requests.remove(key, undefined, options, limit, true) : requests.removeRead(key, entry, options, limit))
    if (existed) ++this.count
  }
}

exports.Removal = Removal
