// When a value expires: microseconds since 1970, or one of these.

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

/**
 * @param {{ ttl?: number, ttlMs?: number } | undefined} options as inSeconds returns them
 * @param {bigint | undefined} kept if the program says nothing
 */
function expiry(options, kept) {
  const { ttl, ttlMs } = options ?? {}
  if (ttl === undefined) return kept
  return ttl === 0 ? NEVER : BigInt(Date.now() + (ttlMs ?? ttl * 1000)) * 1000n
}

module.exports = { OF_THE_TABLE, NEVER, SPARE, expiry, lifetime }
