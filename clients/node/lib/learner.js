// Keeps the ring up to date: one call asks for it, however many see that there is a newer one.

const api = require('./api.js')
const { Limit } = require('./limit.js')
const { log } = require('./log.js')
const { Writer } = require('./wire.js')

const LATER_MS = 1000 // until a ring that is not whole is asked for again; then twice as long
const LATER_MOST_MS = 60_000

/** @typedef {import('./wire.js').Answer} Answer */
/** @typedef {import('./connection.js').Connection} Connection */

class Learner {
  /** The newest epoch for which the ring was asked, and when to ask for it all the same. */
  #asked = 0n
  #askAgain = Infinity
  #laterMs = LATER_MS
  /** @type {Promise<void> | undefined} */
  #learning

  /**
   * @param {import('./ring.js').Ring} ring
   * @param {Set<string>} serial tables: gets add to them, too
   * @param {number} patience milliseconds for an answer
   */
  constructor(ring, serial, patience) {
    this.ring = ring
    this.serial = serial
    this.patience = patience
  }

  /** The next call asks, whatever the epoch. */
  doubt() {
    this.#askAgain = 0
  }

  /**
   * Whether to ask for the ring before going on: all wait for the first one, and only one call for each later one.
   * @param {bigint} epoch that a node has named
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
      else { // the node has not heard of all others yet
        this.#askAgain = performance.now() + this.#laterMs
        this.#laterMs = Math.min(2 * this.#laterMs, LATER_MOST_MS)
      }
      if (this.ring.epoch !== before) log('', `the ring has epoch ${this.ring.epoch} and ${this.ring.all.length} addresses`)
    } catch {
      this.#askAgain = performance.now() + 1000 // until then the old ring costs a hop
    } finally {
      limit.done()
    }
  }
}

module.exports = { Learner }
