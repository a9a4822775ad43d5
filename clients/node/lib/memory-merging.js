// The CRDTs of the in-memory store. With a single node, operations are applied in sequence and never need to be merged.

const { CODES, Rejected } = require('./errors.js')

/**
 * @typedef {{ path: string[], kind: string, element: Buffer, number: bigint, value?: any }} Leaf a field or an element of a set, with the
 *   number of its last change
 */
/** @typedef {Map<string, Leaf>} Leaves */
/** @typedef {{ path: string[], verb: number, argument: any }} Step */

const MAGIC_BYTES = 6
const KINDS = ['', 'counter', 'set', 'set', 'register', '']
const MOST = 2n ** 63n - 1n
// A node's default size limit for a CRDT, and the overhead of each element or field, in bytes.
const [VALUE_BYTES_MAX, LEAF_BYTES] = [1 << 20, 8]
const NOTHING = Buffer.alloc(0)

/** @param {string} why */
const refused = why => new Rejected(why, CODES.INVALID_REQUEST)

/**
 * Decodes a CRDT operation. docs/client_author.md describes the encoding.
 * @param {Buffer} data
 * @returns {Step[]}
 */
function stepsOf(data) {
  let at = MAGIC_BYTES
  const varint = () => {
    let out = 0n
    for (let shift = 0n; ; shift += 7n) {
      const byte = data[at++]
      out |= BigInt(byte & 127) << shift
      if (byte < 128) return out
    }
  }
  const sized = () => {
    const size = Number(varint())
    at += size
    return Buffer.from(data.subarray(at - size, at))
  }
  return Array.from({ length: Number(varint()) }, () => {
    const path = Array.from({ length: Number(varint()) }, () => {
      const name = sized()
      if (!name.length || name.length > 255) throw refused('a name in a path must have 1 to 255 bytes')
      return name.toString()
    })
    if (path.length > 8) throw refused('a path can have at most 8 names')
    const verb = data[at++]
    const number = verb === 1 ? varint() : 0n
    return { path, verb, argument: verb === 1 ? (number & 1n ? -(number >> 1n) - 1n : number >> 1n) : verb < 5 ? sized() : undefined }
  })
}

/** @param {Leaves} leaves */
function kindOf(leaves) {
  const [first] = leaves.values()
  return first ? first.path.length ? 'map' : first.kind : ''
}

/** @param {string[]} path @param {string} kind @param {Buffer} [element] */
const nameOf = (path, kind, element = NOTHING) => JSON.stringify([path, kind, element.toString('latin1')])

/** @param {Leaves} before @param {Step[]} steps @param {bigint} number @returns {Leaves} */
function changed(before, steps, number) {
  const out = new Map(before)
  for (const { path, verb, argument } of steps) {
    const kind = path.length ? 'map' : KINDS[verb]
    const there = kindOf(out)
    if (there && there !== kind) throw refused(`the key holds a ${there}, not a ${kind}`)
    const field = { path, kind: KINDS[verb], element: verb === 2 || verb === 3 ? argument : NOTHING, number }
    const name = nameOf(path, field.kind, field.element)
    if (verb === 1) {
      const value = (out.get(name)?.value ?? 0n) + argument
      if (value > MOST || value < -MOST - 1n) throw refused('the counter would overflow 64 bits')
      out.set(name, { ...field, value })
    } else if (verb === 2) out.set(name, field)
    else if (verb === 3) out.delete(name)
    else if (verb === 4) out.set(name, { ...field, value: argument })
    else for (const [one, leaf] of out) if (path.every((part, at) => leaf.path[at] === part)) out.delete(one)
  }
  if (storedBytes(out) > Math.max(VALUE_BYTES_MAX, storedBytes(before))) {
    throw refused(`the value would take about ${storedBytes(out)} bytes, over the limit of ${VALUE_BYTES_MAX} (crdt.entry_bytes_max)`)
  }
  return out
}

/**
 * Estimates the size of a CRDT on a node, which stores everything twice: as CRDT state, and as the text that reads return.
 * @param {Leaves} leaves
 */
function storedBytes(leaves) {
  let sum = 0
  for (const { path, kind, element, value } of leaves.values()) {
    sum += 2 * (Buffer.byteLength(path.join('')) + element.length + (kind === 'register' ? value.length : 0)) + LEAF_BYTES
  }
  return sum
}

/**
 * Returns the data as text, or as a base64 object if it is not valid UTF-8.
 * @param {Buffer} data
 */
function plain(data) {
  const text = data.toString()
  return Buffer.from(text).equals(data) ? text : { base64: data.toString('base64') }
}

/** @param {[string, any]} a @param {[string, any]} b */
const byName = ([a], [b]) => Buffer.compare(Buffer.from(a), Buffer.from(b))

/**
 * Like JSON.stringify, but also handles bigints and Maps.
 * @param {any} value
 * @returns {string}
 */
function json(value) {
  if (typeof value === 'bigint') return String(value)
  if (Array.isArray(value)) return `[${value.map(json).join()}]`
  if (value instanceof Map) return `{${[...value].sort(byName).map(([name, one]) => `${JSON.stringify(name)}:${json(one)}`).join()}}`
  return JSON.stringify(value)
}

/**
 * Returns the map's value for `name`, after inserting `made` if there is none.
 * @template T
 * @param {Map<string, any>} map
 * @param {string} name
 * @param {T} made
 * @returns {T}
 */
function under(map, name, made) {
  if (!map.has(name)) map.set(name, made)
  return map.get(name)
}

/**
 * Renders a CRDT as a read returns it.
 * @param {Leaves} leaves
 * @returns {Buffer}
 */
function shown(leaves) {
  const all = [...leaves.values()].sort((a, b) => Buffer.compare(a.element, b.element))
  const kind = kindOf(leaves)
  if (kind === 'register') return all[0].value
  if (kind === 'counter') return Buffer.from(String(all[0].value))
  if (kind === 'set') return Buffer.from(json(all.map(one => plain(one.element))))
  /** @type {Map<string, any>} */
  const out = new Map()
  for (const { path, kind, element, value } of all) {
    let at = out
    for (const name of path.slice(0, -1)) at = under(under(at, 'maps', new Map()), name, new Map())
    const fields = under(at, `${kind}s`, new Map())
    const name = path[path.length - 1]
    if (kind === 'set') under(fields, name, /** @type {any[]} */ ([])).push(plain(element))
    else fields.set(name, kind === 'register' ? plain(value) : value)
  }
  return Buffer.from(json(out))
}

module.exports = { changed, kindOf, shown, stepsOf }
