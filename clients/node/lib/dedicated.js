// The connection of one watcher, follower or lock queue. A node answers the requests of a connection in order, so a request that waits
// would delay every call behind it.

const { Unavailable } = require('./errors.js')
const { cancelled } = require('./failure.js')
const { log } = require('./log.js')
const { Node } = require('./node.js')

/** The longest wait that is asked of a node. A node that hangs is noticed after this time plus the timeout, unless the wait is urgent. */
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
   * The addresses that moveOn() has left.
   * @type {Set<string>}
   */
  #left = new Set()
  /**
   * The node that answered the last request. Requests stay with it, because a mark is valid only there.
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
   * @param {CallOptions & { urgent?: boolean }} options `urgent` uses heartbeats to leave a node that hangs at once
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
   * Makes a single attempt. Its deadline is the timeout plus `waitMs`, the time that it asks the node to wait.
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
    if (this.node === node) this.#longest = FIRST_PAUSE_MS // A node may answer the first request, which does not wait, and refuse every wait.
    this.node = node
    this.asked.clear()
  }

  /** @param {Node} node @param {number} afterMs the pause that the node has asked for */
  failed(node, afterMs) {
    this.close()
    this.asked.add(node.address)
    this.#afterMs = afterMs
  }

  /**
   * Switches away from a node that responds but makes no progress. It is not used again until all other nodes have been left too.
   * @param {boolean} local only the nodes of the client's data centre count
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

module.exports = { WAIT_MS, Dedicated }
