// When a value expires: microseconds since 1970, or one of these.

const { CODES } = require('./errors.js')

/** The program says nothing: the table's time to live counts. */
const OF_THE_TABLE = undefined
const NEVER = 0n
/** Times the life that a touch asks for, as nodes give it. */
const SPARE = 1.25

/**
 * When a value expires, as it is sent: both fields, since nodes before 0.3.0 know only ttl_s.
 * @param {bigint | undefined} expires
 */
function lifetime(expires) {
  if (expires === OF_THE_TABLE) return {}
  if (expires === NEVER) return { ttl: 0n }
  const left = expires - BigInt(Date.now()) * 1000n
  // Never none: the table's would count, which may be for ever.
  return { expires, ttl: left > 0n ? left / 1_000_000n + 1n : 1n }
}

/** @param {number | undefined} ttl seconds @param {bigint | undefined} kept if the program says nothing */
function expiry(ttl, kept) {
  if (ttl === undefined) return kept
  return ttl === 0 ? NEVER : BigInt(Date.now() + ttl * 1000) * 1000n
}

/**
 * The expiry time that is sent in addition to a TTL that is not a whole number of seconds.
 * @param {{ ttlMs?: number } | undefined} options
 */
const exactExpiry = options => options?.ttlMs === undefined ? undefined : BigInt(Date.now() + Math.ceil(options.ttlMs)) * 1000n

/**
 * Whether a node has refused an expiry time, which had passed by its clock when the write arrived.
 * @param {number} code
 * @param {string} message
 */
const hasPassed = (code, message) => code === CODES.INVALID_REQUEST && /expires_us .*in the past/.test(message)

module.exports = { OF_THE_TABLE, NEVER, SPARE, exactExpiry, expiry, hasPassed, lifetime }
