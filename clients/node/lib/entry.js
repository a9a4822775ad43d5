// The result of a read: a key's versions, and the causal context that the next write needs.

const api = require('./api.js')
const { Rejected, SiblingsError } = require('./errors.js')
const { NEVER, OF_THE_TABLE } = require('./expiry.js')

const [VALUE, WRITTEN, EXPIRES] = [api.VersionValue.value, api.VersionValue.written_us, api.VersionValue.expires_us]

/** @typedef {import('./wire.js').Fields} Fields */
/**
 * @typedef {{ store: import('./caller.js').Caller, name: string, values: import('./values.js').Values<any>, merge?: 'latest' | ((all:
 *   any[]) => any) }} Kind the table that an entry belongs to, and how its values are decoded and merged
 */

/**
 * The private state of an entry. It is hidden so that an application cannot use a causal context with another key.
 * @typedef {object} Inside
 * @property {Kind} kind
 * @property {Buffer} key
 * @property {Buffer} context
 * @property {Buffer[]} found the distinct values
 * @property {number} last the index in `found` of the latest value; ties are broken by value, so that all clients agree
 * @property {bigint | undefined} written the write time in microseconds since 1970
 * @property {bigint | undefined} expires the expiry time in microseconds since 1970, NEVER or OF_THE_TABLE
 * @property {any[] | undefined} siblings the decoded values of `found`
 * @property {any} value
 * @property {boolean} hasValue whether `value` has been computed or assigned
 * @property {boolean} degraded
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
   * @param {Fields[]} versions the VersionValue structs of the response
   * @param {Buffer} context
   * @param {boolean} [degraded]
   */
  constructor(kind, key, versions, context, degraded = false) {
    // The values are copied, because a slice would keep the whole receive buffer alive.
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
      hasValue: false,
      degraded
    }
    if (versions.length > 1) {
      // A retried write may have been stored twice, so equal values are deduplicated.
      this.#inside.found = found.filter((one, at) => found.findIndex(other => one.equals(other)) === at)
      const last = versions.reduce((a, b) =>
        (b[WRITTEN] ?? 0n) > (a[WRITTEN] ?? 0n) || (b[WRITTEN] === a[WRITTEN] && Buffer.compare(b[VALUE], a[VALUE]) > 0) ? b : a)
      this.#inside.last = this.#inside.found.findIndex(one => one.equals(last[VALUE]))
      this.#inside.written = latest(versions.map(one => one[WRITTEN]))
      // A merged value expires with its longest-lived sibling. With merge: 'latest', the winning sibling keeps its own expiry instead.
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

  get degraded() {
    return this.#inside.degraded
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
    if (!this.#inside.hasValue) this.value = resolvedValue(this)
    return this.#inside.value
  }

  set value(value) {
    this.#inside.value = value
    this.#inside.hasValue = true
  }

  /** @param {any} other */
  valueOr(other) {
    return this.exists ? this.value : other
  }

  [Symbol.for('nodejs.util.inspect.custom')]() {
    const { key, exists, siblings, written, expires } = this
    const { hasValue, value, degraded } = this.#inside
    return { key, exists, ...hasValue ? { value } : { siblings }, written, expires, ...degraded && { degraded } }
  }
}

/**
 * Builds the entry of a GetResponse or a MultiGetItem.
 * @param {Kind} kind
 * @param {Buffer} key
 * @param {Fields} found
 * @param {{ values: number, context: number, achieved: number, degraded: number }} at the field IDs of `found`
 */
function entryOf(kind, key, found, at) {
  // Nodes before 1.0.0 do not send the flag.
  const degraded = found[at.degraded] ?? found[at.achieved]?.[api.Achieved.owners] < found[at.achieved]?.[api.Achieved.needed]
  return new Entry(kind, key, found[at.values], found[at.context], degraded)
}

/** @param {bigint[]} times */
const latest = times => times.reduce((last, one) => one > last ? one : last, 0n)

/**
 * Returns the entry's value, merging any siblings.
 * @param {Entry} entry
 * @param {boolean} [latest] if the table has no `merge`, pick the newest sibling instead of throwing a SiblingsError
 */
function resolvedValue(entry, latest) {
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
 * Updates an entry after a successful write. Its `value` is left alone, because the application may have assigned another in the meantime.
 * @param {Entry} entry
 * @param {Uint8Array} data
 * @param {Buffer} context
 * @param {bigint | undefined} expires
 * @param {bigint} [time] the write time, if the node has reported it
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
    hasValue: true
  })
}

exports.inside = inside
exports.Entry = Entry
exports.entryOf = entryOf
exports.resolvedValue = resolvedValue
exports.encoded = encoded
exports.written = written
exports.removed = removed
