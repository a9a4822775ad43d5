// What a store has learned about its tables.

const { Contention } = require('./contention.js')
const { NotAuthorized } = require('./errors.js')

const UNREAD_MS = 60_000 // until a write tries again to read a table that it may not

class Tables {
  contention = new Contention()
  /**
   * By table and key.
   * @type {Map<string, import('./lock-queue.js').LockQueue>}
   */
  lockQueues = new Map()
  /** @type {string | undefined} the random half of a lock's value that all holders of this store share */
  lockPrefix
  /**
   * Of each table, as its gets tell: whether the latest write wins.
   * @type {Map<string, boolean>}
   */
  latestWins = new Map()
  /**
   * As their gets and the ring tell.
   * @type {Set<string>}
   */
  serial = new Set()
  /**
   * Those that this program has made, and until when a node may not have heard of them.
   * @type {Map<string, number>}
   */
  made = new Map()
  /**
   * Those that this program may not read, and until when its writes do not try.
   * @type {Map<string, number>}
   */
  unread = new Map()

  /**
   * What the read before a put or a remove gives; undefined: the node shall replace whatever is there. That is for a program that may
   * not read, and for serial tables, where it is safe to repeat and a context would be a condition.
   * @template T
   * @param {string} table
   * @param {() => Promise<T>} read
   */
  async before(table, read) {
    if (this.serial.has(table) || (this.unread.get(table) ?? 0) > performance.now()) return undefined
    try {
      const found = await read()
      return this.serial.has(table) ? undefined : found
    } catch (why) {
      if (!(why instanceof NotAuthorized)) throw why
      this.unread.set(table, performance.now() + UNREAD_MS)
      return undefined
    }
  }

  /**
   * Why a write that may have been made is not sent again; undefined: it is.
   * @param {string} table
   * @param {boolean | undefined} overwrites
   */
  unsafe(table, overwrites) {
    if (this.serial.has(table)) return undefined // nothing is written twice there
    if (this.latestWins.get(table)) return 'it was not retried, because in a last_write_wins table a retry could overwrite a newer value'
    return overwrites ? 'it was not retried, because without the read permission a retry could overwrite a newer value' : undefined
  }
}

module.exports = { Tables }
