// CRDTs. docs/client_author.md describes the encoding of their operations.

const { AshlarError, CODES, OutcomeUnknown, Rejected } = require('./errors.js')
const { keyBytes } = require('./values.js')

const MAGIC = Buffer.from('cd6372647401', 'hex')
const STEPS_MAX = 100
const VERBS = { increment: 1, add: 2, remove: 3, assign: 4, clear: 5 }

/** @typedef {{ verb: keyof typeof VERBS, path: string[], argument?: string | Uint8Array | number | bigint }} Step */

/** @param {bigint | number} number @returns {Buffer} */
function varint(number) {
  const out = []
  let left = BigInt(number)
  for (; left > 127n; left >>= 7n) out.push(Number(left & 127n) | 128)
  return Buffer.from([...out, Number(left)])
}

/** @param {Buffer} data */
const sized = data => [varint(data.length), data]

/** @param {number | bigint} by */
function amount(by) {
  if (typeof by === 'number' && !Number.isSafeInteger(by)) throw new Rejected(`the amount added to a counter must be a safe integer or a bigint, not ${by}`)
  const number = BigInt(by)
  if (BigInt.asIntN(64, number) !== number) throw new Rejected('the amount added to a counter must be a 64-bit integer')
  return varint(number >= 0n ? 2n * number : -2n * number - 1n)
}

/**
 * @param {Step['verb']} verb
 * @param {any} argument
 */
function encodeArgument(verb, argument) {
  if (verb === 'clear') return []
  return verb === 'increment' ? [amount(argument)] : sized(keyBytes(argument))
}

/** @param {Step[]} steps @returns {Buffer} */
function encodeSteps(steps) {
  if (steps.length < 1 || steps.length > STEPS_MAX) throw new Rejected(`a CRDT operation must have 1 to ${STEPS_MAX} changes, not ${steps.length}`)
  return Buffer.concat([MAGIC, varint(steps.length), ...steps.flatMap(({ verb, path, argument }) => [
    varint(path.length), ...path.flatMap(name => sized(Buffer.from(name))), Buffer.from([VERBS[verb]]), ...encodeArgument(verb, argument)
  ])])
}

/**
 * @typedef {object} Place access to the key that holds a CRDT
 * @property {(steps: Step[], options?: object, kind?: string) => Promise<Buffer | undefined>} change sends an operation; if `kind` is
 *   given, it returns the new value as read() would
 * @property {(kind: string, options?: object) => Promise<Buffer | undefined>} read reads the encoded value, or undefined if the key does
 *   not exist
 * @property {boolean} [collects] set inside together(), where `change` sends nothing yet
 * @property {import('./values.js').Values<any>} values the table's encoding of values
 */

/**
 * Returns the error for a call that applied its change but could not read the result.
 * @param {any} why
 */
function afterChange(why) {
  const made = new OutcomeUnknown(`the increment was stored and must not be repeated, but the counter's new value could not be read: ${why.message}`,
    why.code, why.tries, why.reason)
  return why instanceof AshlarError ? made : Object.assign(why, { cause: made })
}

/**
 * @param {any} object
 * @param {string} name
 */
const own = (object, name) => object && Object.hasOwn(object, name) ? object[name] : undefined

/**
 * Returns a set's element or a map's register as a string. Throws if it is not UTF-8, which the node sends as {"base64": ...}.
 * @param {any} value
 */
function text(value) {
  if (typeof value === 'string') return value
  throw new Rejected('the value contains bytes that are not valid UTF-8: table.get(key) returns it as JSON, with {"base64": ...} in their place',
    CODES.UNSUPPORTED)
}

/**
 * Throws if a method that opens a CRDT was given a value, as in table.set('k', 'v'), which would otherwise store nothing.
 * @param {string} kind
 * @param {IArguments} given
 */
function onlyOpens(kind, given) {
  if (given.length < 2) return
  throw new Rejected(`${kind}() opens a CRDT ${kind}, and takes only its name. To store a value, use table.put(key, value), ` +
    'or a method of the CRDT, such as add() or assign()')
}

class Merging {
  /**
   * @param {Place} place
   * @param {string[]} path the path to a field of a map, or empty for the key's whole value
   */
  constructor(place, path) {
    this.place = place
    this.path = path
  }

