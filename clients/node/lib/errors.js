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

/** @typedef {{ node: string, why: string }} Try */

class AshlarError extends Error {
  /** @param {string} message @param {number} code @param {Try[]} tries */
  constructor(message, code, tries = []) {
    super(message)
    this.code = code
    this.tries = tries
  }

  get name() {
    return this.constructor.name
  }
}

class Rejected extends AshlarError {
  /** @param {string} message @param {number} code @param {Try[]} tries */
  constructor(message, code = CODES.INVALID_REQUEST, tries = []) {
    super(message, code, tries)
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
    super(message, CODES.CONFLICT)
    this.value = value
    this.expiresInMs = expiresInMs
    hideValue(this)
  }
}

class Overflow extends Rejected {}

class NotANumber extends Rejected {}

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

  /** @param {string} message @param {number} code @param {Try[]} [tries] @param {Settle} [settle] */
  constructor(message, code, tries, settle) {
    super(message, code, tries)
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
 * Whether a write was rejected because the key has too many siblings, which others wrote after this client's read. The write can succeed
 * after a new read, whose causal context covers those siblings.
 * @param {number} code
 * @param {string} message
 */
const isCrowded = (code, message) => code === CODES.INVALID_REQUEST && message.includes(' siblings')

/**
 * Whether a node has refused a revoked certificate. Only the text distinguishes this from a missing permission.
 * @param {{ code: number, why: string }} refusal
 */
const isRevocation = ({ code, why }) => code === CODES.NOT_AUTHORIZED && why.includes(' been revoked')

/**
 * Whether a write was definitely refused for a lasting reason, such as a read-only table, a missing permission or a full disk. That must
 * not fail the removal of something that seems to be missing anyway.
 * @param {unknown} why
 */
const isWriteRefused = why => (why instanceof Rejected || why instanceof Unavailable) &&
  (why.code === CODES.INVALID_REQUEST || why.code === CODES.NOT_AUTHORIZED || why.code === CODES.NO_SPACE)

module.exports = {
  isCrowded, isRevocation, isWriteRefused, CODES, AshlarError, Rejected, NotAuthorized, KeyTaken, OutOfBounds, Overflow, NotANumber, LockLost,
  Unavailable, OutcomeUnknown, SiblingsError, rejectionOf
}
