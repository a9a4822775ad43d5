// The change feed of a table of the in-memory store, and the counters on which its watchers wait.

const api = require('./api.js')
const { CODES, Rejected } = require('./errors.js')
const { crypto } = require('./system.js')
const { xxh3 } = require('./token.js')

const PAGE_MAX = 1000
const HASHED_BYTES_MAX = 240
const CHECKSUM_DIGITS = 16

/** @typedef {import('./wire.js').Fields} Fields */

/**
 * A position in the feed. `read` is the number of the last write that was delivered. During a snapshot, `snapshot` is the number of the
 * last write before the snapshot began; otherwise it is -1.
 * @typedef {{ id: string, share: number, shares: number, read: number, snapshot: number }} Position
 */

/** @param {string} text */
const checksum = text => crypto.createHash('sha256').update(text).digest('hex').slice(0, CHECKSUM_DIGITS)

/** @param {Position} position */
function encode(position) {
  const text = JSON.stringify(position)
  return Buffer.from(checksum(text) + text)
}

/** @param {Buffer} data @returns {Position} */
function decode(data) {
  const text = data.toString('latin1', CHECKSUM_DIGITS)
  if (data.toString('latin1', 0, CHECKSUM_DIGITS) === checksum(text)) return JSON.parse(text)
  throw new Rejected('the position is damaged, or does not come from an in-memory store: follow the table without a position to start again')
}

class MemoryFeed {
  #id = crypto.randomBytes(8).toString('hex')
  #groupOf
  #writes = 0
  /**
   * The number of the last write to each key, in ascending order.
   * @type {Map<string, number>}
   */
  #keys = new Map()
  /**
   * The number of the last write to each key group.
   * @type {Map<string, number>}
   */
  #groups = new Map()
  /**
   * The long polls that the next write ends.
   * @type {Set<() => void>}
   */
  sleepers = new Set()

  /** @param {(key: string) => string} groupOf */
  constructor(groupOf) {
    this.#groupOf = groupOf
  }

  /** @param {Buffer} written the key */
  record(written) {
    const key = written.toString('latin1')
    this.#keys.delete(key)
    this.#keys.set(key, ++this.#writes)
    this.#groups.set(this.#groupOf(key), this.#writes)
    for (const wake of this.sleepers) wake()
  }

  /** @param {string} key */
  mark(key) {
    return Buffer.from(String(this.#groups.get(this.#groupOf(key)) ?? 0))
  }

  /**
   * Returns the next page of the feed. A snapshot delivers every key in the order of its last write, except those that were already gone
   * when it began.
   * @param {Fields} wanted a ChangesRequest
   * @param {(key: string) => Fields} entryOf returns a ScanEntry
   * @returns {Fields} a ChangesResponse
   */
  page(wanted, entryOf) {
    const { [api.ChangesRequest.position]: position, [api.ChangesRequest.share]: share = 1, [api.ChangesRequest.shares]: shares = 1 } = wanted
    /** @type {(read: number, snapshot: number, fields: object) => Fields} */
    const response = (read, snapshot, fields) => ({
      [api.ChangesResponse.changes]: [],
      [api.ChangesResponse.position]: encode({ id: this.#id, share, shares, read, snapshot }),
      [api.ChangesResponse.caught_up]: snapshot < 0 && read === this.#writes,
      ...fields
    })
    if (!position && wanted[api.ChangesRequest.from_now]) return response(this.#writes, -1, {})
    if (!position) return response(0, this.#writes, { [api.ChangesResponse.snapshot_begins]: true })
    let { read, snapshot } = this.#checked(decode(position), share, shares)
    const changes = []
    for (const [key, write] of this.#keys) {
      if (changes.length === PAGE_MAX) break
      if (write <= read) continue
      read = write
      const entry = this.#shareOf(key, shares) === share && entryOf(key)
      if (entry && (write > snapshot || entry[api.ScanEntry.values].length)) changes.push(entry)
    }
    const ends = snapshot >= 0 && read === this.#writes
    if (ends) snapshot = -1
    return response(read, snapshot, { [api.ChangesResponse.changes]: changes, [api.ChangesResponse.snapshot_ends]: ends })
  }

  /** @param {Position} position @param {number} share @param {number} shares */
  #checked(position, share, shares) {
    if (position.id !== this.#id) throw new Rejected('the position belongs to the change feed of another table or store', CODES.CONFLICT)
    if ((share - 1) * position.shares >= (position.share - 1) * shares && share * position.shares <= position.share * shares) return position
    throw new Rejected(`the position belongs to share ${position.share}/${position.shares}, which does not contain share ${share}/${shares}`, CODES.CONFLICT)
  }

  /** @param {string} key @param {number} shares */
  #shareOf(key, shares) {
    return shares === 1 ? 1 : Number(xxh3(Buffer.from(this.#groupOf(key).slice(0, HASHED_BYTES_MAX), 'latin1')) * BigInt(shares) >> 64n) + 1
  }
}

exports.MemoryFeed = MemoryFeed
