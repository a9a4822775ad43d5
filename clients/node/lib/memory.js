// The in-memory store behind the address `memory://`, which simulates a single node for the tests of applications. It handles the same
// requests as a real node, so the rest of the library runs unchanged. tests/process/cases_memory.py compares the two.

const api = require('./api.js')
const { GET, PUT } = require('./batch.js')
const { Caller } = require('./caller.js')
const { AshlarError, CODES, Rejected, Unavailable } = require('./errors.js')
const { SPARE } = require('./expiry.js')
const { cancelled } = require('./failure.js')
const { FEED_LEVELS } = require('./feed.js')
const { standardLevel } = require('./options.js')
const { nextTurn } = require('./limit.js')
const { Cell, now, sawNothing } = require('./memory-cell.js')
const { MemoryFeed } = require('./memory-feed.js')
const { incremented } = require('./memory-increment.js')
const { changed, kindOf, shown, stepsOf } = require('./memory-merging.js')
const { Reader, Writer } = require('./wire.js')

const ADDRESS = 'memory://'
const RESOLVERS = ['dotted_version_vector', 'vector_clock', 'last_write_wins', 'crdt', 'serial']
const ONE_VALUE = ['last_write_wins', 'serial']
const PAGE = '\xa5page' // a scan's page token is this prefix followed by the last key returned

// The default limits of a node.
const [ENTRY_BYTES, ENTRY_BYTES_MIN, ENTRY_BYTES_MAX] = [10 * 1024, 64, 4 << 20]
const [MERGED_ENTRIES, MERGED_BYTES_MAX] = [100, 2 << 20] // A merged value may be as large as this many entries, up to this size.
const SIBLINGS_MAX = 100
const TABLES_MAX = 1024
const TTL_MAX = 1000n * 366n * 86_400n

const MAGIC = Buffer.from('cd6372647401', 'hex')
const HELLO = { [api.HelloResponse.batch_max]: 1000, [api.HelloResponse.frame_bytes_max]: 4 << 20 }
const TABLE = api.GetRequest.table // The table's name has this field ID in every request.
const KEY = api.GetRequest.key // The key has this field ID in every single-key request.
const NOTHING = Buffer.alloc(0)

/** @typedef {import('./wire.js').Fields} Fields */
/** @typedef {import('./memory-cell.js').Version} Version */

/** @param {string} why @param {number} [code] */
const refused = (why, code = CODES.INVALID_REQUEST) => new Rejected(why, code)
/** @param {string} reason @param {string} why @param {number} [code] */
const refusedAs = (reason, why, code) => new Rejected(why, code, [], reason)

/** @param {Version} version @param {boolean} withoutValue @returns {Fields} */
function fieldsOf({ value, written, expires, leaves }, withoutValue) {
  return {
    [api.VersionValue.value]: withoutValue ? NOTHING : leaves ? shown(leaves) : value,
    [api.VersionValue.written_us]: written,
    [api.VersionValue.expires_us]: expires || undefined,
    [api.VersionValue.kind]: Buffer.from(leaves ? kindOf(leaves) : 'plain')
  }
}

class Kept {
  /** @type {Map<string, Cell>} */
  cells = new Map()

  /** @param {string} resolver @param {bigint} ttl @param {string} separator */
  constructor(resolver = '', ttl = 0n, separator = '') {
    this.separator = separator
    this.resolver = resolver
    this.ttl = ttl
    this.feed = new MemoryFeed(key => this.groupOf(key))
  }

  /** @param {string} key */
  groupOf(key) {
    return (this.separator && key.split(this.separator)[0]) || key
  }

  /** @param {string} key @param {boolean} [withoutValues] @returns {Fields} a ScanEntry */
  listed(key, withoutValues = false) {
    const cell = this.cells.get(key) ?? new Cell()
    return {
      [api.ScanEntry.key]: Buffer.from(key, 'latin1'),
      [api.ScanEntry.values]: cell.alive().map(one => fieldsOf(one, withoutValues)),
      [api.ScanEntry.context]: cell.context()
    }
  }

