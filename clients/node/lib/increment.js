// The atomic increment of serial tables.

const api = require('./api.js')
const { NotANumber, OutOfBounds, Overflow, Rejected } = require('./errors.js')

/** @typedef {import('./table.js').WriteOptions & { min?: number | bigint, max?: number | bigint }} IncrementOptions */

const SAFE = BigInt(Number.MAX_SAFE_INTEGER)
const NOT_APPLIED = 'the increment was not applied, because'

/** @param {bigint} value */
const isSafe = value => value >= -SAFE && value <= SAFE

/** @param {string} name @param {unknown} given */
function integer(name, given) {
  if (typeof given === 'bigint' && BigInt.asIntN(64, given) === given) return given
  if (typeof given === 'number' && Number.isSafeInteger(given)) return BigInt(given)
  throw new Rejected(`${name} must be a safe integer or a 64-bit bigint, not ${typeof given === 'string' ? 'a string' : String(given)}`)
}

/** The validated arguments of one increment. The results are bigints if the amount is a bigint, and otherwise numbers. */
class Increment {
  /** @param {unknown} by @param {IncrementOptions | undefined} options */
  constructor(by, options) {
    this.options = options
    this.wide = typeof by === 'bigint'
    this.by = integer('the amount', by)
    this.min = options?.min === undefined ? undefined : integer('min', options.min)
    this.max = options?.max === undefined ? undefined : integer('max', options.max)
    if (this.min !== undefined && this.max !== undefined && this.min > this.max) {
      throw new Rejected(`min (${this.min}) must not be greater than max (${this.max})`)
    }
    if (!this.wide && !(isSafe(this.min ?? 0n) && isSafe(this.max ?? 0n))) {
      throw new Rejected('a bound beyond Number.MAX_SAFE_INTEGER requires a bigint as the amount')
    }
  }

  /**
   * @param {import('./requests.js').Requests} requests
   * @param {Buffer} key
   * @param {import('./limit.js').Limit} limit
   * @returns {Promise<{ value: number | bigint, expiresInMs: number | undefined }>}
   */
  async apply(requests, key, limit) {
    await requests.onlySerial('increment', key, this.options, limit)
    const { good } = await requests.call('increment', key, this.options, limit, {
      write: true,
      achieved: api.IncrementResponse.achieved,
      settled: value => this.#typed(value),
      fields: (writer, request) => {
        writer.i64(api.IncrementRequest.amount, this.by)
        // Without explicit bounds, the node is told to refuse a result outside JavaScript's safe integers, before anything is written.
        writer.i64(api.IncrementRequest.min, this.min ?? (this.wide ? undefined : -SAFE))
        writer.i64(api.IncrementRequest.max, this.max ?? (this.wide ? undefined : SAFE))
        writer.i64(api.IncrementRequest.ttl_s, this.options?.ttl)
        request(api.IncrementRequest.options)
        writer.i64(api.IncrementRequest.ttl_ms, this.options?.ttlMs)
        writer.flag(api.IncrementRequest.adds_ttl, this.options?.ttl ? true : undefined)
      }
    })
    const left = good[api.IncrementResponse.expires_in_ms]
    return this.#result(good[api.IncrementResponse.outcome], good[api.IncrementResponse.value] ?? 0n, left === undefined ? undefined : Number(left))
  }

  /** @param {bigint} value */
  #typed(value) {
    return this.wide ? value : Number(value)
  }

  /** @param {number} outcome @param {bigint} value @param {number | undefined} expiresInMs */
  #result(outcome, value, expiresInMs) {
    switch (outcome) {
      case api.INCREMENT_APPLIED: return { value: this.#typed(value), expiresInMs }
      case api.INCREMENT_OUT_OF_BOUNDS: throw this.#outOfBounds(value, expiresInMs)
      case api.INCREMENT_OVERFLOW: throw new Overflow(`${NOT_APPLIED} the result would not fit into a signed 64-bit integer`)
      case api.INCREMENT_NOT_A_NUMBER: throw new NotANumber(`${NOT_APPLIED} the key's value is not a 64-bit decimal integer`)
      default: throw new Rejected(`the increment was not applied, for a reason that this library does not know (outcome ${outcome})`)
    }
  }

  /** @param {bigint} current @param {number | undefined} expiresInMs */
  #outOfBounds(current, expiresInMs) {
    const below = this.min !== undefined && current + this.by < this.min
    const above = this.max !== undefined && current + this.by > this.max
    if (!this.wide && !((below || above) && isSafe(current))) {
      return new Overflow(`${NOT_APPLIED} the counter would be beyond Number.MAX_SAFE_INTEGER: pass the amount as a bigint`)
    }
    const bound = below ? `below the minimum of ${this.min}` : `above the maximum of ${this.max}`
    return new OutOfBounds(`${NOT_APPLIED} the result would be ${bound}`, this.#typed(current), expiresInMs)
  }
}

exports.Increment = Increment
