const { AshlarError, CODES, NotAuthorized, OutcomeUnknown, Rejected, SiblingsError, Unavailable } = require('./lib/errors.js')
const { connect } = require('./lib/store.js')

module.exports = { AshlarError, CODES, NotAuthorized, OutcomeUnknown, Rejected, SiblingsError, Unavailable, connect }