  /** @param {Buffer} key */
  cell(key) {
    const name = key.toString('latin1')
    let cell = this.cells.get(name)
    if (!cell) this.cells.set(name, cell = new Cell())
    return cell
  }

  /**
   * Compares two keys for a scan. As on real nodes, keys are in order only within a key group.
   * @param {string} a
   * @param {string} b
   */
  order(a, b) {
    const [ofA, ofB] = [this.groupOf(a), this.groupOf(b)]
    return ofA !== ofB ? (ofA < ofB ? 1 : -1) : a < b ? -1 : Number(a > b)
  }

  /**
   * Checks the condition of a put_if: the key is unchanged since `context` was read. In a serial table, expiry counts as a change.
   * @param {Cell} cell
   * @param {Buffer} context
   */
  isUnchanged(cell, context) {
    if (sawNothing(context)) return !cell.alive().length
    return cell.isSeenBy(context) && (this.resolver !== 'serial' || cell.alive().length > 0)
  }

  /** @param {Buffer} key @param {Cell} cell @param {bigint} ms */
  touch(key, cell, ms) {
    if (ms > TTL_MAX * 1000n) throw refused('the time of a touch must not exceed 1,000 years')
    if (this.resolver === 'crdt') throw refusedAs(api.REASON_TOUCH_UNSUPPORTED, 'a CRDT table does not support touch, because CRDTs never expire')
    if (this.resolver === 'serial') throw refusedAs(api.REASON_TOUCH_UNSUPPORTED, 'a serial table does not support touch', CODES.UNSUPPORTED)
    const expiring = cell.alive().filter(one => one.expires)
    if (!expiring.some(one => one.expires < now() + ms * 1000n)) return
    const until = now() + ms * BigInt(SPARE * 1000)
    for (const one of expiring) if (one.expires < until) one.expires = until
    this.feed.record(key)
  }

  /** @param {bigint | undefined} ttl @param {bigint | undefined} ttlMs @param {bigint} [expires] */
  end(ttl, ttlMs, expires) {
    if (expires && expires <= now()) throw refusedAs(api.REASON_ALREADY_EXPIRED, 'expires_us is in the past')
    const seconds = ttl ?? this.ttl
    if (!expires && seconds > TTL_MAX) throw refused('the TTL must be between 0 (never expires) and 1,000 years')
    return expires || (seconds ? now() + (ttlMs ?? seconds * 1000n) * 1000n : 0n)
  }
}

/**
 * Processes one item of a batch. Its failure does not affect the other items.
 * @param {() => Fields} work
 * @param {import('./batch.js').How} at
 * @returns {Fields}
 */
function each(work, at) {
  try {
    return { [at.status]: api.STATUS_OK, ...work() }
  } catch (why) {
    if (!(why instanceof AshlarError)) throw why
    const failed = { [at.status]: api.STATUS_FAILED, [at.code]: why.code, [at.reason]: why.reason, [at.detail]: why.message }
    return at.write ? { ...failed, [api.MultiPutItem.retry_safe]: true } : failed
  }
}

/** The simulated node, which all stores with the same address share. Methods that are named after API calls implement those calls. */
class Place {
  tables = new Map([['default', new Kept()]])
  written = 0n

  /** @param {string} address */
  constructor(address) {
    const given = address.split('?entry_bytes=')[1] || String(ENTRY_BYTES)
    this.entryBytes = Number(given)
    if (!/^\d+$/.test(given) || this.entryBytes < ENTRY_BYTES_MIN || this.entryBytes > ENTRY_BYTES_MAX) {
      throw refused(`entry_bytes must be from ${ENTRY_BYTES_MIN} to ${ENTRY_BYTES_MAX}, not ${given}`)
    }
  }

