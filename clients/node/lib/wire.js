// The subset of Thrift's framed binary protocol that Ashlar's API needs. Requests are written field by field. A response is decoded into
// {field ID: value}, so it may contain fields that this library does not know. api.js names Ashlar's field IDs; the numbers in this file
// are Thrift's own.

const api = require('./api.js')
const { reasonOfOlderNode } = require('./errors.js')

const BOOL = 2
const I32 = 8
const I64 = 10
const BYTES = 11
const STRUCT = 12
const LIST = 15

/** Maps the Thrift types that the API does not use (byte, double, i16) to their sizes, so that such fields can be skipped. */
const OTHERS = new Map([[3, 1], [4, 8], [6, 2]])

/** @typedef {{ [field: number]: any }} Fields */

/** The received bytes are not a valid response, so the connection must be closed. */
class Damaged extends Error {}

class Writer {
  /** @param {number} size the initial capacity in bytes; the buffer grows if needed */
  constructor(size) {
    this.data = Buffer.allocUnsafe(size)
    this.at = 0
  }

  /** @param {number} size */
  #room(size) {
    if (this.at + size <= this.data.length) return
    const larger = Buffer.allocUnsafe(2 * (this.at + size))
    larger.set(this.data.subarray(0, this.at))
    this.data = larger
  }

  /** @param {number} type @param {number} id @param {number} size the bytes to reserve for the field's value */
  #head(type, id, size) {
    this.#room(size + 3)
    this.data[this.at] = type
    this.data[this.at + 1] = 0
    this.data[this.at + 2] = id
    this.at += 3
  }

  /** @param {Uint8Array} value */
  #string(value) {
    this.#room(value.length + 4)
    this.at = this.data.writeInt32BE(value.length, this.at)
    this.data.set(value, this.at)
    this.at += value.length
  }

  /** @param {number} id @param {Uint8Array | undefined} value undefined omits the field, here and in the methods below */
  bytes(id, value) {
    if (value === undefined) return
    this.#head(BYTES, id, value.length + 4)
    this.#string(value)
  }

  /** @param {number} id @param {number | undefined} value */
  i32(id, value) {
    if (value === undefined) return
    this.#head(I32, id, 4)
    this.at = this.data.writeInt32BE(value, this.at)
  }

  /** @param {number} id @param {number | bigint | undefined} value */
  i64(id, value) {
    if (value === undefined) return
    this.#head(I64, id, 8)
    this.at = this.data.writeBigInt64BE(BigInt(value), this.at)
  }

  /** @param {number} id @param {boolean | undefined} value */
  flag(id, value) {
    if (value === undefined) return
    this.#head(BOOL, id, 1)
    this.data[this.at++] = value ? 1 : 0
  }

  /** @param {number} id the ID of a struct field; write its fields next, and then call stop() */
  struct(id) {
    this.#head(STRUCT, id, 0)
  }

  stop() {
    this.#room(1)
    this.data[this.at++] = 0
  }

  /** @param {number} id @param {Uint8Array[]} values */
  strings(id, values) {
    this.#head(LIST, id, 5)
    this.data[this.at++] = BYTES
    this.at = this.data.writeInt32BE(values.length, this.at)
    for (const value of values) this.#string(value)
  }

  /** @template T @param {number} id @param {T[]} items @param {(item: T) => void} write writes the fields of one item */
  structs(id, items, write) {
    this.#head(LIST, id, 5)
    this.data[this.at++] = STRUCT
    this.at = this.data.writeInt32BE(items.length, this.at)
    for (const item of items) {
      write(item)
      this.stop()
    }
  }

  /**
   * Begins a request. Write the fields of its struct next, and then call end().
   * @param {string} call
   * @param {number} number
   */
  begin(call, number) {
    this.#room(call.length + 24)
    this.at = this.data.writeInt32BE(0x80010001 | 0, 4)
    this.at = this.data.writeInt32BE(call.length, this.at)
    this.at += this.data.write(call, this.at, 'latin1')
    this.at = this.data.writeInt32BE(number, this.at)
    this.struct(1)
  }

  /** Finishes the request and returns its frame. */
  end() {
    this.stop()
    this.stop()
    this.data.writeInt32BE(this.at - 4, 0)
    return this.data.subarray(0, this.at)
  }
}

