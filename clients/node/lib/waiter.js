// Waits until a key or a key group may have changed, for watches and for locks.

const api = require('./api.js')
const { WAIT_MS } = require('./dedicated.js')
const { Unavailable } = require('./errors.js')

const [OVERDUE_LEAST_MS, OVERDUE_MOST_MS] = [20, 500]

/**
 * Returns the performance.now() time at which the first of these versions expires. The key must be read again then, because expiry does not
 * end a long poll. This machine's clock may be wrong, so the delay is at most the version's TTL, and an overdue version is read again after
 * a short pause.
 * @param {import('./wire.js').Fields[]} versions
 */
function expiryOf(versions) {
  let soonest = Infinity
  for (const { [api.VersionValue.expires_us]: expires, [api.VersionValue.written_us]: written = 0n } of versions) {
    if (!expires) continue
    const left = Math.min(Number(expires) / 1000 - Date.now(), expires > written ? Number(expires - written) / 1000 : Infinity)
    soonest = Math.min(soonest, left > 0 ? left : Math.min(Math.max(-left, OVERDUE_LEAST_MS), OVERDUE_MOST_MS))
  }
  return performance.now() + soonest
}

class Waiter {
  #requests
  #dedicated
  #key
  #group
  /** @type {Buffer | undefined} */
  #mark

  /**
   * @param {import('./requests.js').Requests} requests
   * @param {import('./dedicated.js').Dedicated} dedicated
   * @param {Buffer} key
   * @param {true} [group]
   */
  constructor(requests, dedicated, key, group) {
    this.#requests = requests
    this.#dedicated = dedicated
    this.#key = key
    this.#group = group
  }

  /** Whether a long poll is set up, so that the next wait() returns as soon as the key is written. */
  get isSubscribed() {
    return this.#mark !== undefined && !this.#dedicated.isAdrift
  }

  /**
   * Waits until the key may have been written since the previous call returned, or until `due`. The first call returns at once. If the long
   * poll fails, this method only pauses, so that the caller polls.
   * @param {number} due
   */
  async wait(due) {
    const left = () => Math.max(Math.ceil(due - performance.now()), 0)
    try {
      for (;;) {
        const mark = this.#mark
        const good = await this.#ask(mark, mark ? Math.min(left(), WAIT_MS) : 0)
        this.#mark = Buffer.from(good[api.WaitResponse.mark])
        if (!mark || good[api.WaitResponse.changed] || !left()) return
      }
    } catch (why) {
      this.#mark = undefined
      if (!(why instanceof Unavailable)) throw why
      await this.#dedicated.backOff(left())
    }
  }

  /** @param {Buffer | undefined} mark @param {number} waitMs */
  #ask(mark, waitMs) {
    const { name, nameBytes } = this.#requests
    return this.#dedicated.call({
      call: 'wait_for_write',
      table: name,
      key: this.#key,
      size: this.#key.length + 128,
      fields: writer => {
        writer.bytes(api.WaitRequest.table, nameBytes)
        writer.bytes(api.WaitRequest.key, this.#key)
        writer.flag(api.WaitRequest.group, this.#group)
        writer.bytes(api.WaitRequest.mark, mark)
        writer.i32(api.WaitRequest.wait_ms, waitMs)
      }
    }, waitMs)
  }
}

exports.Waiter = Waiter
exports.expiryOf = expiryOf
