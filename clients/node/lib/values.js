// Converts between the application's values and stored bytes.

const { Rejected } = require('./errors.js')

/**
 * `encode` returns a copy, because the application may change its value before it is sent.
 * @template T
 * @typedef {{ encode: (value: T) => Uint8Array, decode: (data: Buffer) => T }} Values
 */

/** @param {unknown} value @param {string} wanted */
function another(value, wanted) {
  const type = value === null ? 'null' : Array.isArray(value) ? 'an array' : typeof value
  return new Rejected(`the value is ${type}, but the table was opened for ${wanted}: open it with values: ` +
    "'text' for strings, 'json' for anything that JSON.stringify accepts, or { encode, decode }")
}

/**
 * A replacer for JSON.stringify, which would write a Map or a Set as {}.
 * @param {string} _name
 * @param {unknown} value
 */
function rejectCollections(_name, value) {
  if (value instanceof Map) throw new Rejected('JSON would store a Map as {}: convert it with Object.fromEntries(map)')
  if (value instanceof Set) throw new Rejected('JSON would store a Set as {}: convert it with [...set]')
  return value
}

/** @type {{ [name: string]: Values<any> }} */
const KNOWN = {
  bytes: {
    encode(value) {
      if (!(value instanceof Uint8Array)) throw another(value, 'bytes')
      return Buffer.from(value)
    },
    decode: data => Buffer.from(data)
  },
  text: {
    encode(value) {
      if (typeof value !== 'string') throw another(value, 'text')
      return Buffer.from(value)
    },
    decode: data => data.toString()
  },
  json: {
    encode(value) {
      if (typeof value?.then === 'function' && typeof value.toJSON !== 'function') throw new Rejected('the value is a promise: await it first')
      const text = JSON.stringify(value, rejectCollections)
      if (text === undefined) throw another(value, 'JSON')
      return Buffer.from(text)
    },
    decode: data => JSON.parse(data.toString())
  }
}

/** @param {string | Values<any>} [kind] @returns {Values<any>} */
function valuesOf(kind = 'bytes') {
  if (typeof kind === 'object' && typeof kind.encode === 'function' && typeof kind.decode === 'function') {
    const { encode, decode } = kind
    return {
      encode(value) {
        const data = encode(value)
        if (!(data instanceof Uint8Array)) throw new Rejected('values.encode must return a Uint8Array')
        return Buffer.from(data)
      },
      decode: data => decode(Buffer.from(data))
    }
  }
  const known = typeof kind === 'string' && Object.hasOwn(KNOWN, kind) ? KNOWN[kind] : undefined
  if (!known) throw new Rejected(`values must be 'bytes', 'text', 'json' or { encode, decode }, not ${String(kind)}`)
  return known
}

/**
 * Returns a copy of a key as bytes. A string is encoded as UTF-8.
 * @param {string | Uint8Array} key
 * @returns {Buffer}
 */
function keyBytes(key) {
  if (typeof key === 'string') return Buffer.from(key)
  if (key instanceof Uint8Array) return Buffer.from(key)
  throw new Rejected(`a key must be a string or a Uint8Array, not ${typeof key}`)
}

/**
 * Returns the items of an argument that must be a list. A single key is iterable too, but its characters are not meant.
 * @template T
 * @param {Iterable<T>} list
 * @param {string} wanted
 * @returns {T[]}
 */
function itemsOf(list, wanted) {
  if (typeof list === 'string' || list instanceof Uint8Array) throw new Rejected(`expected ${wanted}, not a single key`)
  return [...list]
}

module.exports = { valuesOf, keyBytes, itemsOf }