class Reader {
  /** @param {Buffer} data */
  constructor(data) {
    this.data = data
    this.at = 0
  }

  number() {
    const at = this.at
    this.at += 4
    return this.data.readInt32BE(at)
  }

  bytes() {
    const size = this.number()
    const at = this.at
    if (size < 0 || at + size > this.data.length) throw new Damaged('malformed response')
    this.at += size
    return this.data.subarray(at, at + size)
  }

  /** @returns {Fields} */
  struct() {
    /** @type {Fields} */
    const out = {}
    for (;;) {
      const type = this.data.readUInt8(this.at)
      if (type === 0) break
      const id = this.data.readInt16BE(this.at + 1)
      this.at += 3
      out[id] = this.value(type)
    }
    this.at += 1
    return out
  }

  /** @param {number} type @returns {any} */
  value(type) {
    switch (type) {
      case BYTES: return this.bytes()
      case I32: return this.number()
      case STRUCT: return this.struct()
      case BOOL: return this.data.readUInt8(this.at++) !== 0
      case I64: {
        const at = this.at
        this.at += 8
        return this.data.readBigInt64BE(at)
      }
      case 14: // a set
      case LIST: {
        const out = []
        const kind = this.data.readUInt8(this.at++)
        for (let left = this.number(); left > 0; --left) out.push(this.value(kind))
        return out
      }
      case 13: { // a map
        const key = this.data.readUInt8(this.at++)
        const value = this.data.readUInt8(this.at++)
        for (let left = this.number(); left > 0; --left) {
          this.value(key)
          this.value(value)
        }
        return undefined
      }
      default: {
        const size = OTHERS.get(type)
        if (size === undefined || this.at + size > this.data.length) throw new Damaged(`malformed response: unknown field type ${type}`)
        this.at += size
        return undefined
      }
    }
  }
}

/**
 * @typedef {object} Answer
 * @property {number} number the sequence number of the request
 * @property {Fields | undefined} good the response
 * @property {Fields | undefined} bad the StoreError
 * @property {string | undefined} refused the message of a TApplicationException, which means that the node does not know the call
 */

/**
 * Decodes a frame without its length prefix.
 * @param {Buffer} data
 * @returns {Answer}
 */
function read(data) {
  try {
    const reader = new Reader(data)
    const head = reader.number()
    reader.at = 8 + data.readUInt32BE(4) // Skip the name of the call.
    const number = reader.number()
    const result = reader.struct()
    if (reader.at === data.length) {
      if (head === (0x80010002 | 0) && (result[0] || result[1])) return { number, good: result[0], bad: result[1], refused: undefined }
      if (head === (0x80010003 | 0)) return { number, good: undefined, bad: undefined, refused: String(result[1]) }
    }
  } catch (why) {
    if (!(why instanceof RangeError || why instanceof Damaged)) throw why
  }
  throw new Damaged('malformed response')
}

/**
 * @typedef {object} Refusal
 * @property {number} code
 * @property {string} [reason] absent if the library itself has found the error, and the code says it all
 * @property {string} why
 * @property {boolean} landed whether the write may have been applied
 * @property {number} afterMs the pause before a retry that the node has asked for, or 0
 * @property {bigint} [epoch] the epoch of the node's cluster metadata, if the node has reported it
 */

/** @param {string | undefined} detail @returns {Refusal} */
const unknownCall = detail =>
  ({ code: api.ERROR_UNSUPPORTED, why: `the node runs an older release that does not support this call: ${detail}`, landed: false, afterMs: 0 })

/**
 * Decodes the error of a response that is not a success.
 * @param {Answer} answer
 * @returns {Refusal}
 */
function refusalOf({ bad, refused }) {
  if (!bad) return unknownCall(refused)
  const code = bad[api.StoreError.error_code]
  const why = String(bad[api.StoreError.detail])
  const landed = bad[api.StoreError.may_have_landed] ?? false
  const reason = bad[api.StoreError.reason]?.toString() || reasonOfOlderNode(code, why, landed)
  const epoch = bad[api.StoreError.achieved]?.[api.Achieved.epoch]
  return { code, reason, why, landed, afterMs: bad[api.StoreError.retry_after_ms] ?? 0, epoch }
}

exports.Damaged = Damaged
exports.Reader = Reader
exports.Writer = Writer
exports.read = read
exports.refusalOf = refusalOf
