// Locks in a serial table. A lock is a value with a TTL, which its holder renews and finally removes.
//
// The value identifies the holder, so after a write with an unknown outcome a read shows who has the lock.

const api = require('./api.js')
const { Entry, inside } = require('./entry.js')
const { AshlarError, CODES, KeyTaken, LockLost, OutcomeUnknown, Rejected, Unavailable } = require('./errors.js')
const { LockWaiter } = require('./lock-queue.js')
const { log } = require('./log.js')
const { inSeconds } = require('./options.js')
const { crypto } = require('./system.js')
const { expiryOf } = require('./waiter.js')

const PAUSE_MOST_MS = 500 // the longest pause after a failed renewal, or between attempts to acquire a lock whose expiry is unknown
const SLOW_MS = 300 // If an attempt to acquire a lock takes longer than this, the key's leader may be hanging.
const TIMER_MOST_MS = 2 ** 31 - 1 // Node.js runs a timer with a longer delay at once.
const RELEASES = 3 // the number of attempts to release a lock; one may conflict with a renewal that is still in flight
const GONE = 'it was removed or has expired'

/** @typedef {import('./limit.js').Limit} Limit */
/** @typedef {import('./requests.js').Requests} Requests */
/** @typedef {{ ttl?: number, ttlMs?: number, waitMs?: number, timeout?: number, signal?: AbortSignal }} LockOptions */

class Lock {
  #requests
  #key
  #ttlMs
  #timeout
  /** The lock's value, which is readable both as text and as JSON. Its first half identifies this client. */
  #holder
  /** @type {Buffer} */
  #context = Buffer.alloc(0)
  /**
   * When the lock expires. The TTL is counted from just before the write was sent, so the holder sees the lock expire no later than the
   * nodes do.
   */
  #until = 0
  /** Why the last renewal failed, or empty if it succeeded. */
  #why = ''
  /** @type {OutcomeUnknown | undefined} the last attempt to take the lock that may have been applied */
  #unknown
  /** When the other holder's lease expires, according to the last attempt to acquire the lock. */
  #expiry = 0
  /** @type {Buffer | undefined} the other holder's value, if the last attempt has read it */
  #other
  #streakBegan = 0
  #released = false
  #lost = new AbortController()
  /** @type {NodeJS.Timeout | undefined} */
  #timer
  token = 0

  /** @param {Requests} requests @param {Buffer} key @param {number} ttlMs @param {number | undefined} timeout */
  constructor(requests, key, ttlMs, timeout) {
    const half = () => crypto.randomBytes(8).toString('hex')
    this.#holder = Buffer.from(`"${requests.caller.tables.lockPrefix ??= half()}${half()}"`)
    this.#requests = requests
    this.#key = key
    this.#ttlMs = ttlMs
    this.#timeout = timeout ?? requests.options.timeout ?? requests.caller.options.timeout
  }

  /** @param {Requests} requests @param {Buffer} key @param {LockOptions} options */
  static async acquire(requests, key, options) {
    if (!options.ttl) throw new Rejected('lock requires a positive ttlMs option: the time after which the lock expires if its holder dies')
    const lock = new Lock(requests, key, options.ttlMs ?? 1000 * options.ttl, options.timeout)
    const waitMs = options.waitMs ?? 2000 * options.ttl
    const waiter = waitMs ? new LockWaiter(requests, key, waitMs, options.signal) : undefined
    try {
      await lock.#acquire(options, waitMs, waiter)
      return lock
    } catch (why) {
      const unknown = why instanceof Error && why.cause instanceof OutcomeUnknown ? why.cause : lock.#unknown
      if (unknown) lock.#abandon(unknown).catch(() => {}) // If this fails, the lock expires with its TTL.
      throw why
    } finally {
      waiter?.leave()
    }
  }

