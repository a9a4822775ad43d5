// Keeps the ring up to date. If many calls notice a new epoch at once, only one of them fetches the ring.

const api = require('./api.js')
const { Limit } = require('./limit.js')
const { log } = require('./log.js')
const { Writer } = require('./wire.js')

const LATER_MS = 1000 // The delay before an incomplete ring is fetched again. It doubles each time.
const LATER_MOST_MS = 60_000

/** @typedef {import('./wire.js').Answer} Answer */
/** @typedef {import('./connection.js').Connection} Connection */

class Learner {
  /** The newest epoch for which the ring was fetched, and the time at which to fetch it again regardless of the epoch. */
  #asked = 0n
  #askAgain = Infinity
  #laterMs = LATER_MS
  /** @type {Promise<void> | undefined} */
  #learning

  /**
   * @param {import('./ring.js').Ring} ring
   * @param {Set<string>} serial the names of the serial tables, which both the ring and reads report
   * @param {number} patience the timeout for fetching the ring, in milliseconds
   */
  constructor(ring, serial, patience) {
    this.ring = ring
    this.serial = serial
    this.patience = patience
  }

  /** Makes the next call fetch the ring, whatever its epoch. */
  doubt() {
    this.#askAgain = 0
  }

  /**
   * Whether a call must wait for renew() to fetch the ring. While a fetch is in progress, other calls continue with the old ring, and wait
   * only if there is no ring yet.
   * @param {bigint} epoch the epoch that a node has reported
   */
  outdated(epoch) {
    if (this.#learning) return this.ring.epoch === 0n
    return epoch > this.#asked || performance.now() >= this.#askAgain
  }

  /**
   * @param {Connection} connection
   * @param {bigint} epoch
   * @param {Limit} limit
   */
  async renew(connection, epoch, limit) {
    if (!this.#learning) {
      if (epoch > this.#asked) this.#asked = epoch
      this.#askAgain = Infinity
      this.#learning = this.#learn(connection).finally(() => { this.#learning = undefined })
    }
    const learning = this.#learning
    await limit.wait(resolve => { learning.then(resolve) })
  }

  /** @param {Connection} connection */
  async #learn(connection) {
    const limit = new Limit(this.patience)
    try {
      const { good } = await limit.wait((/** @type {(answer: Answer) => void} */ resolve, reject) => {
        const writer = new Writer(64)
        writer.begin('ring', connection.next())
        if (this.ring.whole) {
          writer.i64(api.RingRequest.epoch, this.ring.epoch)
          writer.i64(api.RingRequest.addresses, this.ring.addresses)
        }
        connection.send(writer, limit.timeout, resolve, reject)
      })
      if (!good || good[api.RingResponse.epoch] < this.ring.epoch) return
      const before = this.ring.epoch
      for (const table of this.ring.serial) this.serial.delete(table)
      this.ring.learn(good, String(connection.hello?.[api.HelloResponse.node]))
      for (const table of this.ring.serial) this.serial.add(table)
      if (this.ring.whole) this.#laterMs = LATER_MS
      else { // The node does not know all addresses yet, so fetch the ring again later.
        this.#askAgain = performance.now() + this.#laterMs
        this.#laterMs = Math.min(2 * this.#laterMs, LATER_MOST_MS)
      }
      if (this.ring.epoch !== before) log('', `the ring has epoch ${this.ring.epoch} and ${this.ring.all.length} addresses`)
    } catch {
      this.#askAgain = performance.now() + 1000 // Until the next fetch, routing by the stale ring costs at most one extra hop.
    } finally {
      limit.done()
    }
  }
}

exports.Learner = Learner
