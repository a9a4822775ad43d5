// Request IDs, by which nodes recognise a retried write, and the `settle` call, which asks a serial table for the outcome of a write.

const api = require('./api.js')
const { AshlarError, OutcomeUnknown } = require('./errors.js')
const { check } = require('./options.js')
const { crypto } = require('./system.js')

/**
 * Returns a request ID. It begins with the current time, because a serial table remembers only recent IDs. From the time, the table can
 * tell whether an unknown ID is new or may have been forgotten.
 */
function newId() {
  const id = crypto.randomBytes(16)
  id.writeUIntBE(Date.now(), 0, 6)
  id.write('ms', 6)
  return id
}

/**
 * Returns a function that finds out whether the write with this request ID was applied.
 * @param {import('./caller.js').Caller} caller
 * @param {string} table
 * @param {Buffer} key
 * @param {Buffer} id
 * @param {(value: bigint) => number | bigint} [settled] converts the result of an increment
 * @returns {import('./errors.js').Settle}
 */
function settler(caller, table, key, id, settled) {
  return async function settle(options) {
    check(options, 'settle')
    try {
      const { good } = await caller.within(options, limit => caller.call({
        call: 'settle',
        table,
        key,
        size: 128 + key.length,
        fields: (writer, request) => {
          writer.bytes(api.SettleRequest.table, Buffer.from(table))
          writer.bytes(api.SettleRequest.key, key)
          writer.bytes(api.SettleRequest.request_id, id)
          request(api.SettleRequest.options)
        }
      }, limit))
      const [value, left] = [good[api.SettleResponse.value], good[api.SettleResponse.expires_in_ms]]
      return {
        applied: Boolean(good[api.SettleResponse.stored]),
        value: value === undefined ? undefined : settled?.(value),
        expiresInMs: left === undefined ? undefined : Number(left)
      }
    } catch (why) {
      if (!(why instanceof AshlarError)) throw why
      throw new OutcomeUnknown(`the write may or may not have been applied, and settling it failed: ${why.message}`, why.code, why.tries, why.reason, settle)
    }
  }
}

module.exports = { newId, settler }
