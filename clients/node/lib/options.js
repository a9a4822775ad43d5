// Validates options. An unknown option is an error, because a misspelt TTL would otherwise be ignored silently.

const api = require('./api.js')
const { Rejected } = require('./errors.js')

const TIMEOUT_MOST_MS = 60_000
const SHARES_MAX = 65_536

/**
 * The API's numbers for the consistency levels.
 * @type {Map<unknown, number>}
 */
const LEVELS = new Map([['one', api.LEVEL_ONE], ['two', api.LEVEL_TWO], ['three', api.LEVEL_THREE], ['quorum', api.LEVEL_QUORUM],
  ['all', api.LEVEL_ALL], ['local_one', api.LEVEL_LOCAL_ONE], ['local_quorum', api.LEVEL_LOCAL_QUORUM],
  ['each_quorum', api.LEVEL_EACH_QUORUM], ['any', api.LEVEL_ANY]])

/**
 * Returns a consistency level with its name in lower case.
 * @template T
 * @param {T} level
 */
const standardLevel = level => typeof level === 'string' ? level.toLowerCase() : level

/** The session store's private option of save(), which asks for the higher size limit of a value that was merged from siblings. */
const IS_MERGED = Symbol('isMerged')
/** The session store's private option of a table. Every read then has a strict quorum, and a write fails if the read before it does. */
const STRICT_READS = Symbol('strictReads')

const OF_A_CALL = ['timeout', 'signal', 'consistency', 'ownersOnly']
const OF_A_RANGE = [...OF_A_CALL, 'prefix', 'from', 'to']
/** The options that each kind of call accepts. */
const OPTIONS = {
  connect: ['timeout', 'consistency', 'ownersOnly', 'datacentre', 'connections', 'tls', 'user', 'password', 'onCall', 'trace', 'around', 'addresses'],
  table: ['values', 'merge', 'timeout', 'consistency', 'ownersOnly'],
  read: OF_A_CALL,
  write: [...OF_A_CALL, 'ttl', 'ttlMs'],
  increment: [...OF_A_CALL, 'ttl', 'ttlMs', 'min', 'max'],
  get: [...OF_A_CALL, 'touchMs'],
  range: OF_A_RANGE,
  scan: [...OF_A_RANGE, 'reverse', 'limit'],
  page: [...OF_A_RANGE, 'reverse', 'limit', 'after'],
  changes: [...OF_A_CALL, 'since', 'share', 'fromNow', 'follow'],
  lock: ['timeout', 'signal', 'ttl', 'ttlMs', 'waitMs'],
  settle: ['timeout', 'signal'],
  ping: ['timeout', 'signal'],
  createTable: ['resolver', 'groupBy', 'replicas', 'ttl', 'ttlMs', 'admin', 'timeout', 'signal']
}

/** @type {{ [name: string]: (value: any) => string | false }} */
const WRONG = {
  timeout: value => !(value > 0 && value <= TIMEOUT_MOST_MS) && `must be a positive number of milliseconds, at most ${TIMEOUT_MOST_MS}`,
  consistency: value => !(LEVELS.has(standardLevel(value)) || (Number.isInteger(value) && value > 0)) &&
    `must be a number of replicas or one of ${[...LEVELS.keys()].join(', ')}`,
  ownersOnly: value => typeof value !== 'boolean' && 'must be true or false',
  connections: value => !(Number.isInteger(value) && value > 0) && 'must be a positive integer',
  replicas: value => !(Number.isInteger(value) && value > 0) && 'must be a positive integer',
  ttl: value => !(Number.isSafeInteger(value) && value >= 0) && 'must be a whole number of seconds, or 0 for no expiry',
  ttlMs: value => !(value >= 0 && Number.isSafeInteger(Math.ceil(value))) && 'must be a number of milliseconds, or 0 for no expiry',
  touchMs: value => !(value > 0 && Number.isSafeInteger(Math.ceil(value))) && 'must be a positive number of milliseconds',
  waitMs: value => !(value >= 0) && 'must be a number of milliseconds, or 0 for a single attempt',
  limit: value => !(Number.isInteger(value) && value > 0) && 'must be a positive integer',
  share: value => !(Array.isArray(value) && value.length === 2 && value.every(Number.isInteger) && value[0] >= 1 && value[0] <= value[1] && value[1] <= SHARES_MAX) &&
    `must be [number, count], such as [3, 8], with a number from 1 to count and a count of at most ${SHARES_MAX}`,
  merge: value => !(value === null || typeof value === 'function' || value === 'latest') && "must be 'latest' or a function that merges siblings"
}

/**
 * Returns the options with the TTL rounded up to whole seconds in `ttl`. `ttlMs` is kept, and sent as well, only if
 * the TTL has a fraction of a second.
 * @template {{ ttl?: number, ttlMs?: number }} T
 * @param {T | undefined} options
 * @returns {T | undefined}
 */
function inSeconds(options) {
  if (options?.ttlMs === undefined) return options
  if (options.ttl !== undefined) throw new Rejected('specify either ttl (in seconds) or ttlMs (in milliseconds), not both')
  const ms = Math.ceil(options.ttlMs)
  return { ...options, ttl: Math.ceil(ms / 1000), ttlMs: ms % 1000 ? ms : undefined }
}

/**
 * @param {{ [name: string]: any } | undefined} options
 * @param {keyof typeof OPTIONS} where
 */
function check(options, where) {
  // The loop below would ignore a number, a date or a callback, such as the 60 in put(key, value, 60).
  if (options !== undefined && options !== null && Object.prototype.toString.call(options) !== '[object Object]') {
    const given = typeof options === 'object' ? options.constructor.name : typeof options
    throw new Rejected(`the options must be an object, not a value of type ${given}: the ${where} options are ${OPTIONS[where].join(', ')}`)
  }
  for (const name in options) {
    if (!OPTIONS[where].includes(name)) {
      throw new Rejected(`unknown option ${name}: the ${where} options are ${OPTIONS[where].join(', ')}`)
    }
    const wrong = options[name] !== undefined && WRONG[name]?.(options[name])
    if (wrong) throw new Rejected(`${name} ${wrong}, not ${options[name]}`)
  }
}

module.exports = { IS_MERGED, LEVELS, OPTIONS, STRICT_READS, check, inSeconds, standardLevel }
