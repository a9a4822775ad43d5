// The client's view of one node: its connections, and how long it is avoided after a failure.

const api = require('./api.js')
const { Connection, Lost } = require('./connection.js')
const { afterIdle } = require('./limit.js')

const CALLS_MAX = 128 // A node stops reading from a connection that has this many requests in progress (limits.pipeline_depth).
const LEAST_TRY_MS = 250
const REST_MS = 1000
const REST_MOST_MS = 30_000
// The shortest and longest backoff after a timeout at an address that has never responded. Such an address may never be reachable, as when
// the nodes run in containers and advertise their internal addresses.
const FAR_MS = 30_000
const FAR_MOST_MS = 600_000
const OPENING_MS = 2000 // the time allowed for opening a connection, however short the timeouts of the calls are

/** @typedef {import('./limit.js').Limit} Limit */
/** @typedef {import('./wire.js').Answer} Answer */

class Node {
  /** The API version that the node reported in its last `hello`, or Infinity if it has not responded yet. */
  apiVersion = Infinity
  /** The limits.entry_bytes that the node reported in its last `hello`. */
  entryLimit = Infinity
  /** The shortest time that it has taken to open a connection to the node, which indicates its distance. */
  handshakeMs = Infinity
  /** @type {import('./heartbeat.js').Heartbeat | undefined} */
  heartbeat
  /** @type {Connection[]} */
  #open = []
  /**
   * The calls that wait for room on a connection. They are ordered by deadline, so a put that has finished its read goes before newer
   * calls.
   * @type {{ limit: Limit, go: () => void }[]}
   */
  #queue = []
  #restUntil = 0
  #restMs = 0
  #tried = false
  #known = false
  #openedAt = -Infinity
  /**
   * When a call first timed out at this node. Any response resets it.
   * @type {number | undefined}
   */
  #silent

  /**
   * @param {string} address
   * @param {{ connections: number, client: string, patience: number, name?: string, tls?: () => import('node:tls').ConnectionOptions }} options
   */
  constructor(address, options) {
    this.address = address
    this.options = options
  }

