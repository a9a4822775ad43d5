// A connection outside the pool, for the long polls of one watch, change feed or lock queue. A node answers the requests of a connection in
// order, so a long poll on a shared connection would delay every call behind it.

const { Unavailable } = require('./errors.js')
const { cancelled } = require('./failure.js')
const { log } = require('./log.js')
const { Node } = require('./node.js')

/**
 * The longest time for which a node is asked to hold a long poll. Without heartbeats, a node that hangs is noticed only after this time
 * plus the timeout.
 */
const WAIT_MS = 10_000
const FIRST_PAUSE_MS = 20
const PAUSE_MOST_MS = 500

/** @typedef {{ timeout?: number, signal?: AbortSignal, consistency?: string | number }} CallOptions */

class Dedicated {
  #requests
  /** @type {Node | undefined} */
  #pool
  #longest = FIRST_PAUSE_MS
  #afterMs = 0
  /**
   * The addresses that moveOn() has abandoned because they made no progress.
   * @type {Set<string>}
   */
  #left = new Set()
  /**
   * The addresses that were passed over since the last success, because they may not know the table yet.
   * @type {Set<string>}
   */
  #behind = new Set()
  /**
   * The node that answered the last request. Later requests go there too, because a long poll resumes from a token (its mark) that only the
   * issuing node understands.
   * @type {Node | undefined}
   */
  node
  /**
   * The addresses that have failed since the last success.
   * @type {Set<string>}
   */
  asked = new Set()

  /**
   * @param {import('./requests.js').Requests} requests
   * @param {CallOptions & { urgent?: boolean }} options `urgent` sends heartbeats, to detect a node that hangs at once
   */
  constructor(requests, options) {
    this.#requests = requests
    this.options = options
  }

  /** Whether the next request must choose a node first. That is never the case with the in-memory store. */
  get isAdrift() {
    return !this.node && this.#requests.caller.ring.epoch !== 0n
  }

  /**
   * Sends a request once, without retries. The deadline is the timeout plus `waitMs`, the length of the long poll.
   * @param {import('./caller.js').Request} request
   * @param {number} waitMs
   */
  async call(request, waitMs) {
    const { caller, options } = this.#requests
    const timeout = (this.options.timeout ?? options.timeout ?? caller.options.timeout) + waitMs
    const { good } = await caller.within({ timeout, signal: this.options.signal }, limit => {
      limit.urgent = this.options.urgent ?? false
      limit.endsAtHang = limit.urgent
      return caller.call({ ...request, dedicated: this, waitMs }, limit)
    })
    return good
  }

  /**
   * Returns a private pool of one connection to the node.
   * @param {Node} node
   */
  poolAt(node) {
    if (this.#pool?.address === node.address) return this.#pool
    this.close()
    this.#requests.caller.dedicated.add(this)
    return this.#pool = new Node(node.address, { ...node.options, connections: 1 })
  }

  /** @param {Node} node */
  succeeded(node) {
    // Reset the backoff only at a node's second success in a row. A node may answer the first request, which does not wait, and then refuse
    // every long poll.
    if (this.node === node) this.#longest = FIRST_PAUSE_MS
    this.node = node
    this.asked.clear()
    this.#behind.clear()
  }

  /**
   * Returns whether to pass over a node that may not know the table yet. Each node is passed over only once, so that a dropped table still
   * ends the wait promptly.
   * @param {Node} node
   */
  passesOver(node) {
    if (this.#behind.has(node.address)) return false
    this.#behind.add(node.address)
    return true
  }

  /** @param {Node} node @param {number} afterMs the pause that the node has asked for */
  failed(node, afterMs) {
    this.close()
    this.asked.add(node.address)
    this.#afterMs = afterMs
  }

  /**
   * Switches away from a node that responds but makes no progress. That node is avoided until all other nodes have also failed to make
   * progress.
   * @param {boolean} local whether to consider only the nodes of the client's data centre
   */
  moveOn(local) {
    const { ring } = this.#requests.caller
    const address = this.node?.address
    const count = (local ? ring.local(ring.all) : ring.all).length
    if (address === undefined || count < 2) return
    if (this.#left.has(address) || this.#left.size + 1 >= count) this.#left.clear()
    this.asked = new Set(this.#left.add(address))
    this.close()
  }

  /**
   * Logs an Unavailable error, which the application never sees because the request is retried. Rethrows any other error.
   * @param {unknown} why
   */
  tolerate(why) {
    if (!(why instanceof Unavailable)) throw why
    log(`table ${this.#requests.name}:`, `waiting for changes failed and will be retried: ${why.message}`)
  }

  /** Returns the length of a pause, which is random and grows while there is no success. */
  nextPause() {
    const ms = Math.max(Math.random() * this.#longest, this.#afterMs)
    this.#longest = Math.min(2 * this.#longest, PAUSE_MOST_MS)
    this.#afterMs = 0
    return ms
  }

  /** @param {number} [most] the longest pause in milliseconds */
  async backOff(most = Infinity) {
    await this.pause(Math.min(this.nextPause(), most))
  }

  /**
   * Pauses. The pause ends early if the store is closed, which the next call reports.
   * @param {number} ms
   */
  async pause(ms) {
    const { signal } = this.options
    await this.#requests.caller.within({ timeout: ms + WAIT_MS, signal }, limit => limit.pause(ms).catch(() => {}))
    if (signal?.aborted) throw cancelled(signal)
  }

  close() {
    this.#pool?.close('the connection is no longer needed')
    this.#pool = this.node = undefined
    this.#requests.caller.dedicated.delete(this)
  }
}

exports.WAIT_MS = WAIT_MS
exports.Dedicated = Dedicated
