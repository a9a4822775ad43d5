// What a store has learned about its tables.

const { Contention } = require('./contention.js')
const { NotAuthorized } = require('./errors.js')

const UNREAD_MS = 60_000 // how long writes skip their initial read after the table has denied a read

class Tables {
  contention = new Contention()
  /**
   * The queues of lock waiters, keyed by table and key.
   * @type {Map<string, import('./lock-queue.js').LockQueue>}
   */
  lockQueues = new Map()
  /** @type {string | undefined} the random half of a lock's value that all holders of this store share */
  lockPrefix
  /**
   * Whether each table that has been read is a last_write_wins table.
   * @type {Map<string, boolean>}
   */
  latestWins = new Map()
  /**
   * The tables that a read or the ring has reported as serial.
   * @type {Set<string>}
   */
  serial = new Set()
  /**
   * For each table that this store has created, the time until which some nodes may not know it yet.
   * @type {Map<string, number>}
   */
  made = new Map()
  /**
   * For each table that has denied a read, the time until which writes skip their initial read.
   * @type {Map<string, number>}
   */
  unread = new Map()

  /**
   * Runs the read that precedes a put or a remove, or returns undefined if the write should overwrite unconditionally. That is so without
   * the read permission, and in a serial table, where overwrites are safe to retry and a context would make the write conditional.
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
   * Returns why a write that may have been applied must not be retried, or undefined if a retry is safe.
   * @param {string} table
   * @param {boolean | undefined} overwrites
   */
  unsafe(table, overwrites) {
    if (this.serial.has(table)) return undefined // A serial table never applies a write twice.
    if (this.latestWins.get(table)) return 'it was not retried, because in a last_write_wins table a retry could overwrite a newer value'
    return overwrites ? 'it was not retried, because without the read permission a retry could overwrite a newer value' : undefined
  }
}

module.exports = { Tables }
