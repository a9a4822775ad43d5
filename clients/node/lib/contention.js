// Keeps update() fair when many callers change one key of a serial table.
//
// Updates of one key through the same client queue up, so only one of them competes with other processes. After a conflict, an update backs
// off for a random time whose upper bound, the backoff window, doubles. The pauses shrink as the call gets older, and a client whose update
// has just succeeded pauses before its next update of the key. The calls that have waited longest are therefore the most likely to succeed.

const { CODES, Unavailable } = require('./errors.js')
const { pause } = require('./failure.js')

const [WINDOW_MIN_MS, WINDOW_MAX_MS] = [5, 250]
const [AGEING_MS, SHRINK_MAX] = [250, 5] // a pause is divided by 1 + (age of the call) / AGEING_MS, but by no more than SHRINK_MAX
const STALL_MS = 250 // the time after which the caller at the head of a queue is skipped
const FORGET_MS = 1000 // the time without an update after which a key no longer counts as contended
const REMEMBERED_MAX = 1024 // the maximum number of keys whose backoff window is remembered
const TRY_MIN_MS = 50 // The time that must remain for another attempt. With less, the write would probably time out with an unknown outcome.

/** @typedef {import('./limit.js').Limit} Limit */

/** The queue and the backoff window that this client's updates of a key share, by table and key. */
class Contention {
  /** @type {Map<string, { waiting: Set<Contender>, moved: number }>} */
  queues = new Map()
  /** @type {Map<string, { window: number, ended: number }>} the backoff window of each key's last update, and when that update ended */
  windows = new Map()
}

/** The place in the queue and the backoff state of one call of update(). */
class Contender {
  #shared
  #subject
  #began = performance.now()
  #conflicts = 0
  #window = 0
  #hasTurn = false
  #wake = () => {}
  queued = false

  /** @param {Contention} shared @param {string} table @param {Buffer} key */
  constructor(shared, table, key) {
    this.#shared = shared
    this.#subject = `${table} ${key.toString('latin1')}`
  }

  /** @param {Limit} limit */
  async queueUp(limit) {
    const { queues, windows } = this.#shared
    const queue = queues.get(this.#subject) ?? { waiting: new Set(), moved: performance.now() }
    queues.set(this.#subject, queue)
    this.queued = true
    this.#hasTurn = queue.waiting.add(this).size === 1
    while (!this.#hasTurn) {
      if (limit.left <= TRY_MIN_MS) throw this.#overtaken()
      await pause(limit, Math.max(Math.min(queue.moved + STALL_MS - performance.now(), limit.left - TRY_MIN_MS), 1), wake => { this.#wake = wake })
      // Skip the head of the queue if it has stalled. Its update function may be slow, or may itself update the same key.
      const [first] = queue.waiting
      if (!this.#hasTurn && performance.now() >= queue.moved + STALL_MS) first.#leaveQueue()
    }
    const last = windows.get(this.#subject)
    if (!last || performance.now() >= last.ended + FORGET_MS) return
    this.#window = last.window
    const ms = Math.min(Math.random() * last.window - (performance.now() - Math.min(last.ended, this.#began)), limit.left / 4)
    if (ms > 0) await pause(limit, ms)
  }

  /**
   * Pauses after a conflict, or throws if no time is left for another try.
   * @param {Limit} limit
   */
  async backOff(limit) {
    ++this.#conflicts
    this.#window = Math.min(Math.max(2 * this.#window, WINDOW_MIN_MS), WINDOW_MAX_MS)
    const ms = Math.random() * this.#window / Math.min(1 + (performance.now() - this.#began) / AGEING_MS, SHRINK_MAX)
    if (ms + TRY_MIN_MS > limit.left) throw this.#overtaken()
    await pause(limit, ms)
  }

  #overtaken() {
    return new Unavailable(`the update timed out after ${this.#conflicts} conflicts with other writes to the key, and nothing was written: ` +
      'try again later, or use a longer timeout', CODES.CONFLICT)
  }

  leave() {
    if (!this.queued) return
    const { windows } = this.#shared
    const window = this.#conflicts ? this.#window : this.#window / 2
    if (window >= WINDOW_MIN_MS) {
      if (windows.size >= REMEMBERED_MAX) windows.clear()
      windows.set(this.#subject, { window, ended: performance.now() })
    } else if (this.#window) windows.delete(this.#subject)
    this.#leaveQueue()
  }

  #leaveQueue() {
    const queue = this.#shared.queues.get(this.#subject)
    if (!queue?.waiting.delete(this)) return
    const [next] = queue.waiting
    if (!next) this.#shared.queues.delete(this.#subject)
    else if (!next.#hasTurn) {
      queue.moved = performance.now()
      next.#hasTurn = true
      next.#wake()
    }
  }
}

exports.Contender = Contender
exports.Contention = Contention
