// The Table class, whose methods are the operations that an application calls on a table.

const api = require('./api.js')
const { Batches } = require('./batch.js')
const { Contender } = require('./contention.js')
const { CODES, isCrowded, KeyTaken, Rejected } = require('./errors.js')
const { encoded, Entry, inside, resolvedValue } = require('./entry.js')
const { OF_THE_TABLE } = require('./expiry.js')
const { follow } = require('./feed.js')
const { Increment } = require('./increment.js')
const { Cursor } = require('./lists.js')
const { Lock } = require('./lock.js')
const { afterChange, Counter, encodeSteps, MergingMap, MergingSet, onlyOpens, Register } = require('./operations.js')
const { check, inSeconds } = require('./options.js')
const { lacksReplicas } = require('./partial-reads.js')
const { Removal } = require('./removal.js')
const { PUT, Requests } = require('./requests.js')
const { stream } = require('./stream.js')
const { itemsOf, keyBytes } = require('./values.js')
const { watchGroup, watchKey } = require('./watch.js')

/** @typedef {import('./limit.js').Limit} Limit */
/** @typedef {{ timeout?: number, signal?: AbortSignal, consistency?: string | number, ownersOnly?: boolean }} CallOptions */
/** @typedef {CallOptions & { ttl?: number, ttlMs?: number }} WriteOptions */
/** @typedef {import('./lists.js').ListOptions} ListOptions */

class Table {
  #requests

  /**
   * @param {import('./caller.js').Caller} caller
   * @param {string} name
   * @param {CallOptions & { values?: any, merge?: 'latest' | ((all: any[]) => any) }} options
   */
  constructor(caller, name, options) {
    this.#requests = new Requests(caller, name, options)
    this.name = name
  }

