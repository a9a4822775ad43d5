// Keeps a client that takes the same lock again and again from starving the waiters of other clients.
//
// A waiter must learn of the release and read the key before it writes, so it always loses against the previous holder. After a streak of
// acquisitions, that holder therefore leaves the lock free for a moment.

const STREAK_MS = 500 // the time after which a streak is interrupted by a pause
const [ROUND_TRIPS, PAUSE_MIN_MS, PAUSE_MAX_MS] = [4, 25, 200] // The pause lasts this many times as long as the release took, within these limits.
const REMEMBERED_MAX = 1024 // the maximum number of locks whose streak is remembered

class Streaks {
  /** @type {Map<string, { since: number, until: number }>} for each lock, when its streak began and when a pause would end */
  #released = new Map()

  /**
   * Returns when the streak of the next acquisition has begun, and how long to pause before it.
   * @param {string} subject
   */
  resume(subject) {
    const [last, now] = [this.#released.get(subject), performance.now()]
    this.#released.delete(subject)
    if (!last || now >= last.until) return { since: now, pauseMs: 0 }
    return now < last.since + STREAK_MS ? { since: last.since, pauseMs: 0 } : { since: last.until, pauseMs: last.until - now }
  }

  /** @param {string} subject @param {number} since @param {number} began when the release began */
  recordRelease(subject, since, began) {
    if (this.#released.size >= REMEMBERED_MAX) this.#released.clear()
    const now = performance.now()
    this.#released.set(subject, { since, until: now + Math.min(Math.max(ROUND_TRIPS * (now - began), PAUSE_MIN_MS), PAUSE_MAX_MS) })
  }
}

exports.Streaks = Streaks
