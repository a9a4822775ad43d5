// What the client has learned about each table, such as whether it is serial.

const { Contention } = require('./contention.js')
const { doomsWrite, NotAuthorized } = require('./errors.js')
const { Streaks } = require('./lock-streaks.js')

const UNREAD_MS = 60_000 // how long writes skip the read of the causal context after a read was denied for lack of permission

class Tables {
  contention = new Contention()
  /**
   * The queues of lock waiters, keyed by table and key.
   * @type {Map<string, import('./lock-queue.js').LockQueue>}
   */
  lockQueues = new Map()
  lockStreaks = new Streaks()
  /** @type {string | undefined} the random first half of the value of every lock that this client acquires */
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
   * For each table that this client may not read, the time until which writes skip the read of the causal context.
   * @type {Map<string, number>}
   */
  unread = new Map()

  /**
   * Runs the read of the causal context that a put or a remove needs. Returns undefined if the write should overwrite without a context
   * instead. That is the case if the read fails for a reason that need not fail the write, and in a serial table, where a context would
   * make the write conditional.
   * @template T
   * @param {string} table
   * @param {() => Promise<T>} read
   * @param {boolean} [required] whether the write must fail if the read does
   */
  async before(table, read, required) {
    if (this.serial.has(table) || (!required && (this.unread.get(table) ?? 0) > performance.now())) return undefined
    try {
      const found = await read()
      return this.serial.has(table) ? undefined : found
    } catch (why) {
      if (required || doomsWrite(why)) throw why
      this.noteFailedRead(table, why)
      return undefined
    }
  }

  /**
   * Remembers a read that was denied for lack of permission. After any other failure, the next write reads again.
   * @param {string} table
   * @param {unknown} why
   */
  noteFailedRead(table, why) {
    if (why instanceof NotAuthorized) this.unread.set(table, performance.now() + UNREAD_MS)
  }

  /**
   * Returns why a write that may have been applied must not be retried, or undefined if a retry is safe.
   * @param {string} table
   * @param {boolean | undefined} overwrites
   * @param {boolean} hasOlderNode whether a node runs a release in which a retry can replace a newer value
   */
  unsafe(table, overwrites, hasOlderNode) {
    if (this.serial.has(table)) return undefined // A retry is safe in a serial table, which never applies a write twice.
    // A causal context protects later writes only in a table that is known to keep siblings.
    if (!hasOlderNode || (!overwrites && this.latestWins.get(table) === false)) return undefined
    return 'it was not retried, because a node of an older release could let a retry overwrite a newer value'
  }
}

exports.Tables = Tables
