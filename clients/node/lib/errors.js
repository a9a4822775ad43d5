// The errors, by what a program does next.

const api = require('./api.js')

/** What the API calls its errors. */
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
   * Programs that tell errors by their names catch it as a Rejected, too.
   * @override
   */
  get name() {
    return 'Rejected'
  }
}

/**
 * For a code that stands.
 * @param {number} code
 */
const rejectionOf = code => code === CODES.NOT_AUTHORIZED ? NotAuthorized : Rejected

class Unavailable extends AshlarError {}

class OutcomeUnknown extends AshlarError {}

class SiblingsError extends AshlarError {
  /** @param {string} message @param {import('./entry.js').Entry} entry */
  constructor(message, entry) {
    super(message, 0)
    this.entry = entry
    Object.defineProperty(this, 'entry', { enumerable: false }) // a log of the error shows no key and no value
  }
}

module.exports = { CODES, AshlarError, Rejected, NotAuthorized, Unavailable, OutcomeUnknown, SiblingsError, rejectionOf }
