// Expiry times, which are microseconds since 1970 or one of the two constants below.

/** No TTL was given, so the table's default applies. */
const OF_THE_TABLE = undefined
const NEVER = 0n
/** A touch (a read that extends the TTL) sets this multiple of the requested TTL. */
const SPARE = 1.25

/**
 * Returns the request fields for an expiry time.
 * @param {bigint | undefined} expires
 */
function lifetime(expires) {
  if (expires === OF_THE_TABLE) return {}
  if (expires === NEVER) return { ttl: 0n }
  const left = expires - BigInt(Date.now()) * 1000n
  // A TTL of at least one second is always sent, because otherwise the table's default would apply, which may be no expiry.
  return { expires, ttl: left > 0n ? left / 1_000_000n + 1n : 1n }
}

/**
 * @param {{ ttl?: number, ttlMs?: number } | undefined} options as inSeconds returns them
 * @param {bigint | undefined} kept the expiry time to use if the options have no TTL
 */
function expiry(options, kept) {
  const { ttl, ttlMs } = options ?? {}
  if (ttl === undefined) return kept
  return ttl === 0 ? NEVER : BigInt(Date.now() + (ttlMs ?? ttl * 1000)) * 1000n
}

module.exports = { OF_THE_TABLE, NEVER, SPARE, expiry, lifetime }
