const { AshlarError, CODES, KeyTaken, LockLost, NotAuthorized, OutcomeUnknown, Rejected, SiblingsError, Unavailable } = require('./lib/errors.js')
const { connect } = require('./lib/store.js')

module.exports = { AshlarError, CODES, KeyTaken, LockLost, NotAuthorized, OutcomeUnknown, Rejected, SiblingsError, Unavailable, connect }