  /** @param {import('./caller.js').Request} request */
  checkLevel({ call, table, consistency: given = 'quorum' }) {
    const consistency = standardLevel(given)
    if (call === 'changes') {
      if (!FEED_LEVELS.includes(consistency)) throw refused('a change feed must be read at quorum or local_quorum')
    } else if (call !== 'scan' && this.tables.get(table)?.resolver === 'serial' && consistency !== 'quorum') {
      throw refusedAs(api.REASON_QUORUM_REQUIRED, 'a serial table needs a majority for every request: leave out the consistency level, or use quorum')
    }
  }

  /** @param {Fields} wanted @returns {Kept} */
  table(wanted) {
    const name = String(wanted[TABLE])
    const found = this.tables.get(name)
    if (!found) throw refused(`table ${name} does not exist: create it with createTable('${name}')`, CODES.NOT_FOUND)
    return found
  }

  /** @param {Fields} wanted @param {Buffer} [value] @param {boolean} [isMerged] */
  entry(wanted, value = NOTHING, isMerged = false) {
    const table = this.table(wanted)
    if (!wanted[KEY].length) throw refused('the key must not be empty')
    const size = wanted[KEY].length + value.length
    const limit = Math.max(this.entryBytes, isMerged ? Math.min(MERGED_ENTRIES * this.entryBytes, MERGED_BYTES_MAX) : 0)
    if (size > limit) {
      throw refusedAs(api.REASON_ENTRY_TOO_LARGE, `key and value have ${size} bytes together, over the limit of ${limit} (limits.entry_bytes): ` +
        'if your nodes allow more, connect to memory://?entry_bytes=N')
    }
    return table
  }

  /** Returns a strictly increasing timestamp in microseconds, so that a later write always wins. */
  now() {
    const time = now()
    this.written = time > this.written ? time : this.written + 1n
    return this.written
  }

  /** @returns {Fields} */
  hello() {
    return {}
  }

  /** @param {Fields} wanted @returns {Fields} */
  get(wanted) {
    const table = this.entry(wanted)
    const cell = table.cells.get(wanted[KEY].toString('latin1')) ?? new Cell()
    const touch = wanted[api.GetRequest.touch_s]
    if (touch) table.touch(wanted[KEY], cell, wanted[api.GetRequest.touch_ms] ?? touch * 1000n)
    return {
      [api.GetResponse.values]: cell.alive().map(one => fieldsOf(one, wanted[api.GetRequest.without_values])),
      [api.GetResponse.context]: cell.context(),
      [api.GetResponse.latest_wins]: table.resolver === 'last_write_wins',
      [api.GetResponse.serial]: table.resolver === 'serial'
    }
  }

  /** @param {Kept} table @param {Buffer} key @param {Buffer | undefined} value @param {Buffer} context @param {bigint} expires */
  write(table, key, value, context, expires) {
    const cell = table.cell(key)
    if (ONE_VALUE.includes(table.resolver)) context = cell.context()
    else if (sawNothing(context) && cell.alive().length >= SIBLINGS_MAX) {
      throw refusedAs(api.REASON_TOO_MANY_SIBLINGS, `the key has ${cell.alive().length} siblings, the limit is ${SIBLINGS_MAX} (limits.siblings_refuse): ` +
        'read it and write with the context of the read')
    }
    table.feed.record(key)
    return cell.replace(context, { value: value && Buffer.from(value), written: this.now(), expires })
  }

  /** @param {Fields} wanted @returns {Fields} */
  put(wanted) {
    const value = wanted[api.PutRequest.value]
    const table = this.entry(wanted, value, wanted[api.PutRequest.options]?.[api.RequestOptions.merged_value])
    if (table.resolver === 'crdt' && value.subarray(0, MAGIC.length).equals(MAGIC)) return this.operate(table, wanted)
    if (wanted[api.PutRequest.operation]) {
      throw refusedAs(api.REASON_NOT_CRDT_TABLE, "this is not a CRDT table: create one with createTable(name, { resolver: 'crdt' })")
    }
    const expires = table.end(wanted[api.PutRequest.ttl_s], wanted[api.PutRequest.ttl_ms], wanted[api.PutRequest.expires_us])
    return { [api.PutResponse.context]: this.write(table, wanted[KEY], value, wanted[api.PutRequest.context], expires) }
  }

