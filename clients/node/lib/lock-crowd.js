// Keeps the number of requests low when many clients wait for the same lock.
//
// A release wakes every client that watches the key, but only one of them gets the lock (a thundering herd). A waiter that sees the lock
// pass between other clients therefore stops watching, and polls the key instead. A waiter without such competition keeps watching.

/** The number of leading bytes of a lock's value that identify the holder's client. */
const STORE_BYTES = 17
/**
 * The maximum polling pause after a waiter's first lost race for the lock, and after each later one. Both are short, so that a node that
 * hangs is still noticed within a second.
 */
const PAUSES_MS = [80, 600]
/**
 * A polling waiter watches the key once after every WATCH_EVERY lost races for the lock. Watchers learn of a release first, so a waiter
 * that only polled could starve.
 */
const WATCH_EVERY = 10

class Crowd {
  /** @type {string | undefined} the client that held the lock at the last read */
  #rival
  #losses = 0
  /** How often this waiter has found the lock free but failed to acquire it, since it last saw a holder. */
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
    // An attempt that read the lock as free but failed to acquire it has lost a race. If the lock is held only briefly, lost races are the
    // only sign of competition.
    this.#races = rival === undefined ? this.#races + Number(hasRead) : 0
    const hasLost = rival === undefined ? this.hasPaused || this.#races > 1 : this.#rival !== undefined && rival !== this.#rival
    this.#rival = rival ?? this.#rival
    this.hasPaused = hasLost && ++this.#losses % WATCH_EVERY !== 0
    // Forget the last holder before watching again. Otherwise a change of holder during the pauses would count as another lost race.
    if (hasLost && !this.hasPaused) this.#rival = undefined
    return this.hasPaused ? PAUSES_MS[Math.min(this.#losses, PAUSES_MS.length) - 1] * (2 + Math.random()) / 3 : 0
  }
}

exports.Crowd = Crowd