  /** @param {string | Uint8Array} key @param {CallOptions & { touchMs?: number }} [options] */
  async get(key, options) {
    const bytes = keyBytes(key)
    return this.#requests.within('get', 'get', options, async limit => {
      const touchMs = options?.touchMs === undefined ? undefined : Math.ceil(options.touchMs)
      const entry = await this.#requests.read(bytes, options, limit, undefined, touchMs)
      if (inside(entry).found.length > 1) entry.value // Evaluating the getter merges the siblings or throws a SiblingsError.
      return entry
    })
  }

  /** @param {string | Uint8Array} key @param {any} value @param {WriteOptions} [given] */
  async put(key, value, given) {
    const options = inSeconds(given)
    const bytes = keyBytes(key)
    // Encode at once, because the application may change the value while the call is in progress.
    const data = this.#requests.kind.values.encode(value)
    await this.#requests.within('put', 'write', options, async limit => {
      for (let first = true; ; first = false) {
        const entry = await this.#requests.before(bytes, options, limit)
        if (!entry) return this.#requests.overwrite(bytes, data, options, limit)
        inside(entry).expires = OF_THE_TABLE
        try {
          return await this.#requests.write(entry, data, options, limit)
        } catch (why) {
          if (!(first && why instanceof Rejected && isCrowded(why))) throw why
        }
      }
    })
  }

  /** @param {Entry} entry @param {WriteOptions} [given] */
  async save(entry, given) {
    const options = inSeconds(given)
    this.#requests.own(entry)
    await this.#requests.within('save', 'write', options, limit => this.#requests.write(entry, encoded(entry), options, limit))
  }

  /** @param {string | Uint8Array} key @param {(value: any) => any} change @param {WriteOptions} [given] */
  async update(key, change, given) {
    const options = inSeconds(given)
    const bytes = keyBytes(key)
    return this.#requests.within('update', 'write', options, async limit => {
      const contender = new Contender(this.#requests.caller.tables.contention, this.name, bytes)
      try {
        for (; ; await contender.backOff(limit)) {
          if (this.#requests.serial && !contender.queued) await contender.queueUp(limit)
          const entry = await this.#updateOnce(bytes, change, options, limit)
          if (entry) return entry
        }
      } finally {
        contender.leave()
      }
    })
  }

  /**
   * Makes one attempt of an update. Returns undefined if it conflicted with another write.
   * @param {Buffer} key
   * @param {(value: any) => any} change
   * @param {WriteOptions | undefined} options
   * @param {Limit} limit
   */
  async #updateOnce(key, change, options, limit) {
    const entry = await this.#requests.read(key, options, limit)
    const value = await change(resolvedValue(entry, true))
    if (value === undefined) throw new Rejected('the function passed to update() returned nothing: it must return the new value')
    entry.value = value
    try {
      await this.#requests.write(entry, encoded(entry), options, limit)
      return entry
    } catch (why) {
      if (!(why instanceof Rejected)) throw why
      if (this.#requests.serial ? why.code !== CODES.CONFLICT : entry.exists || !isCrowded(why)) throw why
    }
  }

  /** @param {string | Uint8Array} key @param {any} value @param {WriteOptions} [given] */
  async create(key, value, given) {
    const options = inSeconds(given)
    const entry = this.#requests.nothing(keyBytes(key))
    const data = this.#requests.kind.values.encode(value)
    return this.#requests.within('create', 'write', options, async limit => {
      await this.#requests.onlySerial('create', entry.keyBytes, options, limit)
      if (await this.#requests.replaceIfUnchanged(entry, data, options, limit, true)) return entry
      throw new KeyTaken('the key already exists, so nothing was written', CODES.CONFLICT)
    })
  }

  /** @param {string | Uint8Array} key @param {number | bigint} [by] @param {import('./increment.js').IncrementOptions} [given] */
  async increment(key, by, given) {
    return (await this.incrementWithExpiry(key, by, given)).value
  }

  /** @param {string | Uint8Array} key @param {number | bigint} [by] @param {import('./increment.js').IncrementOptions} [given] */
  async incrementWithExpiry(key, by = 1, given) {
    check(given, 'increment')
    const bytes = keyBytes(key)
    const increment = new Increment(by, inSeconds(given))
    return this.#requests.within('increment', 'increment', increment.options, limit => increment.apply(this.#requests, bytes, limit))
  }

  /** @param {string | Uint8Array} key @param {import('./lock.js').LockOptions} options */
  async lock(key, options) {
    if (typeof arguments[2] === 'function') throw new Rejected('lock() takes no callback: await the lock, do the work, and call its release()')
    check(options, 'lock')
    return this.#requests.withHook('lock', () => Lock.acquire(this.#requests, keyBytes(key), inSeconds(options) ?? {}))
  }

  /** @param {Entry} entry @param {WriteOptions} [given] @returns {Promise<boolean>} */
  async saveIfUnchanged(entry, given) {
    const options = inSeconds(given)
    this.#requests.own(entry)
    const data = encoded(entry)
    return this.#requests.within('saveIfUnchanged', 'write', options, limit =>
      this.#requests.writeWithExpiry(entry, options, adjusted => this.#requests.replaceIfUnchanged(entry, data, adjusted, limit)))
  }

  /** @param {string | Uint8Array | Entry} what @param {CallOptions} [options] @returns {Promise<boolean>} */
  async remove(what, options) {
    const given = what instanceof Entry ? what : undefined
    const bytes = what instanceof Entry ? this.#requests.own(what).key : keyBytes(what)
    return this.#requests.within('remove', 'read', options, limit => this.#requests.remove(bytes, given, options, limit))
  }

  /**
   * @param {Iterable<string | Uint8Array>} keys
   * @param {CallOptions} [options]
   */
  async removeMany(keys, options) {
    check(options, 'read')
    const wanted = new Map(itemsOf(keys, 'a list of keys').map(key => [keyBytes(key).toString('latin1'), keyBytes(key)]))
    return this.#requests.withHook('removeMany', () => new Removal(this.#requests, options).keys([...wanted.values()]))
  }

  /** @param {Iterable<string | Uint8Array>} keys @param {CallOptions} [options] */
  async getMany(keys, options) {
    check(options, 'read')
    const items = itemsOf(keys, 'a list of keys').map(key => ({ key: keyBytes(key) }))
    return this.#requests.withHook('getMany', () => this.#batches(options).get(items))
  }

  /** @param {Iterable<[string | Uint8Array, any]> | { [key: string]: any }} entries @param {WriteOptions} [given] */
  async putMany(entries, given) {
    const options = inSeconds(given)
    check(options, 'write')
    const pairs = Symbol.iterator in entries ? [.../** @type {Iterable<[string, any]>} */ (entries)] : Object.entries(entries)
    // If a key appears several times, its last value wins, as with separate puts.
    const items = new Map(pairs.map(pair => {
      const [key, value, ...others] = itemsOf(pair, 'a [key, value] pair')
      if (others.some(one => one !== undefined)) throw new Rejected('expected a [key, value] pair, not more items: pass a TTL as putMany(entries, { ttl })')
      const bytes = keyBytes(key)
      return [bytes.toString('latin1'), { key: bytes, data: this.#requests.kind.values.encode(value) }]
    }))
    const [first] = items.values()
    await this.#requests.withHook('putMany', () => this.#batches(options).put([...items.values()], async () => {
      if (first) await this.#requests.limited(options, limit => this.#requests.tryReady(first.key, options, limit))
    }))
  }

  /** @param {WriteOptions | undefined} options */
  #batches(options) {
    return new Batches(this.#requests, options)
  }

  /** @param {ListOptions} [options] */
  async * scan(options) {
    check(options, 'scan')
    for (const cursor = new Cursor(this.#requests, options); !cursor.ended;) {
      for (const one of await this.#requests.withHook('scan', () => cursor.next())) yield cursor.entry(one)
    }
  }

  /** @param {ListOptions} [options] */
  async * keys(options) {
    check(options, 'scan')
    for (const cursor = new Cursor(this.#requests, options, true); !cursor.ended;) {
      for (const one of await this.#requests.withHook('scan', () => cursor.next())) yield one[api.ScanEntry.key].toString()
    }
  }

  /** @param {ListOptions & { after?: string }} options */
  async page(options) {
    check(options, 'page')
    if (options?.limit === undefined) throw new Rejected('page requires the limit option, which is the number of entries per page')
    return this.#requests.withHook('page', () => new Cursor(this.#requests, options).page(options.after))
  }

  /** @param {ListOptions} [options] */
  async count(options) {
    check(options, 'range')
    return this.#requests.withHook('count', () => new Cursor(this.#requests, options, true).count())
  }

  /** @param {ListOptions} options */
  async removeAll(options) {
    check(options, 'range')
    return this.#requests.withHook('removeAll', () => new Cursor(this.#requests, options, true).removeAll())
  }

  /** @param {string | Uint8Array} key @param {CallOptions} [options] */
  watch(key, options) {
    return stream(this.#requests, 'read', options, dedicated => watchKey(this.#requests, dedicated, keyBytes(key)))
  }

  /** @param {string | Uint8Array} prefix @param {CallOptions} [options] */
  watchGroup(prefix, options) {
    return stream(this.#requests, 'read', options, dedicated => watchGroup(this.#requests, dedicated, keyBytes(prefix)))
  }

  /** @param {CallOptions & import('./feed.js').FeedOptions} [options] */
  changes(options) {
    return stream(this.#requests, 'changes', options, dedicated => follow(this.#requests, dedicated, { ...options }))
  }

  /**
   * Returns the functions that read and change the CRDT under a key.
   * @param {string | Uint8Array} key
   * @returns {import('./operations.js').Place}
   */
  #place(key) {
    const bytes = keyBytes(key)
    /** @type {(kind: string, options: CallOptions | undefined, limit: Limit) => Promise<Buffer | undefined>} */
    const find = async (kind, options, limit) => {
      /** @type {import('./wire.js').Fields[]} */
      const versions = (await this.#requests.find(bytes, options, limit))[api.GetResponse.values]
      const kinds = versions.map(one => String(one[api.VersionValue.kind] ?? 'plain'))
      if (kinds.length > 1 || (kinds.length && kinds[0] !== kind)) {
        throw new Rejected(`the key holds ${kinds.join(' and ')}, not a ${kind}`, CODES.CONFLICT)
      }
      return versions[0]?.[api.VersionValue.value]
    }
    return {
      change: (steps, options, kind) => this.#requests.within('change', 'read', options, async limit => {
        const data = encodeSteps(steps)
        const { good } = await this.#requests.call('put', bytes, options, limit, {
          write: true,
          operation: true,
          achieved: PUT.achieved,
          size: data.length,
          fields: (writer, request) => {
            writer.bytes(PUT.value, data)
            writer.i64(PUT.ttl, 0)
            request(PUT.options)
            writer.flag(api.PutRequest.operation, true)
          }
        })
        if (!kind) return undefined
        // A node before 1.0.0 also reports the part of a counter that a fallback node holds.
        const sum = lacksReplicas(good[api.PutResponse.achieved]) ? undefined : good[api.PutResponse.sum]
        if (kind === 'counter' && sum !== undefined) return Buffer.from(String(sum))
        return find(kind, options, limit).catch(why => { throw afterChange(why) })
      }),
      read: (kind, options) => this.#requests.within('value', 'read', options, limit => find(kind, options, limit)),
      values: this.#requests.kind.values
    }
  }

  /** @param {string | Uint8Array} key */
  counter(key) {
    onlyOpens('counter', arguments)
    return new Counter(this.#place(key), [])
  }

  /** @param {string | Uint8Array} key */
  set(key) {
    onlyOpens('set', arguments)
    return new MergingSet(this.#place(key), [])
  }

  /** @param {string | Uint8Array} key */
  register(key) {
    onlyOpens('register', arguments)
    return new Register(this.#place(key), [])
  }

  /** @param {string | Uint8Array} key */
  map(key) {
    onlyOpens('map', arguments)
    return new MergingMap(this.#place(key), [])
  }
}

exports.Table = Table