  /**
   * Collects the changes that `change` makes to its argument, and then sends them as one atomic operation.
   * @param {(it: any) => unknown} change
   * @param {object} [options]
   */
  async together(change, options) {
    /** @type {Step[]} */
    const all = []
    const Kind = /** @type {any} */ (this.constructor)
    await change(new Kind({ ...this.place, collects: true, change: async (/** @type {Step[]} */ steps) => void all.push(...steps) }, this.path))
    await this.place.change(all, options)
  }

  /**
   * Reads the decoded value of this CRDT, or of this field of a map.
   * @param {string} kind
   * @param {object} [options]
   * @returns {Promise<any>}
   */
  async read(kind, options) {
    return this.part(kind, await this.place.read(this.path.length ? 'map' : kind, options))
  }

  /**
   * @param {string} kind
   * @param {Buffer | undefined} data the encoded value of the whole key
   */
  part(kind, data) {
    if (data === undefined) return undefined
    const found = JSON.parse(data.toString())
    if (!this.path.length) return found
    const last = this.path.length - 1
    const map = this.path.slice(0, last).reduce((inner, name) => own(inner?.maps, name), found)
    return own(map?.[`${kind}s`], this.path[last])
  }
}

class Counter extends Merging {
  /**
   * @param {number | bigint} [by]
   * @param {object} [options]
   * @returns {Promise<number>}
   */
  async add(by = 1, options) {
    const steps = [{ verb: /** @type {const} */ ('increment'), path: this.path, argument: by }]
    const total = this.part('counter', await this.place.change(steps, options, this.path.length ? 'map' : 'counter'))
    if (total !== undefined || this.place.collects) return total ?? 0
    throw afterChange(new AshlarError('the replicas that responded do not have the counter', CODES.UNAVAILABLE))
  }

  /**
   * @param {object} [options]
   * @returns {Promise<number>}
   */
  async value(options) {
    const found = await this.read('counter', options) ?? 0
    if (Number.isSafeInteger(found)) return found
    throw new Rejected('the counter is too large for a number: table.get(key) returns it as decimal text', CODES.UNSUPPORTED)
  }
}

class MergingSet extends Merging {
  /**
   * @param {string | Uint8Array} element
   * @param {object} [options]
   */
  async add(element, options) {
    await this.place.change([{ verb: 'add', path: this.path, argument: element }], options)
  }

  /**
   * @param {string | Uint8Array} element
   * @param {object} [options]
   */
  async remove(element, options) {
    await this.place.change([{ verb: 'remove', path: this.path, argument: element }], options)
  }

  /**
   * @param {object} [options]
   * @returns {Promise<Set<string>>}
   */
  async value(options) {
    return new Set((await this.read('set', options) ?? []).map(text))
  }
}

/** A top-level register holds a value of the table's type, while a register in a map holds text. */
class Register extends Merging {
  /**
   * @param {any} value
   * @param {object} [options]
   */
  async assign(value, options) {
    const argument = this.path.length ? value : this.place.values.encode(value)
    await this.place.change([{ verb: 'assign', path: this.path, argument }], options)
  }

  /**
   * @param {object} [options]
   * @returns {Promise<any>}
   */
  async value(options) {
    if (!this.path.length) {
      const data = await this.place.read('register', options)
      return data && this.place.values.decode(data)
    }
    const found = await this.read('register', options)
    return found === undefined ? undefined : text(found)
  }
}

class MergingMap extends Merging {
  /** @param {string} field */
  counter(field) {
    onlyOpens('counter', arguments)
    return new Counter(this.place, [...this.path, field])
  }

  /** @param {string} field */
  set(field) {
    onlyOpens('set', arguments)
    return new MergingSet(this.place, [...this.path, field])
  }

  /** @param {string} field */
  register(field) {
    onlyOpens('register', arguments)
    return new Register(this.place, [...this.path, field])
  }

  /** @param {string} field */
  map(field) {
    onlyOpens('map', arguments)
    return new MergingMap(this.place, [...this.path, field])
  }

  /**
   * Removes the field, whatever its type.
   * @param {string} field
   * @param {object} [options]
   */
  async clear(field, options) {
    await this.place.change([{ verb: 'clear', path: [...this.path, field] }], options)
  }

  /** @param {object} [options] */
  async value(options) {
    return { counters: {}, maps: {}, registers: {}, sets: {}, ...await this.read('map', options) }
  }
}

exports.encodeSteps = encodeSteps
exports.afterChange = afterChange
exports.onlyOpens = onlyOpens
exports.Counter = Counter
exports.MergingSet = MergingSet
exports.Register = Register
exports.MergingMap = MergingMap