  /**
   * Releases a lock that was acquired after its caller had given up.
   * @param {OutcomeUnknown} unknown
   */
  async #abandon(unknown) {
    if (!await unknown.settle()) return
    await this.#requests.limited({ timeout: this.#timeout }, async limit => {
      const entry = await this.#read(limit)
      if (this.#isMine(entry)) await this.#requests.removeRead(this.#key, entry, undefined, limit)
    })
  }

  /**
   * Tries to acquire the lock until the wait is over. A caller whose time ran out in the queue still makes one attempt, so that its error
   * can say whether the lock is held or the nodes are unavailable.
   * @param {LockOptions} options
   * @param {number} waitMs
   * @param {LockWaiter | undefined} waiter
   */
  async #acquire({ timeout, signal }, waitMs, waiter) {
    const requests = this.#requests
    let looks = await waiter?.awaitTurn() ?? false
    const { since, pauseMs } = requests.caller.tables.lockStreaks.resume(this.#subject)
    this.#streakBegan = since
    if (pauseMs) { // The attempt reports a cancellation or a closed store.
      await requests.caller.within({ timeout: pauseMs + SLOW_MS, signal }, limit => limit.pause(Math.ceil(pauseMs)).catch(() => {}))
    }
    for (;;) {
      const began = performance.now()
      /** @type {AshlarError | undefined} */
      let failure
      try {
        if (await requests.limited({ timeout, signal }, limit => this.#try(looks, Boolean(waiter?.hasPaused), limit))) return
      } catch (why) {
        if (!(why instanceof Unavailable || why instanceof OutcomeUnknown)) throw why
        failure = why
        if (why instanceof OutcomeUnknown) this.#unknown = why
      }
      if (!waiter || waiter.isOver) {
        throw failure ? new Unavailable(`the lock was not acquired within ${waitMs} ms: ${failure.message}`, failure.code, failure.tries, failure.reason)
          : new KeyTaken(`another client still holds the lock after ${waitMs} ms: try again later, or use a longer waitMs`, CODES.CONFLICT)
      }
      const wasSlow = performance.now() - began > SLOW_MS
      await (failure ? waiter.backOff() : waiter.awaitChange(this.#expiry, this.#other, looks))
      // Normally the next attempt reads the key first. Skip that read if the key's leader may be hanging, because every request is then
      // slow and the read would double the delay.
      looks = this.#unknown !== undefined || !((wasSlow || !waiter.isSubscribed) && requests.caller.hasFailingNode)
    }
  }

  /**
   * @param {boolean} looks whether to read first, which is cheaper if the lock is probably held
   * @param {boolean} hasPaused
   * @param {Limit} limit
   */
  async #try(looks, hasPaused, limit) {
    limit.urgent = true
    limit.endsAtHang = hasPaused
    this.#other = undefined
    await this.#requests.onlySerial('lock', this.#key, undefined, limit)
    const entry = looks ? await this.#read(limit) : this.#requests.nothing(this.#key)
    if (entry.exists && !this.#isMine(entry)) {
      const { written, expires, found } = inside(entry)
      this.#other = found[0]
      this.#expiry = expiryOf([{ [api.VersionValue.written_us]: written, [api.VersionValue.expires_us]: expires }])
      return false
    }
    this.#expiry = performance.now() + PAUSE_MOST_MS
    this.#until = await this.#claim(entry, limit)
    if (!this.#until) return false
    if (!this.held) throw new Unavailable(`the response took longer than the lock's TTL of ${this.#ttlMs / 1000} s`, CODES.TIMED_OUT)
    this.token = Number(inside(entry).written)
    this.#keep()
    return true
  }

  get #subject() {
    return `${this.#requests.name} ${this.#key.toString('latin1')}`
  }

  get held() {
    return !this.#released && performance.now() < this.#until
  }

  get signal() {
    return this.#lost.signal
  }

  /** Returns a new entry for the held lock. Entries are not shared, because a renewal and the release may run concurrently. */
  #mine() {
    return new Entry(this.#requests.kind, this.#key, [{ [api.VersionValue.value]: this.#holder }], this.#context)
  }

  /** @param {Entry} entry */
  #isMine(entry) {
    return entry.exists && inside(entry).found[0].equals(this.#holder)
  }

  /** @param {Limit} limit */
  #read(limit) {
    return this.#requests.read(this.#key, undefined, limit)
  }

  /**
   * Writes the lock if the key is unchanged. Returns the time until which the lock is held, or 0 if the key has changed.
   * @param {Entry} entry
   * @param {Limit} limit
   */
  async #claim(entry, limit) {
    const began = performance.now()
    if (!await this.#requests.replaceIfUnchanged(entry, this.#holder, inSeconds({ ttlMs: this.#ttlMs }), limit, true)) return 0
    this.#context = inside(entry).context
    return began + this.#ttlMs
  }

  /** Schedules the next renewal after a third of the TTL, or soon after a failed renewal. The timer does not keep the program running. */
  #keep() {
    if (this.#released) return
    if (!this.held) return this.#lose()
    const left = this.#until - performance.now()
    const due = Math.max(left - 2 * this.#ttlMs / 3, this.#why ? Math.min(this.#ttlMs / 20, left, PAUSE_MOST_MS) : 0)
    this.#timer = setTimeout(async () => {
      if (this.held) {
        const timeout = Math.min(this.#timeout, this.#until - performance.now())
        await this.#requests.withHook('renew', () => this.#requests.limited({ timeout }, limit => this.#renew(limit)))
          .catch(why => { this.#why = why.message })
      }
      this.#keep()
    }, Math.min(due, TIMER_MOST_MS)).unref()
  }

  /** @param {Limit} limit */
  async #renew(limit) {
    const until = await this.#claim(this.#mine(), limit)
    if (until) {
      if (this.held) [this.#until, this.#why] = [until, ''] // A lock that the application may have seen as lost must never become held again.
      return
    }
    const entry = await this.#read(limit)
    if (this.#isMine(entry)) [this.#context, this.#why] = [inside(entry).context, 'the response to a renewal was lost']
    else [this.#until, this.#why] = [0, GONE]
  }

  #lose() {
    this.#lost.abort(new LockLost(`the lock with a TTL of ${this.#ttlMs / 1000} s was lost before it was released, so another client may have held it: ` +
      (this.#why || 'the process was paused or too busy to renew it in time'), 0))
  }

  /** @param {Limit} limit */
  async #remove(limit) {
    for (let tries = 1, entry = this.#mine(); ; ++tries) {
      if (await this.#requests.removeRead(this.#key, entry, undefined, limit)) return true
      if (tries === RELEASES || !this.#isMine(entry = await this.#read(limit))) return false
    }
  }

  async release() {
    if (this.#released) return
    const { held } = this
    this.#released = true
    clearTimeout(this.#timer)
    const began = performance.now()
    const removed = await this.#requests.withHook('release', () => this.#requests.limited({ timeout: this.#timeout }, limit => this.#remove(limit)))
      .catch(why => { // The application's work is done and the lock will expire, so this is only logged.
        if (!(why instanceof AshlarError)) throw why
        log(`table ${this.#requests.name}`, `has a lock that could not be released, and will expire within ${this.#ttlMs / 1000} s: ${why.message}`)
        return true
      })
    this.#requests.caller.tables.lockStreaks.recordRelease(this.#subject, this.#streakBegan, began)
    if (held && removed) return
    if (held) this.#why = GONE
    this.#lose()
    throw this.signal.reason
  }
}

// Supports `await using lock = await table.lock(...)` in the versions of Node.js that have it.
if (Symbol.asyncDispose) Object.defineProperty(Lock.prototype, Symbol.asyncDispose, { value: Lock.prototype.release })

exports.Lock = Lock
