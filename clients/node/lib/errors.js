// The library's errors, grouped by what the caller should do next.

const api = require('./api.js')

/** The API's error codes. */
const CODES = Object.freeze({
  INVALID_REQUEST: api.ERROR_INVALID_REQUEST,
  UNAVAILABLE: api.ERROR_UNAVAILABLE,
  TIMED_OUT: api.ERROR_TIMED_OUT,
  OVERLOADED: api.ERROR_OVERLOADED,
  NOT_AUTHORIZED: api.ERROR_NOT_AUTHORIZED,
  NO_SPACE: api.ERROR_NO_SPACE,
  IO: api.ERROR_IO,
  CORRUPT: api.ERROR_CORRUPT,
  CONFLICT: api.ERROR_CONFLICT,
  UNSUPPORTED: api.ERROR_UNSUPPORTED,
  NOT_FOUND: api.ERROR_NOT_FOUND,
  CLOSED: api.ERROR_CLOSED
})

/** @param {number} code */
const nameOf = code => Object.entries(CODES).find(([, one]) => one === code)?.[0].toLowerCase() ?? ''

/**
 * Derives the reason for an error from a node before 0.16.0, which sends none. No other function may look at a message.
 * @param {number} code
 * @param {string} message
 * @param {boolean} landed
 * @returns {string}
 */
function reasonOfOlderNode(code, message, landed) {
  if (code === CODES.NOT_AUTHORIZED && message.includes(' been revoked')) return api.REASON_REVOKED
  if (code !== CODES.INVALID_REQUEST) return nameOf(code)
  if (landed) return api.REASON_OUTCOME_UNKNOWN
  return [
    ['limits.siblings_refuse', api.REASON_TOO_MANY_SIBLINGS], ['blind puts', api.REASON_BLIND_PUT], [' siblings', api.REASON_SIBLINGS_TOO_LARGE],
    ['limits.entry_bytes', api.REASON_ENTRY_TOO_LARGE], ['expires_us', api.REASON_ALREADY_EXPIRED],
    ['every request needs a majority', api.REASON_QUORUM_REQUIRED], ['with a new', api.REASON_REQUEST_ID_TOO_OLD]
  ].find(([phrase]) => message.includes(phrase))?.[1] ?? nameOf(code)
}

/** @typedef {{ node: string, why: string }} Try */

class AshlarError extends Error {
  /** @param {string} message @param {number} code @param {Try[]} tries @param {string} [reason] */
  constructor(message, code, tries = [], reason) {
    super(message)
    this.code = code
    this.reason = reason || nameOf(code)
    this.tries = tries
  }

  get name() {
    return this.constructor.name
  }
}

class Rejected extends AshlarError {
  /** @param {string} message @param {number} code @param {Try[]} tries @param {string} [reason] */
  constructor(message, code = CODES.INVALID_REQUEST, tries = [], reason) {
    super(message, code, tries, reason)
  }
}

class NotAuthorized extends Rejected {
  /**
   * The name stays 'Rejected', so that programs that distinguish errors by name treat this error as a rejection.
   * @override
   */
  get name() {
    return 'Rejected'
  }
}

class KeyTaken extends Rejected {}

/**
 * Defines `value` as not enumerable, so that a log of the error shows no stored data.
 * @param {Error} error
 */
const hideValue = error => Object.defineProperty(error, 'value', { enumerable: false })

class OutOfBounds extends Rejected {
  /** @param {string} message @param {number | bigint} value @param {number} [expiresInMs] */
  constructor(message, value, expiresInMs) {
    super(message, CODES.CONFLICT, [], 'out_of_bounds')
    this.value = value
    this.expiresInMs = expiresInMs
    hideValue(this)
  }
}

class Overflow extends Rejected {
  /** @param {string} message */
  constructor(message) {
    super(message, CODES.INVALID_REQUEST, [], 'overflow')
  }
}

class NotANumber extends Rejected {
  /** @param {string} message */
  constructor(message) {
    super(message, CODES.INVALID_REQUEST, [], 'not_a_number')
  }
}

/**
 * Returns the error class for a permanent error from a node.
 * @param {number} code
 */
const rejectionOf = code => code === CODES.NOT_AUTHORIZED ? NotAuthorized : Rejected

class Unavailable extends AshlarError {}

/** @typedef {(options?: { timeout?: number, signal?: AbortSignal }) => Promise<{ applied: boolean, value?: number | bigint, expiresInMs?: number }>} Settle */

class OutcomeUnknown extends AshlarError {
  #settle
  /** @type {number | bigint | undefined} the result of an increment, once settle() has returned true */
  value
  /** @type {number | undefined} the counter's remaining TTL in milliseconds after that increment */
  expiresInMs

  /** @param {string} message @param {number} code @param {Try[]} [tries] @param {string} [reason] @param {Settle} [settle] */
  constructor(message, code, tries, reason, settle) {
    super(message, code, tries, reason)
    this.#settle = settle
    hideValue(this)
  }

  /** @param {Parameters<Settle>[0]} [options] */
  async settle(options) {
    if (!this.#settle) throw new Rejected('only a single-key write to a serial table can be settled: read the key instead', CODES.UNSUPPORTED)
    const { applied, value, expiresInMs } = await this.#settle(options)
    this.value = value
    this.expiresInMs = expiresInMs
    return applied
  }
}

class LockLost extends AshlarError {}

class SiblingsError extends AshlarError {
  /** @param {string} message @param {import('./entry.js').Entry} entry */
  constructor(message, entry) {
    super(message, 0)
    this.entry = entry
    Object.defineProperty(this, 'entry', { enumerable: false }) // Logging the error must reveal no key or value.
  }
}

/**
 * Whether a write was rejected because the key takes no further sibling. The write can succeed after a new read, whose causal context
 * covers the existing ones.
 * @param {{ reason: string }} failure
 */
const isCrowded = ({ reason }) => reason === api.REASON_TOO_MANY_SIBLINGS || reason === api.REASON_SIBLINGS_TOO_LARGE || reason === api.REASON_BLIND_PUT

/**
 * Whether a write was definitely refused for a lasting reason, such as a read-only table, a missing permission or a full disk. That must
 * not fail the removal of something that seems to be missing anyway.
 * @param {unknown} why
 */
const isWriteRefused = why => (why instanceof Rejected || why instanceof Unavailable) &&
  (why.code === CODES.INVALID_REQUEST || why.code === CODES.NOT_AUTHORIZED || why.code === CODES.NO_SPACE)

/**
 * Whether the error of a read would also fail a write of the same key. An error that is not the library's means that the call was aborted.
 * @param {unknown} why
 */
const doomsWrite = why => !(why instanceof AshlarError) || isInvalid(why)

/** @param {{ code: number }} failure */
const isInvalid = ({ code }) => code === CODES.INVALID_REQUEST || code === CODES.NOT_FOUND

exports.doomsWrite = doomsWrite
exports.isInvalid = isInvalid
exports.isCrowded = isCrowded
exports.isWriteRefused = isWriteRefused
exports.CODES = CODES
exports.AshlarError = AshlarError
exports.Rejected = Rejected
exports.NotAuthorized = NotAuthorized
exports.KeyTaken = KeyTaken
exports.OutOfBounds = OutOfBounds
exports.Overflow = Overflow
exports.NotANumber = NotANumber
exports.LockLost = LockLost
exports.Unavailable = Unavailable
exports.OutcomeUnknown = OutcomeUnknown
exports.SiblingsError = SiblingsError
exports.reasonOfOlderNode = reasonOfOlderNode
exports.rejectionOf = rejectionOf
