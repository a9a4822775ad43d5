// The increment of the in-memory store.

const api = require('./api.js')
const { now } = require('./memory-cell.js')

/** @typedef {import('./wire.js').Fields} Fields */

/** @param {bigint} number */
const fits = number => BigInt.asIntN(64, number) === number

/** @param {number} outcome @param {bigint} value @param {bigint | undefined} expires @returns {Fields} */
function response(outcome, value, expires) {
  const left = expires ? (expires - now() + 999n) / 1000n : undefined
  return {
    [api.IncrementResponse.outcome]: outcome,
    [api.IncrementResponse.value]: value,
    [api.IncrementResponse.expires_in_ms]: left !== undefined && left < 1n ? 1n : left
  }
}

/**
 * @param {{ cell(key: Buffer): import('./memory-cell.js').Cell, end(ttl: bigint | undefined, ttlMs: bigint | undefined): bigint }} table
 * @param {Fields} wanted an IncrementRequest
 * @param {(value: Buffer, expires: bigint) => void} write
 */
function incremented(table, wanted, write) {
  const fresh = table.end(wanted[api.IncrementRequest.ttl_s], wanted[api.IncrementRequest.ttl_ms])
  const [held] = table.cell(wanted[api.IncrementRequest.key]).alive()
  const digits = held?.value?.toString('latin1') ?? '0'
  if (!/^(0|-?[1-9]\d{0,18})$/.test(digits) || !fits(BigInt(digits))) return response(api.INCREMENT_NOT_A_NUMBER, 0n, undefined)
  const value = BigInt(digits)
  const sum = value + BigInt(wanted[api.IncrementRequest.amount])
  const expires = !held || (!held.expires && wanted[api.IncrementRequest.adds_ttl]) ? fresh : held.expires
  if (!fits(sum) || sum < (wanted[api.IncrementRequest.min] ?? sum) || sum > (wanted[api.IncrementRequest.max] ?? sum)) {
    if (held && expires !== held.expires) write(Buffer.from(digits), expires)
    return response(fits(sum) ? api.INCREMENT_OUT_OF_BOUNDS : api.INCREMENT_OVERFLOW, value, held && expires)
  }
  write(Buffer.from(String(sum)), expires)
  return response(api.INCREMENT_APPLIED, sum, expires)
}

module.exports = { incremented }