  /** @param {Kept} table @param {Fields} wanted @returns {Fields} */
  operate(table, wanted) {
    const cell = table.cell(wanted[KEY])
    const [held] = cell.alive()
    if (cell.alive().some(one => !one.leaves)) throw refused('the key holds a plain value')
    const leaves = changed(held?.leaves ?? new Map(), stepsOf(wanted[api.PutRequest.value]), cell.last + 1n)
    ++cell.last
    table.feed.record(wanted[KEY])
    cell.versions = leaves.size ? [{ number: cell.last, written: this.now(), expires: 0n, leaves }] : []
    // An operation that only removes elements or fields creates a tombstone.
    if (![...leaves.values()].some(leaf => leaf.number === cell.last)) cell.versions.push({ number: cell.last, written: 0n, expires: 0n })
    const sum = kindOf(leaves) === 'counter' ? BigInt(String(shown(leaves))) : undefined
    return { [api.PutResponse.context]: cell.context(), [api.PutResponse.sum]: sum }
  }

  /** @param {Fields} wanted @returns {Fields} */
  put_if(wanted) {
    const [value, expected] = [wanted[api.PutIfRequest.value], wanted[api.PutIfRequest.expected]]
    const table = this.entry(wanted, value)
    const cell = table.cell(wanted[KEY])
    const expires = table.end(wanted[api.PutIfRequest.ttl_s], wanted[api.PutIfRequest.ttl_ms], wanted[api.PutIfRequest.expires_us])
    const same = table.isUnchanged(cell, expected)
    const context = same ? this.write(table, wanted[KEY], value, cell.context(), expires) : cell.context()
    const written = same && table.resolver === 'serial' ? this.written : undefined
    return { [api.PutIfResponse.stored]: same, [api.PutIfResponse.context]: context, [api.PutIfResponse.written_us]: written }
  }

  /**
   * Applies an increment. The table's type is not checked, because the library sends increments only to serial tables.
   * @param {Fields} wanted
   * @returns {Fields}
   */
  increment(wanted) {
    const table = this.entry(wanted)
    return incremented(table, wanted, (value, expires) => this.write(table, wanted[KEY], value, NOTHING, expires))
  }

  /** @param {Fields} wanted @returns {Fields} */
  remove(wanted) {
    const table = this.entry(wanted)
    const cell = table.cell(wanted[KEY])
    const context = wanted[api.RemoveRequest.context]
    if (table.resolver === 'serial' && context && !table.isUnchanged(cell, context)) throw refused('the key has changed since it was read', CODES.CONFLICT)
    return { [api.RemoveResponse.found]: cell.alive().length > 0, [api.RemoveResponse.context]: this.write(table, wanted[KEY], undefined, context, 0n) }
  }

  /** @param {Fields} wanted @returns {Fields} */
  multi_get(wanted) {
    this.table(wanted)
    return {
      [GET.items]: wanted[api.MultiGetRequest.keys].map((/** @type {Buffer} */ key) => each(() => {
        const found = this.get({ [TABLE]: wanted[TABLE], [KEY]: key })
        return { [api.MultiGetItem.values]: found[api.GetResponse.values], [api.MultiGetItem.context]: found[api.GetResponse.context] }
      }, GET))
    }
  }

  /** @param {Fields} wanted @returns {Fields} */
  multi_put(wanted) {
    this.table(wanted)
    return {
      [PUT.items]: wanted[api.MultiPutRequest.items].map((/** @type {Fields} */ one) => each(() => {
        const made = this.put({
          [TABLE]: wanted[TABLE],
          [KEY]: one[api.PutItem.key],
          [api.PutRequest.value]: one[api.PutItem.value],
          [api.PutRequest.context]: one[api.PutItem.context],
          [api.PutRequest.ttl_s]: one[api.PutItem.ttl_s],
          [api.PutRequest.ttl_ms]: one[api.PutItem.ttl_ms]
        })
        return { [api.MultiPutItem.context]: made[api.PutResponse.context] }
      }, PUT))
    }
  }

