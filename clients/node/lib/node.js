// One node as a client sees it: its connections, and how long it is left alone after a failure.

const { Connection, Lost } = require('./connection.js')
const { afterIdle } = require('./limit.js')

const CALLS_MAX = 128 // a node reads no further while it has so many of a connection (limits.pipeline_depth)
const LEAST_TRY_MS = 250
const REST_MS = 1000
const REST_MOST_MS = 30_000
// After the silence of an address that has never answered: behind published ports none does.
const FAR_MS = 30_000
const FAR_MOST_MS = 600_000
const OPENING_MS = 2000 // however little time each call has

/** @typedef {import('./limit.js').Limit} Limit */
/** @typedef {import('./wire.js').Answer} Answer */

class Node {
  /** Its last hello had an API version without touches. */
  withoutTouch = false
  /** The shortest time in which a connection to it was opened, which tells how far away it is. */
  handshakeMs = Infinity
  /** @type {import('./heartbeat.js').Heartbeat | undefined} */
  heartbeat
  /** @type {Connection[]} */
  #open = []
  /**
   * Calls that wait for a place, in the order in which their times end: one that has read already writes before others begin.
   * @type {{ limit: Limit, go: () => void }[]}
   */
  #queue = []
  #restUntil = 0
  #restMs = 0
  #tried = false
  #known = false
  #openedAt = -Infinity
  /**
   * It has answered nothing since a call was given up then.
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
   * Whether to ask others first. After each pause one call tries it, while others go on without it.
   * @param {number} now
   */
  resting(now) {
    if (this.#restMs === 0 || (!this.#known && this.known)) return false
    if (now < this.#restUntil) return true
    this.#restUntil = now + this.options.patience + LEAST_TRY_MS
    this.#tried = true
    return false
  }

  /** Whether it has failed, and not answered since. */
  get failing() {
    return this.#restMs !== 0
  }

  /** Whether it has ever answered. */
  get known() {
    if (!this.#known && this.#open.some(one => one.hello !== undefined)) this.greeted()
    return this.#known
  }

  /** The node has answered `hello`, possibly on a connection outside this pool. */
  greeted() {
    if (!this.#known) this.#restMs = 0
    this.#known = true
  }

  /**
   * A try there came to nothing. True if it was well before.
   * @param {boolean} silent nothing at all was heard
   */
  failed(silent) {
    const first = this.#restMs === 0
    const now = performance.now()
    if (!first && !this.#tried && now < this.#restUntil) return false // calls that fail together are one failure
    this.#tried = false
    const [least, most] = silent && !this.known ? [FAR_MS, FAR_MOST_MS] : [REST_MS, REST_MOST_MS]
    this.#restMs = Math.min(Math.max(2 * this.#restMs, least), most)
    this.#restUntil = now + this.#restMs
    for (const one of this.#open) if (one.load === 0) one.close('another connection to the node broke')
    for (const waiting of this.#queue.splice(0)) waiting.go() // they shall look for another node
    return first
  }

  /** True if it had failed before. */
  answered() {
    const back = this.#restMs !== 0
    this.#restMs = 0
    this.#silent = undefined
    return back
  }

  /** A call was given up before the node was late. True if it hangs: where all calls end so soon, nobody else finds out. */
  unanswered() {
    const now = performance.now()
    this.#silent ??= now
    return now - this.#silent >= LEAST_TRY_MS
  }

  /** The connection with the fewest calls, if one is ready and has room. Send at once: its load counts what was sent. */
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
    // A node that takes no more connections must not be asked for one by each call.
    const now = performance.now()
    if (this.#open.length < this.options.connections && (!least || now > this.#openedAt + REST_MS)) {
      this.#openedAt = now
      const patience = Math.max(this.options.patience, OPENING_MS)
      this.#open.push(new Connection(this.address, { ...this.options, patience, changed: () => this.#vacant() }))
    }
    return least && least.load < CALLS_MAX ? least : undefined
  }

  /**
   * Waits until pick() may find one. The answer is that of `hello`, for who must know why the node refuses it.
   * @param {Limit} limit
   * @param {number} ms for a connection that is being opened. It goes on for the next call
   * @returns {Promise<Answer | undefined>}
   */
  async room(limit, ms) {
    const opening = this.#open.find(one => !one.hello && one.closed === undefined)
    if (!opening) return limit.wait(go => this.#enqueue({ limit, go: () => go(undefined) }))
    let stop = () => {}
    try {
      const answer = await limit.wait((/** @type {(answer: Answer) => void} */ resolve, reject) => {
        opening.ready.then(resolve, reject)
        stop = afterIdle(ms, () => reject(new Lost('timed out while connecting', false)))
      })
      if (!answer.good) opening.close('the node rejected the connection')
      return answer
    } catch (why) {
      throw why instanceof Lost ? new Lost(why.message, false) : why
    } finally {
      stop()
    }
  }

  /** @param {{ limit: Limit, go: () => void }} call */
  #enqueue(call) {
    let at = this.#queue.length
    if (at && this.#queue[at - 1].limit.until > call.limit.until) {
      at = this.#queue.findIndex(one => one.limit.until > call.limit.until)
    }
    this.#queue.splice(at, 0, call)
  }

  /** Whether a connection is being opened. */
  get opening() {
    return this.#open.some(one => !one.hello && one.closed === undefined)
  }

  /** Why a call has still connecting. */
  get busy() {
    // Also where one has come just as the call's time was over.
    if (this.#open.some(one => !one.hello || one.load < CALLS_MAX)) return 'still connecting'
    return `all ${this.options.connections} connections are busy with ${CALLS_MAX} calls each`
  }

  /** Calls that have just been answered go on first, with their next request. */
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

module.exports = { LEAST_TRY_MS, Node }