  /**
   * Whether other nodes should be tried first. That is the case during the backoff after a failure. When the backoff ends, one call probes
   * this node while the others still avoid it.
   * @param {number} now
   */
  resting(now) {
    if (this.#restMs === 0 || (!this.#known && this.known)) return false
    if (now < this.#restUntil) return true
    this.#restUntil = now + this.options.patience + LEAST_TRY_MS
    this.#tried = true
    return false
  }

  /** Whether the node has failed and not responded since. */
  get failing() {
    return this.#restMs !== 0
  }

  /** Whether the node has ever responded. */
  get known() {
    if (!this.#known && this.#open.some(one => one.hello !== undefined)) this.greeted()
    return this.#known
  }

  /** Records that the node has answered `hello`, possibly on a connection outside this pool. */
  greeted() {
    if (!this.#known) this.#restMs = 0
    this.#known = true
  }

  /**
   * Records a failed attempt. Returns true if the node was healthy until now.
   * @param {boolean} silent whether the attempt timed out without any response
   */
  failed(silent) {
    const first = this.#restMs === 0
    const now = performance.now()
    if (!first && !this.#tried && now < this.#restUntil) return false // Calls that were in flight together count as one failure.
    this.#tried = false
    const [least, most] = silent && !this.known ? [FAR_MS, FAR_MOST_MS] : [REST_MS, REST_MOST_MS]
    this.#restMs = Math.min(Math.max(2 * this.#restMs, least), most)
    this.#restUntil = now + this.#restMs
    for (const one of this.#open) if (one.load === 0) one.close('another connection to the node broke')
    for (const waiting of this.#queue.splice(0)) waiting.go() // Wake the waiting calls, so that they can try another node.
    return first
  }

  /** Records a response. Returns true if the node had been failing. */
  answered() {
    const back = this.#restMs !== 0
    this.#restMs = 0
    this.#silent = undefined
    return back
  }

  /**
   * Records a call whose timeout was too short to show that the node hangs. Returns true if the node has now been silent through such calls
   * for long enough to count as hung. Otherwise an application with only short timeouts would never detect a hang.
   */
  unanswered() {
    const now = performance.now()
    this.#silent ??= now
    return now - this.#silent >= LEAST_TRY_MS
  }

  /**
   * Returns the least busy connection that is ready and has room, if any. The caller must send at once, because only sent requests count as
   * load.
   */
  pick() {
    let closed = false
    /** @type {Connection | undefined} */
    let least
    for (const one of this.#open) {
      if (one.stale) one.close('it was idle')
      if (one.closed !== undefined) closed = true
      else if (one.hello && (!least || one.load < least.load)) least = one
    }
    if (closed) this.#open = this.#open.filter(one => one.closed === undefined)
    if (!least?.load && least) return least
    // Open at most one extra connection a second, because a node that is at its connection limit would refuse one for every call.
    const now = performance.now()
    if (this.#open.length < this.options.connections && (!least || now > this.#openedAt + REST_MS)) {
      this.#openedAt = now
      const patience = Math.max(this.options.patience, OPENING_MS)
      this.#open.push(new Connection(this.address, { ...this.options, patience, changed: () => this.#vacant() }))
    }
    return least && least.load < CALLS_MAX ? least : undefined
  }

  /**
   * Waits until pick() may succeed. If that meant waiting for a new connection, it returns the response to `hello`, which may be a refusal.
   * @param {Limit} limit
   * @param {number} ms how long to wait for a connection that is being opened; the opening continues afterwards for later calls
   * @param {Promise<Answer>} [rival] ends the wait for a connection that is being opened
   * @returns {Promise<Answer | undefined>}
   */
  async room(limit, ms, rival) {
    const opening = this.#open.find(one => !one.hello && one.closed === undefined)
    if (!opening) return limit.wait(go => this.#enqueue({ limit, go: () => go(undefined) }))
    let stop = () => {}
    try {
      return await limit.wait((/** @type {(answer: Answer) => void} */ resolve, reject) => {
        opening.ready.then(resolve, reject)
        rival?.then(resolve)
        stop = afterIdle(ms, () => reject(new Lost('timed out while connecting', false)))
      })
    } catch (why) {
      throw why instanceof Lost ? new Lost(why.message, false) : why
    } finally {
      stop()
    }
  }

  /**
   * Opens a connection in the background, and calls `greeted` if the node accepts it.
   * @param {(answer: Answer) => void} greeted
   */
  greet(greeted) {
    if (!this.opening) this.pick()
    this.#open.find(one => !one.hello && one.closed === undefined)?.ready
      .then(answer => answer.good?.[api.HelloResponse.epoch] && greeted(answer), () => {})
  }

  /** @param {{ limit: Limit, go: () => void }} call */
  #enqueue(call) {
    let at = this.#queue.length
    if (at && this.#queue[at - 1].limit.rank > call.limit.rank) {
      at = this.#queue.findIndex(one => one.limit.rank > call.limit.rank)
    }
    this.#queue.splice(at, 0, call)
  }

  /** Whether a connection is being opened. */
  get opening() {
    return this.#open.some(one => !one.hello && one.closed === undefined)
  }

  /** Explains why a call is still waiting for a connection. */
  get busy() {
    // A connection may have become ready just as the call timed out. That also counts as "still connecting".
    if (this.#open.some(one => !one.hello || one.load < CALLS_MAX)) return 'still connecting'
    return `all ${this.options.connections} connections are busy with ${CALLS_MAX} calls each`
  }

  /**
   * Wakes the calls that wait for room on a connection. This is deferred, so that calls that have just received a response can send their
   * next request first.
   */
  #vacant() {
    if (this.#queue.length) setImmediate(() => this.#wake())
  }

  #wake() {
    let room = this.#open.length < this.options.connections ? CALLS_MAX : 0
    for (const one of this.#open) room += CALLS_MAX - (one.closed === undefined ? one.load : 0)
    while (room > 0 && this.#queue.length) {
      const next = this.#queue.shift()
      if (!next || next.limit.over) continue
      next.go()
      --room
    }
  }

  /** @param {string} why */
  close(why) {
    for (const one of this.#open) one.close(why)
  }
}

exports.LEAST_TRY_MS = LEAST_TRY_MS
exports.Node = Node