  /**
   * Returns one page of a scan. The page token contains the last key returned. Range bounds are ignored here, because the library filters
   * by them itself.
   * @param {Fields} wanted
   * @returns {Fields}
   */
  scan(wanted) {
    const prefix = wanted[api.ScanRequest.prefix]?.toString('latin1') ?? ''
    const token = wanted[api.ScanRequest.page]?.toString('latin1')
    const table = this.table(wanted)
    if (token && !token.startsWith(PAGE)) throw refused('the page token is not one that a scan returned')
    const last = token?.slice(PAGE.length)
    const way = wanted[api.ScanRequest.reverse] ? -1 : 1
    const from = wanted[api.ScanRequest.from_key]?.toString('latin1') ?? ''
    const to = wanted[api.ScanRequest.to_key]?.toString('latin1')
    const isWanted = (/** @type {string} */ key) => key.startsWith(prefix) && key >= from && (!to || key < to)
    const all = [...table.cells].filter(([key, cell]) => isWanted(key) && cell.alive().length && (!last || way * table.order(key, last) > 0))
    const found = all.sort(([a], [b]) => way * table.order(a, b)).slice(0, wanted[api.ScanRequest.limit] || undefined)
    return {
      [api.ScanResponse.page]: found.length < all.length ? Buffer.from(PAGE + found[found.length - 1][0], 'latin1') : undefined,
      [api.ScanResponse.entries]: found.map(([key]) => table.listed(key, wanted[api.ScanRequest.keys_only]))
    }
  }

  /**
   * Reports whether the key has been written. Like `changes`, it never blocks; MemoryCaller calls it again after each write.
   * @param {Fields} wanted
   * @returns {Fields}
   */
  wait_for_write(wanted) {
    const table = this.entry(wanted)
    const key = wanted[KEY].toString('latin1')
    if (wanted[api.WaitRequest.group] && table.groupOf(key) === key) {
      throw refused("the prefix does not lie within one key group: it must contain the table's groupBy separator, but not begin with it")
    }
    const mark = table.feed.mark(key)
    return { [api.WaitResponse.mark]: mark, [api.WaitResponse.changed]: !wanted[api.WaitRequest.mark]?.equals(mark) }
  }

  /** @param {Fields} wanted @returns {Fields} */
  changes(wanted) {
    const table = this.table(wanted)
    return table.feed.page(wanted, key => table.listed(key))
  }
}

/**
 * Whether the response to a wait_for_write or changes has anything to report.
 * @param {string} call
 * @param {Fields} good
 * @returns {boolean}
 */
const hasNews = (call, good) => call === 'changes'
  ? good[api.ChangesResponse.changes].length > 0 || good[api.ChangesResponse.snapshot_begins] || good[api.ChangesResponse.snapshot_ends]
  : good[api.WaitResponse.changed]

/** @param {import('./limit.js').Limit} limit @param {Error} why */
const interrupted = (limit, why) => limit.signal?.aborted ? cancelled(limit.signal) : new Unavailable(why.message, CODES.UNAVAILABLE)

/** @type {Map<string, Place>} */
const places = new Map()

/** Sends requests to the simulated node of an address. Each address has one such node per process. */
class MemoryCaller extends Caller {
  isInMemory = true
  #place

