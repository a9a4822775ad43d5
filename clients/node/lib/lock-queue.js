// The queue of this client's callers that wait for the same lock.
//
// Only the first of them sends requests, so a release wakes one waiter however many there are. The queue has one connection on which it
// waits for writes to the key, and passes it from each caller to the next.

const { Dedicated } = require('./dedicated.js')
const { cancelled } = require('./failure.js')
const { Crowd } = require('./lock-crowd.js')
const { Waiter } = require('./waiter.js')

const POLL_MS = 250 // the interval between attempts to acquire the lock while no long poll is active
const SLEEP_MOST_MS = 2 ** 30 // Node.js runs a timer at once if its delay is 2 ** 31 ms or more.

/** @typedef {import('./requests.js').Requests} Requests */

class LockQueue {
  /** @type {Set<LockWaiter>} */
  waiters = new Set()
  #stop = new AbortController()
  /** True from the start of a long poll until the first caller in the queue has collected its result. */
  #waiting = false
  /** @type {{ error?: unknown } | undefined} the result of the last long poll */
  #outcome

  /** @param {Requests} requests @param {Buffer} key */
  constructor(requests, key) {
    this.dedicated = new Dedicated(requests, { signal: this.#stop.signal, urgent: true })
    this.waiter = new Waiter(requests, this.dedicated, key)
  }

  /** @returns {LockWaiter | undefined} */
  get first() {
    return this.waiters.values().next().value
  }

  /**
   * Starts a long poll that wakes the first caller in the queue, unless one is in progress. It runs in the background, so that the caller
   * can still retry the lock if a node that hangs delays the start of the poll.
   * @param {number} due
   */
  watch(due) {
    if (this.#waiting) return
    this.#waiting = true
    this.waiter.wait(due).then(() => ({}), error => ({ error })).then(outcome => {
      this.#outcome = outcome
      this.first?.wake()
    })
  }

  /** Returns whether the long poll has ended since the last call, or throws its error. */
  takeNews() {
    const outcome = this.#outcome
    if (!outcome) return false
    this.#outcome = undefined
    this.#waiting = false
    if ('error' in outcome) throw outcome.error
    return true
  }

  close() {
    this.#stop.abort()
    this.dedicated.close()
  }
}

/** One call of lock() that waits in a LockQueue. The call must end with leave(). */
class LockWaiter {
  #caller
  #subject
  #queue
  #signal
  #end
  #deadline
  #crowd = new Crowd()
  wake = () => {}

  /** @param {Requests} requests @param {Buffer} key @param {number} waitMs @param {AbortSignal | undefined} signal */
  constructor(requests, key, waitMs, signal) {
    const { lockQueues } = requests.caller.tables
    this.#caller = requests.caller
    this.#subject = `${requests.name} ${key.toString('latin1')}`
    this.#queue = lockQueues.get(this.#subject) ?? new LockQueue(requests, key)
    lockQueues.set(this.#subject, this.#queue)
    this.#queue.waiters.add(this)
    this.#signal = signal
    this.#end = performance.now() + waitMs
    // Both a timer and the clock can end the wait, because a test may mock only one of them.
    this.#deadline = waitMs > SLEEP_MOST_MS ? undefined : setTimeout(() => {
      this.#end = 0
      this.wake()
    }, waitMs)
  }

  get isOver() {
    return performance.now() >= this.#end
  }

  /** Whether a node will report the next write to the key. */
  get isSubscribed() {
    return this.#queue.waiter.isSubscribed
  }

  /** Whether the caller has just paused instead of making a long poll. No heartbeats are sent in a pause, so a node may hang unnoticed. */
  get hasPaused() {
    return this.#crowd.hasPaused
  }

  /** Waits until this caller is first in the queue or its time is over. Returns whether it had to wait. */
  async awaitTurn() {
    const waits = this.#queue.first !== this
    while (this.#queue.first !== this && !this.isOver) await this.#sleep(Infinity)
    return waits
  }

  /**
   * Waits until the lock may have become free.
   * @param {number} expiry when the holder's lease expires
   * @param {Buffer | undefined} holder the lock's value, if the last attempt has read it
   * @param {boolean} hasRead whether that attempt began with a read
   */
  async awaitChange(expiry, holder, hasRead) {
    // The in-memory store never pauses, because a test's mocked timers may never run.
    const pause = this.#caller.isInMemory ? 0 : this.#crowd.pauseAfter(holder, hasRead)
    if (pause) return this.#sleep(Math.min(pause, expiry - performance.now()))
    if (this.#queue.takeNews()) return
    this.#queue.watch(expiry)
    await this.#sleep(Math.min(expiry - performance.now(), this.isSubscribed ? Infinity : POLL_MS))
    this.#queue.takeNews()
  }

  /** Pauses after an attempt that has failed. */
  backOff() {
    return this.#sleep(this.#queue.dedicated.nextPause())
  }

  /**
   * Sleeps for `ms`, or until wake() is called or the store is closed. The next call reports a closed store.
   * @param {number} ms
   */
  async #sleep(ms) {
    const signal = this.#signal
    const most = Math.max(Math.min(Math.ceil(ms), this.#deadline ? Infinity : this.#end - performance.now(), SLEEP_MOST_MS), 0)
    await this.#caller.within({ timeout: most + POLL_MS, signal }, limit => limit.pause(most, wake => { this.wake = wake }).catch(() => {}))
    if (signal?.aborted) throw cancelled(signal)
  }

  leave() {
    clearTimeout(this.#deadline)
    const queue = this.#queue
    const wasFirst = queue.first === this
    queue.waiters.delete(this)
    if (wasFirst) queue.first?.wake()
    if (queue.waiters.size) return
    this.#caller.tables.lockQueues.delete(this.#subject)
    queue.close()
  }
}

exports.LockQueue = LockQueue
exports.LockWaiter = LockWaiter
