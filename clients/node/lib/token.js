// Computes the token of a key with 64-bit XXH3 and seed 0 (github.com/Cyan4973/xxHash, doc/xxhash_spec.md). Keys of more than 240 bytes
// would need another algorithm, so they are sent to any node.

const SECRET = Buffer.from(
  'b8fe6c3923a44bbe7c01812cf721ad1cded46de9839097db7240a4a4b7b3671fcb79e64eccc0e578825ad07dccff7221' +
  'b8084674f743248ee03590e6813a264c3c2852bb91c300cb88d0658b1b532ea371644897a20df94e3819ef46a9deacd8' +
  'a8fa763fe39c343ff9dcbbc7c70b4f1d8a51e04bcdb45931c89f7ec9d9787364eac5ac8334d3ebc3c581a0fffa1363eb' +
  '170ddd51b7f0da49d316552629d4689e2b16be587d47a1fc8ff8b8d17ad031ce45cb3a8f95160428afd7fbcabb4b407e', 'hex')
/** The little-endian 64-bit word at each byte offset of SECRET. */
const S = Array.from({ length: 185 }, (_, at) => SECRET.readBigUInt64LE(at))
const M = (1n << 64n) - 1n
const PRIME_1 = 0x9E3779B185EBCA87n
const PRIME_2 = 0xC2B2AE3D27D4EB4Fn
const PRIME_3 = 0x165667B19E3779F9n
const PRIME_MX1 = 0x165667919E3779F9n
const PRIME_MX2 = 0x9FB21C651E98DF25n
const SMALL = BigInt(SECRET.readUInt32LE(0) ^ SECRET.readUInt32LE(4)) & 0xffffffffn

/** @param {bigint} a @param {bigint} b */
function fold(a, b) {
  const product = a * b
  return (product & M) ^ (product >> 64n)
}

/** @param {Buffer} key @param {number} at @param {number} s */
function mix(key, at, s) {
  return fold(key.readBigUInt64LE(at) ^ S[s], key.readBigUInt64LE(at + 8) ^ S[s + 8])
}

/** @param {bigint} h */
function finish(h) {
  h = ((h ^ (h >> 37n)) * PRIME_MX1) & M
  return h ^ (h >> 32n)
}

/** @param {Buffer} key a key of 17 to 240 bytes */
function long(key) {
  const size = key.length
  let h = BigInt(size) * PRIME_1
  if (size <= 128) {
    for (let i = 0; i <= (size - 1) >> 5; ++i) h += mix(key, 16 * i, 32 * i) + mix(key, size - 16 * i - 16, 32 * i + 16)
    return finish(h & M)
  }
  for (let i = 0; i < 8; ++i) h += mix(key, 16 * i, 16 * i)
  h = finish(h & M)
  for (let i = 8; i < size >> 4; ++i) h += mix(key, 16 * i, 16 * i - 125)
  return finish((h + mix(key, size - 16, 119)) & M)
}

/** @param {Buffer} key a key of up to 240 bytes @returns {bigint} */
function xxh3(key) {
  const size = key.length
  if (size > 16) return long(key)
  if (size > 8) {
    const low = key.readBigUInt64LE(0) ^ S[24] ^ S[32]
    const high = key.readBigUInt64LE(size - 8) ^ S[40] ^ S[48]
    const swapped = Buffer.allocUnsafe(8)
    swapped.writeBigUInt64LE(low)
    return finish((BigInt(size) + swapped.readBigUInt64BE(0) + high + fold(low, high)) & M)
  }
  if (size > 3) {
    let h = (BigInt(key.readUInt32LE(size - 4)) + (BigInt(key.readUInt32LE(0)) << 32n)) ^ S[8] ^ S[16]
    h ^= (((h << 49n) | (h >> 15n)) ^ ((h << 24n) | (h >> 40n))) & M
    h = (h * PRIME_MX2) & M
    h = ((h ^ ((h >> 35n) + BigInt(size))) * PRIME_MX2) & M
    return h ^ (h >> 28n)
  }
  let h = S[56] ^ S[64]
  if (size > 0) h = BigInt((key[0] << 16 | key[size >> 1] << 24 | key[size - 1] | size << 8) >>> 0) ^ SMALL
  h = ((h ^ (h >> 33n)) * PRIME_2) & M
  h = ((h ^ (h >> 29n)) * PRIME_3) & M
  return h ^ (h >> 32n)
}

/**
 * Returns the token for the `ordered` partitioner, which is the key's first eight bytes as a number.
 * @param {Buffer} key
 * @returns {bigint}
 */
function ordered(key) {
  if (key.length >= 8) return key.readBigUInt64BE(0)
  const padded = Buffer.alloc(8)
  padded.set(key)
  return padded.readBigUInt64BE(0)
}

module.exports = { xxh3, ordered }