  /** @param {string} address @param {ConstructorParameters<typeof Caller>[0]} options */
  constructor(address, options) {
    super(options)
    this.#place = places.get(address) ?? new Place(address)
    places.set(address, this.#place)
  }

  /** @override */
  get entryLimit() {
    return this.#place.entryBytes
  }

  /**
   * @override
   * @template T
   * @param {{ timeout?: number, signal?: AbortSignal } | undefined} options
   * @param {(limit: import('./limit.js').Limit) => Promise<T>} work
   */
  within(options, work) {
    return super.within(options, limit => work(Object.assign(limit, { skipsPauses: true })))
  }

  /**
   * @override
   * @param {import('./caller.js').Request} request
   * @param {import('./limit.js').Limit} limit
   */
  async call(request, limit) {
    const { call, table, waitMs = 0 } = request
    // Let other tasks run, as a real request would.
    await limit.wait((/** @type {(done: any) => void} */ resolve) => { nextTurn().then(resolve) }).catch(why => { throw interrupted(limit, why) })
    const writer = new Writer(request.size + 64)
    writer.begin(call, 0)
    request.fields(writer, options => {
      if (!request.isMerged) return
      writer.struct(options)
      writer.flag(api.RequestOptions.merged_value, true)
      writer.stop()
    }, HELLO)
    const reader = new Reader(writer.end())
    reader.at = 4 + 4 + 4 + call.length + 4 + 3
    const began = performance.now()
    /** @type {number | undefined} */
    let code
    try {
      this.#place.checkLevel(request)
      for (const wanted = reader.struct(); ;) {
        const good = /** @type {{ [call: string]: (wanted: Fields) => Fields }} */ (/** @type {any} */ (this.#place))[call](wanted)
        const left = began + waitMs - performance.now()
        if (left <= 0 || hasNews(call, good)) return { good, unsure: false }
        if (await this.#sleep(this.#place.table(wanted).feed, left, limit)) continue
        // The long poll has timed out, perhaps because a test advanced its mocked timers. Report a change anyway, so that a watcher reads
        // again and notices values that have expired by the mocked date.
        return { good: call === 'changes' ? good : { ...good, [api.WaitResponse.changed]: true }, unsure: false }
      }
    } catch (why) {
      if (why instanceof AshlarError) code = why.code
      throw why
    } finally {
      this.report({ call, table, node: ADDRESS, try: 1, duration: performance.now() - began, code, bytes: writer.at })
    }
  }

  /**
   * Returns true at the next write to the table, or false after `ms`.
   * @param {MemoryFeed} feed
   * @param {number} ms
   * @param {import('./limit.js').Limit} limit
   */
  async #sleep({ sleepers }, ms, limit) {
    let wake = () => {}
    let written = false
    try {
      await limit.pause(ms, end => sleepers.add(wake = () => {
        written = true
        end()
      }))
      return written
    } catch (why) {
      throw interrupted(limit, /** @type {Error} */ (why))
    } finally {
      sleepers.delete(wake)
    }
  }

  /** @param {string} name @param {import('./admin.js').TableFacts} facts */
  async createTable(name, { resolver = '', groupBy = '', ttl = 0, signal }) {
    return this.within(undefined, async () => {
      if (signal?.aborted) throw cancelled(signal)
      const { tables } = this.#place
      if (!/^[a-z0-9_-]{1,48}$/.test(name)) throw refused('a table name must consist of 1 to 48 of the characters a-z, 0-9, _ and -')
      if (resolver && !RESOLVERS.includes(resolver)) throw refused(`unknown resolver ${resolver}: use one of ${RESOLVERS.join(', ')}`)
      const separator = /^0x[0-9a-f]{2}$/i.test(groupBy) ? String.fromCharCode(Number(groupBy)) : Buffer.from(groupBy).toString('latin1')
      if (separator.length > 1) throw refused('groupBy must be a single byte, such as / or 0x00')
      if (resolver === 'crdt' && ttl) {
        throw refused('a CRDT table cannot have a TTL, because CRDTs never expire: keep counters that expire in a serial table')
      }
      if (tables.has(name)) return false
      if (tables.size >= TABLES_MAX) throw refused(`there are ${tables.size} tables, the limit is ${TABLES_MAX}`)
      tables.set(name, new Kept(resolver, BigInt(ttl), separator))
      return true
    })
  }
}

exports.ADDRESS = ADDRESS
exports.MemoryCaller = MemoryCaller
