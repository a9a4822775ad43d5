// What a read found, with the context that tells the next write so.

const api = require('./api.js')
const { Rejected, SiblingsError } = require('./errors.js')
const { NEVER, OF_THE_TABLE } = require('./expiry.js')

const [VALUE, WRITTEN, EXPIRES] = [api.VersionValue.value, api.VersionValue.written_us, api.VersionValue.expires_us]

/** @typedef {import('./wire.js').Fields} Fields */
/** @typedef {{ store: import('./caller.js').Caller, name: string, values: import('./values.js').Values<any>, merge?: 'latest' | ((all: any[]) => any) }} Kind what a table is */

/**
 * What only the library sees of an entry: so a context cannot reach another key.
 * @typedef {object} Inside
 * @property {Kind} kind
 * @property {Buffer} key
 * @property {Buffer} context
 * @property {Buffer[]} found the different values
 * @property {number} last which of them was written last; the same one wherever they are read
 * @property {bigint | undefined} written in microseconds
 * @property {bigint | undefined} expires in microseconds, NEVER or OF_THE_TABLE
 * @property {any[] | undefined} siblings `found` as the program sees them
 * @property {any} value
 * @property {boolean} settled whether `value` is set
 */

/** @type {(entry: Entry) => Inside} */
let inside

/**
 * @param {bigint | undefined} us
 * @returns {Date | undefined}
 */
const date = us => us ? new Date(Number(us / 1000n)) : undefined

class Entry {
  /** @type {Inside} */
  #inside

  static {
    inside = entry => entry.#inside
  }

  /**
   * @param {Kind} kind
   * @param {Buffer} key
   * @param {Fields[]} versions VersionValues
   * @param {Buffer} context
   */
  constructor(kind, key, versions, context) {
    // Copies: what was received lies in a larger buffer, which they would keep.
    const found = versions.map(one => Buffer.from(one[VALUE]))
    this.#inside = {
      kind,
      key,
      context: Buffer.from(context),
      found,
      last: 0,
      written: versions[0]?.[WRITTEN],
      expires: versions.length ? versions[0][EXPIRES] ?? NEVER : OF_THE_TABLE,
      siblings: undefined,
      value: undefined,
      settled: false
    }
    if (versions.length > 1) {
      // A write that was repeated may stand there twice.
      this.#inside.found = found.filter((one, at) => found.findIndex(other => one.equals(other)) === at)
      const last = versions.reduce((a, b) =>
        (b[WRITTEN] ?? 0n) > (a[WRITTEN] ?? 0n) || (b[WRITTEN] === a[WRITTEN] && Buffer.compare(b[VALUE], a[VALUE]) > 0) ? b : a)
      this.#inside.last = this.#inside.found.findIndex(one => one.equals(last[VALUE]))
      this.#inside.written = latest(versions.map(one => one[WRITTEN]))
      // A merged value lives as long as the longest of its siblings, but with 'latest' the value that wins keeps its own expiry.
      const counted = kind.merge === 'latest' ? [last] : versions
      this.#inside.expires = counted.some(one => one[EXPIRES] === undefined) ? NEVER : latest(counted.map(one => one[EXPIRES]))
    }
  }

  get key() {
    return this.#inside.key.toString()
  }

  get keyBytes() {
    return this.#inside.key
  }

  get exists() {
    return this.#inside.found.length > 0
  }

  get written() {
    return date(this.#inside.written)
  }

  get expires() {
    return date(this.#inside.expires)
  }

  get siblings() {
    const { found, kind } = this.#inside
    this.#inside.siblings ??= found.map(one => kind.values.decode(one))
    return this.#inside.siblings
  }

  get value() {
    if (!this.#inside.settled) this.value = settled(this)
    return this.#inside.value
  }

  set value(value) {
    this.#inside.value = value
    this.#inside.settled = true
  }

  /** @param {any} other */
  valueOr(other) {
    return this.exists ? this.value : other
  }

  [Symbol.for('nodejs.util.inspect.custom')]() {
    const { key, exists, siblings, written, expires } = this
    const { settled, value } = this.#inside
    return { key, exists, ...settled ? { value } : { siblings }, written, expires }
  }
}

/** @param {bigint[]} times */
const latest = times => times.reduce((last, one) => one > last ? one : last, 0n)

/**
 * The one value of an entry.
 * @param {Entry} entry
 * @param {boolean} [latest] of several the latest will do, where the program has no other way
 */
function settled(entry, latest) {
  const all = entry.siblings
  if (all.length < 2) return all[0]
  const { kind: { merge }, last } = inside(entry)
  if (typeof merge === 'function') return merge([...all])
  if (merge || latest) return all[last]
  throw new SiblingsError(`the key has ${all.length} concurrent values (siblings): open the table with the merge option, or set ` +
    'error.entry.value and save that entry', entry)
}

/**
 * The bytes of an entry's value, ready to be sent.
 * @param {Entry} entry
 */
function encoded(entry) {
  const value = entry.value
  if (value === undefined) throw new Rejected('the entry has no value: set one, or remove the key')
  return inside(entry).kind.values.encode(value)
}

/**
 * What a write left there. The entry's value stays: the program may have set another one meanwhile.
 * @param {Entry} entry
 * @param {Uint8Array} data
 * @param {Buffer} context
 * @param {bigint | undefined} expires
 * @param {bigint} [time] where the node tells it
 */
function written(entry, data, context, expires, time = BigInt(Date.now()) * 1000n) {
  Object.assign(inside(entry), {
    context: Buffer.from(context),
    found: [Buffer.from(data)],
    last: 0,
    written: time,
    expires,
    siblings: undefined
  })
}

/** @param {Entry} entry @param {Buffer} context */
function removed(entry, context) {
  Object.assign(inside(entry), {
    context: Buffer.from(context),
    found: [],
    written: undefined,
    expires: OF_THE_TABLE,
    siblings: undefined,
    value: undefined,
    settled: true
  })
}

module.exports = { inside, Entry, settled, encoded, written, removed }
