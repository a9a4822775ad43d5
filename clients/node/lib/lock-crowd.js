// Keeps a lock cheap when the waiters are spread over many stores.
//
// A release wakes every store that watches the key, and all but one wake in vain. So a waiter that sees the lock pass from one store to
// another stops watching, and reads the key after a pause instead. A waiter that has no such competition still wakes at once.

/** The length of the prefix of a lock's value that identifies the holder's store. */
const STORE_BYTES = 17
/**
 * The longest pause after the first lost race for the lock, and after later ones. Both leave time to notice a node that hangs within a
 * second.
 */
const PAUSES_MS = [80, 600]
/** After every so many lost races a waiter watches once, so that newcomers and older libraries, which wake at once, cannot starve it. */
const WATCH_EVERY = 10

class Crowd {
  /** @type {string | undefined} the store that held the lock at the last read */
  #rival
  #losses = 0
  /** The races for the free lock that this waiter has lost since it last saw a holder. */
  #races = 0
  /** Whether the waiter paused before its present attempt. */
  hasPaused = false

  /**
   * Returns how many milliseconds to pause after an attempt that found the lock taken, or 0 to watch the key.
   * @param {Buffer | undefined} holder the value that the attempt has read; undefined if its write was refused
   * @param {boolean} hasRead whether the attempt began with a read
   */
  pauseAfter(holder, hasRead) {
    const rival = holder?.toString('latin1', 0, STORE_BYTES)
    // If the lock is held only briefly, a waiter may always find it free and never see a holder.
    this.#races = rival === undefined ? this.#races + Number(hasRead) : 0
    const hasLost = rival === undefined ? this.hasPaused || this.#races > 1 : this.#rival !== undefined && rival !== this.#rival
    this.#rival = rival ?? this.#rival
    this.hasPaused = hasLost && ++this.#losses % WATCH_EVERY !== 0
    // The next watch ends at once, because the key was written during the pauses, and that must not count as another loss.
    if (hasLost && !this.hasPaused) this.#rival = undefined
    return this.hasPaused ? PAUSES_MS[Math.min(this.#losses, PAUSES_MS.length) - 1] * (2 + Math.random()) / 3 : 0
  }
}

module.exports = { Crowd }
