// How long a call may take, and what ends it before.

const { events, timers } = require('./system.js')

/** Waited for longer by the client, so that it hears what the node says about a time-out. */
const GRACE_MS = 100

/** The call must end now: its time is over, its signal was aborted, or the store was closed. */
class Over extends Error {}

/**
 * Calls `work` after so long, unless the program was busy with something else for most of it: then it has as long again. The result
 * stops it.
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
  /** The call never serves as the probe of whether a node that has failed is back, because that may take a quarter of its time. */
  urgent = false
  /** The call ends as soon as heartbeats show that its node hangs. None is sent if the node responds promptly. */
  endsAtHang = false
  /** A pause that nothing can end early only yields. The in-memory store needs no back-off, and a test's timers may never run. */
  skipsPauses = false

  /**
   * @param {number} timeout in milliseconds
   * @param {AbortSignal} [signal]
   */
  constructor(timeout, signal) {
    this.timeout = timeout
    this.signal = signal
    this.begin()
    if (signal?.aborted) this.#abort()
    else if (signal) {
      events.setMaxListeners(0, signal) // one signal may end any number of calls, and Node.js warns of more than ten
      signal.addEventListener('abort', this.#abort, { once: true })
    }
  }

  /** Gives the whole time, from now on. */
  begin() {
    clearTimeout(this.timer)
    this.until = performance.now() + this.timeout // not by the clock of the system, which may be set
    // While a call is under way its timer keeps the program running; sockets never do.
    this.timer = setTimeout(() => this.#due(), this.timeout + GRACE_MS)
  }

  /** Node.js runs timers that are due before it reads what has long arrived: after other work of the program that comes first. */
  #due() {
    const late = performance.now() - this.until - GRACE_MS
    this.timer = setTimeout(() => this.end('the call timed out'), late > GRACE_MS / 2 ? GRACE_MS : 0)
  }

  get left() {
    return this.until - performance.now()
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
   * What `begin` hands to its first argument, unless the call must end before. A call waits for one thing at a time.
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

module.exports = { GRACE_MS, Over, Limit, afterIdle, nextTurn }
