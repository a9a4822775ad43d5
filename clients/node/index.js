const {
  AshlarError, CODES, KeyTaken, LockLost, NotANumber, NotAuthorized, OutcomeUnknown, OutOfBounds, Overflow, Rejected, SiblingsError, Unavailable
} = require('./lib/errors.js')
const { connect } = require('./lib/store.js')

module.exports = {
  AshlarError, CODES, KeyTaken, LockLost, NotANumber, NotAuthorized, OutcomeUnknown, OutOfBounds, Overflow, Rejected, SiblingsError, Unavailable, connect
}
