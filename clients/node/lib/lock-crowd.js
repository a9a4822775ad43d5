// Keeps a lock cheap when the waiters are spread over many stores.
//
// A release wakes every store that watches the key, and all but one wake in vain. So a waiter that sees the lock pass from one store to
// another stops watching, and reads the key after a pause instead. A waiter that has no such competition still wakes at once.

/** The first bytes of a lock's value, which are the same for all holders of one store. */
const STORE_BYTES = 17
/** The longest pause after each lost turn. The last one leaves time to notice a node that hangs within a second. */
const PAUSES_MS = [80, 600]
/** After so many lost turns a waiter watches once, so that newcomers and older libraries, which wake at once, cannot starve it. */
const WATCH_EVERY = 10

class Crowd {
  /** @type {string | undefined} the store that held the lock at the last read */
  #rival
  #losses = 0
  /** The races for the free lock that it has lost since it last read a holder. */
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
    this.#races = rival === undefined ? this.#races + Number(hasRead) : 0 // If turns are short, a crowd may always read between two of them.
    const hasLost = rival === undefined ? this.hasPaused || this.#races > 1 : this.#rival !== undefined && rival !== this.#rival
    this.#rival = rival ?? this.#rival
    this.hasPaused = hasLost && ++this.#losses % WATCH_EVERY !== 0
    if (hasLost && !this.hasPaused) this.#rival = undefined // The first wait ends at once, because the key was written during the pauses.
    return this.hasPaused ? PAUSES_MS[Math.min(this.#losses, PAUSES_MS.length) - 1] * (2 + Math.random()) / 3 : 0
  }
}

module.exports = { Crowd }
