// The deadline of a call, and the other events that can end the call early.

const { CODES } = require('./errors.js')
const { events, timers } = require('./system.js')

/** The client waits this much longer than the node, so that the node's own timeout error still arrives. */
const GRACE_MS = 100

/** The call must end now: its time is over, its signal was aborted, or the store was closed. */
class Over extends Error {}

/**
 * Calls `work` after `ms`. If the timer fires late because the event loop was blocked, it waits for `ms` once more, so that pending
 * responses can be read. Returns a function that cancels the timer.
 * @param {number} ms
 * @param {() => void} work
 */
function afterIdle(ms, work) {
  const due = performance.now() + ms
  let timer = setTimeout(() => {
    timer = setTimeout(work, performance.now() - due > GRACE_MS / 2 ? ms : 0)
  }, ms)
  return () => clearTimeout(timer)
}

/** Returns in the next turn of the event loop. Unlike setImmediate, this works while a test mocks the timers. */
const nextTurn = () => timers.scheduler.yield()

class Limit {
  /** @type {((over: Over) => void) | undefined} */
  #interrupt
  /** @type {Over | undefined} */
  #over
  #abort = () => this.end('cancelled')
  /** @type {(() => void) | undefined} */
  #stopListening
  /** @type {NodeJS.Timeout | undefined} */
  timer
  until = 0
  /** Whether the call avoids all failed nodes. Other calls occasionally probe a failed node, which can cost a quarter of their timeout. */
  urgent = false
  /** If set, the call ends as soon as heartbeats show that its node hangs. No heartbeat is sent if the node responds promptly. */
  endsAtHang = false
  /**
   * If set, pause() skips its timer and only yields to the event loop, unless it is given `withWake`. The in-memory store sets this,
   * because it needs no backoff and a test's mocked timers may never fire.
   */
  skipsPauses = false

  /**
   * @param {number} timeout in milliseconds
   * @param {AbortSignal} [signal]
   * @param {number} [preliminaryMs] makes this the limit of a preliminary read, which precedes a write that can do without it. Such a read
   *   gets only this much of the timeout, and is not retried once a node has reported it as unavailable or timed out.
   */
  constructor(timeout, signal, preliminaryMs) {
    this.timeout = timeout
    this.preliminaryMs = preliminaryMs
    this.signal = signal
    this.begin()
    if (signal?.aborted) this.#abort()
    else if (signal) {
      events.setMaxListeners(0, signal) // One signal may abort any number of calls, and Node.js warns about more than ten listeners.
      signal.addEventListener('abort', this.#abort, { once: true })
    }
  }

  /** Starts or restarts the timeout. */
  begin() {
    clearTimeout(this.timer)
    const ms = this.preliminaryMs ?? this.timeout
    this.until = performance.now() + ms // The monotonic clock is used, because the system clock may be changed.
    // This timer keeps the program running while a call is in progress; the sockets never do.
    this.timer = setTimeout(() => this.#due(), ms + GRACE_MS)
  }

  /** Ends the call, but first lets responses that have already arrived be read, since Node.js runs due timers before it reads sockets. */
  #due() {
    const late = performance.now() - this.until - GRACE_MS
    this.timer = setTimeout(() => this.end('the call timed out'), late > GRACE_MS / 2 ? GRACE_MS : 0)
  }

  /** The deadline of the whole call, which orders the calls that wait for a connection. A preliminary read ends halfway there. */
  get rank() {
    return this.until + (this.preliminaryMs ?? 0)
  }

  get left() {
    return this.until - performance.now()
  }

  /**
   * Whether a node's error ends the request, although it is transient.
   * @param {number} code
   */
  givesUpAt(code) {
    return this.preliminaryMs !== undefined && (code === CODES.UNAVAILABLE || code === CODES.TIMED_OUT)
  }

  get over() {
    return this.#over
  }

  /** @param {string} why */
  end(why) {
    this.#over ??= new Over(why)
    this.#interrupt?.(this.#over)
  }

  /** @param {(() => void) | undefined} stop ends the heartbeats of the present attempt */
  listen(stop) {
    this.#stopListening?.()
    this.#stopListening = stop
  }

  done() {
    this.#stopListening?.()
    clearTimeout(this.timer)
    this.signal?.removeEventListener('abort', this.#abort)
  }

  /**
   * Like `new Promise(begin)`, but rejects with Over if the call ends first. A call can wait for only one thing at a time.
   * @template T
   * @param {(resolve: (value: T) => void, reject: (why: Error) => void) => void} begin
   * @returns {Promise<T>}
   */
  wait(begin) {
    return new Promise((resolve, reject) => {
      this.#interrupt = reject
      if (this.#over) reject(this.#over)
      else begin(resolve, reject)
    })
  }

  /** @param {number} ms @param {(wake: () => void) => void} [withWake] gets a function that ends the pause early */
  async pause(ms, withWake) {
    /** @type {NodeJS.Timeout | undefined} */
    let timer
    try {
      await this.wait(resolve => {
        if (this.skipsPauses && !withWake) nextTurn().then(resolve)
        else timer = setTimeout(resolve, ms, undefined)
        withWake?.(() => resolve(undefined))
      })
    } finally {
      clearTimeout(timer)
    }
  }
}

exports.GRACE_MS = GRACE_MS
exports.Over = Over
exports.Limit = Limit
exports.afterIdle = afterIdle
exports.nextTurn = nextTurn
