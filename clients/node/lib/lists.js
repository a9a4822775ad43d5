// Scans of a prefix or a key range, page by page. A scan within one key group is sorted, and is sent to a replica of that group.

const api = require('./api.js')
const { Entry } = require('./entry.js')
const { AshlarError, Rejected } = require('./errors.js')
const { Removal } = require('./removal.js')
const { keyBytes } = require('./values.js')

const ASKED_MOST = 2 ** 31 - 1 // The largest limit that a request can carry. The node's own page size still applies.

/** @typedef {import('./wire.js').Fields} Fields */
/** @typedef {string | Uint8Array} Key */
/** @typedef {import('./table.js').CallOptions & { prefix?: Key, from?: Key, to?: Key, reverse?: boolean, limit?: number }} ListOptions */

/** @param {Key | undefined} key */
const unlessEmpty = key => key === undefined || key?.length === 0 ? undefined : keyBytes(key)

/**
 * Returns the common prefix of a range's bounds. All keys in the range share it, so it may identify a key group.
 * @param {Buffer} from
 * @param {Buffer} to
 */
function common(from, to) {
  const differs = from.findIndex((byte, at) => byte !== to[at])
  return unlessEmpty(differs < 0 ? from : from.subarray(0, differs))
}

/** The progress of a scan. Each page gets the full timeout. */
class Cursor {
  /** @type {Buffer | undefined} */
  #place

  /** @param {import('./requests.js').Requests} requests @param {ListOptions} [options] @param {true} [keysOnly] */
  constructor(requests, options = {}, keysOnly) {
    this.requests = requests
    this.options = options
    this.keysOnly = keysOnly
    const from = this.from = unlessEmpty(options.from)
    const to = this.to = unlessEmpty(options.to)
    this.prefix = unlessEmpty(options.prefix) ?? (from && to && common(from, to))
    this.left = options.limit ?? Infinity
    this.ended = Boolean(from && to && to.compare(from) <= 0)
  }

  /**
   * Fetches the ScanEntry structs of the next page, which may be empty.
   * @returns {Promise<Fields[]>}
   */
  async next() {
    const { requests, options, prefix, from, to } = this
    const asked = this.left === Infinity ? 0 : Math.min(this.left, ASKED_MOST)
    const { good } = await requests.limited(options, limit => requests.caller.call({
      call: 'scan',
      table: requests.name,
      group: ring => prefix && ring.groupOfPrefix(requests.name, prefix),
      consistency: options.consistency ?? requests.options.consistency,
      ownersOnly: requests.ownersOnly(options),
      achieved: api.ScanResponse.achieved,
      size: 256,
      fields: (writer, request) => {
        writer.bytes(api.ScanRequest.table, requests.nameBytes)
        writer.bytes(api.ScanRequest.page, this.#place)
        writer.i32(api.ScanRequest.limit, asked)
        writer.bytes(api.ScanRequest.prefix, prefix)
        writer.flag(api.ScanRequest.reverse, options.reverse || undefined)
        writer.flag(api.ScanRequest.keys_only, this.keysOnly)
        request(api.ScanRequest.options)
        writer.bytes(api.ScanRequest.from_key, from)
        writer.bytes(api.ScanRequest.to_key, to)
      }
    }, limit))
    /** @type {Fields[]} */
    const found = good[api.ScanResponse.entries].slice(0, this.left)
    this.left -= found.length
    this.#place = unlessEmpty(good[api.ScanResponse.page])
    this.ended = !this.#place || this.left === 0
    return found
  }

  /** @param {Fields} one a ScanEntry */
  entry(one) {
    return new Entry(this.requests.kind, Buffer.from(one[api.ScanEntry.key]), one[api.ScanEntry.values], one[api.ScanEntry.context])
  }

  /** @param {string | undefined} after */
  async page(after) {
    if (after) {
      if (typeof after !== 'string' || !/^[\w-]+$/.test(after) || after.length % 4 === 1) throw new Rejected('after must be the `next` token of a page')
      this.#place = Buffer.from(after, 'base64url')
    }
    const entries = []
    while (!this.ended) for (const one of await this.next()) entries.push(this.entry(one))
    return { entries, next: this.#place?.toString('base64url') }
  }

  async count() {
    let found = 0
    while (!this.ended) found += (await this.next()).length
    return found
  }

  /** Removes each key with the causal context from the scan, so that concurrent writes survive. */
  async removeAll() {
    const { requests, options } = this
    if (!(this.prefix || this.from || this.to)) {
      throw new Rejected('removeAll requires a prefix or a range: to remove a whole table, use `ashlar table drop`')
    }
    const removal = new Removal(requests, options)
    try {
      while (!this.ended) await removal.entries((await this.next()).map(one => this.entry(one)))
    } catch (why) {
      const { count } = removal
      if (count && why instanceof AshlarError) why.message = `${count} keys were removed before the call failed; call it again to remove the rest: ${why.message}`
      throw why
    }
    return removal.count
  }
}

exports.Cursor = Cursor
