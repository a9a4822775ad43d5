// The calls of a table.

const api = require('./api.js')
const { Batches } = require('./batch.js')
const { CODES, OutcomeUnknown, Rejected } = require('./errors.js')
const { encoded, Entry, inside, removed, settled, written } = require('./entry.js')
const { expiry, lifetime, OF_THE_TABLE } = require('./expiry.js')
const { afterChange, Counter, encodeSteps, MergingMap, MergingSet, Register } = require('./operations.js')
const { check, inSeconds } = require('./options.js')
const { keyBytes, valuesOf } = require('./values.js')

/** @typedef {import('./limit.js').Limit} Limit */
/** @typedef {{ timeout?: number, signal?: AbortSignal, consistency?: string | number }} CallOptions */
/** @typedef {CallOptions & { ttl?: number, ttlMs?: number }} WriteOptions */

// The calls that put a value in the place of another, and the numbers of their fields.
const PUT = {
  call: 'put',
  value: api.PutRequest.value,
  context: api.PutRequest.context,
  ttl: api.PutRequest.ttl_s,
  options: api.PutRequest.options,
  expires: api.PutRequest.expires_us,
  achieved: api.PutResponse.achieved
}
const PUT_IF = {
  call: 'put_if',
  value: api.PutIfRequest.value,
  context: api.PutIfRequest.expected,
  ttl: api.PutIfRequest.ttl_s,
  options: api.PutIfRequest.options,
  expires: api.PutIfRequest.expires_us,
  achieved: api.PutIfResponse.achieved
}

class Table {
  #caller
  /** @type {import('./entry.js').Kind} */
  #kind
  #options
  #name

  /**
   * @param {import('./caller.js').Caller} caller
   * @param {string} name
   * @param {CallOptions & { values?: any, merge?: 'latest' | ((all: any[]) => any) }} options
   */
  constructor(caller, name, options) {
    this.#caller = caller
    this.#options = options
    this.#name = Buffer.from(name)
    this.#kind = { store: caller, name, values: valuesOf(options.values), merge: options.merge }
    this.name = name
  }

  /**
   * A whole call of the program.
   * @template T
   * @param {string} name
   * @param {'read' | 'write' | 'scan'} kind of the options
   * @param {CallOptions | undefined} options
   * @param {(limit: Limit) => Promise<T>} work
   */
  #within(name, kind, options, work) {
    check(options, kind)
    return this.#told(name, () => this.#limited(options, work))
  }

  /**
   * @template T
   * @param {CallOptions | undefined} options
   * @param {(limit: Limit) => Promise<T>} work
   */
  #limited(options, work) {
    return this.#caller.within({ timeout: options?.timeout ?? this.#options.timeout, signal: options?.signal }, work)
  }

  /**
   * With what the program does around its calls.
   * @template T
   * @param {string} name
   * @param {() => Promise<T>} work
   * @returns {Promise<T>}
   */
  #told(name, work) {
    const { around } = this.#caller.options
    return around ? this.#around(around, name, work) : work() // not async: that would cost each call a promise more
  }

  /**
   * @template T
   * @param {(call: { name: string, table: string }, work: () => Promise<T>) => unknown} around
   * @param {string} name
   * @param {() => Promise<T>} work
   * @returns {Promise<T>}
   */
  async #around(around, name, work) {
    /** @type {Promise<T> | undefined} */
    let done
    await around({ name, table: this.name }, () => {
      done ??= work()
      return done
    })
    return done ?? work()
  }

  /**
   * @param {string} call
   * @param {Buffer} key
   * @param {CallOptions | undefined} options
   * @param {Limit} limit
   * @param {Partial<import('./caller.js').Request> & Pick<import('./caller.js').Request, 'fields' | 'achieved'>} more
   */
  #call(call, key, options, limit, more) {
    const { fields, achieved, write, overwrites, operation, size = 0 } = more // by name: spreading them is slow
    return this.#caller.call({
      call,
      table: this.name,
      key,
      consistency: options?.consistency ?? this.#options.consistency,
      achieved,
      write,
      overwrites,
      operation,
      size: this.#name.length + key.length + size,
      fields: (writer, request, hello) => {
        writer.bytes(api.GetRequest.table, this.#name) // as in every request for one key
        writer.bytes(api.GetRequest.key, key)
        fields(writer, request, hello)
      }
    }, limit)
  }

  /**
   * @param {Buffer} key
   * @param {CallOptions | undefined} options
   * @param {Limit} limit
   * @param {true} [withoutValues] they come empty: what a write has to know of the key
   */
  async #find(key, options, limit, withoutValues) {
    const { good } = await this.#call('get', key, options, limit, {
      achieved: api.GetResponse.achieved,
      fields: (writer, request) => {
        request(api.GetRequest.options)
        writer.flag(api.GetRequest.without_values, withoutValues)
      }
    })
    const { latestWins } = this.#caller
    const wins = Boolean(good[api.GetResponse.latest_wins])
    if (wins || !latestWins.has(this.name)) latestWins.set(this.name, wins)
    return good
  }

  /**
   * Before a write that no get came before: only a get tells whether the latest write wins.
   * @param {Buffer} key
   * @param {CallOptions | undefined} options
   * @param {Limit} limit
   */
  async #ready(key, options, limit) {
    if (!this.#caller.latestWins.has(this.name)) await this.#find(key, options, limit, true)
  }

  /**
   * @param {Buffer} key
   * @param {CallOptions | undefined} options
   * @param {Limit} limit
   * @param {true} [withoutValues]
   */
  async #read(key, options, limit, withoutValues) {
    const good = await this.#find(key, options, limit, withoutValues)
    return new Entry(this.#kind, key, good[api.GetResponse.values], good[api.GetResponse.context])
  }

  /**
   * What a put or a remove replaces; undefined: the program may not read.
   * @param {Buffer} key
   * @param {CallOptions | undefined} options
   * @param {Limit} limit
   */
  #before(key, options, limit) {
    return this.#caller.before(this.name, () => this.#read(key, options, limit, true))
  }

  /** @param {Buffer} key @param {Uint8Array} data @param {WriteOptions | undefined} options @param {Limit} limit */
  async #overwrite(key, data, options, limit) {
    await this.#call('put', key, options, limit, {
      write: true,
      overwrites: true,
      achieved: PUT.achieved,
      size: data.length,
      fields: (writer, request) => {
        writer.bytes(PUT.value, data)
        writer.flag(api.PutRequest.overwrite, true)
        writer.i64(PUT.ttl, options?.ttl)
        request(PUT.options)
      }
    })
  }

  /**
   * What `replace` gives with these options. The node refuses an end that has passed, by its clock: one more second is the least that
   * it takes then.
   * @template T
   * @param {Entry} entry
   * @param {WriteOptions | undefined} options
   * @param {(options: WriteOptions | undefined) => Promise<T>} replace
   */
  async #inLife(entry, options, replace) {
    const { expires } = inside(entry)
    try {
      return await replace(options)
    } catch (why) {
      if (options?.ttl !== undefined || !expires || !(why instanceof Rejected) || why.code !== CODES.INVALID_REQUEST) throw why
      return replace({ ...options, ttl: 1 })
    }
  }

  /** @param {Entry} entry @param {Uint8Array} data @param {WriteOptions | undefined} options @param {Limit} limit */
  async #write(entry, data, options, limit) {
    await this.#inLife(entry, options, inLife => this.#replace(entry, data, inLife, limit))
  }

  /**
   * Sends a value in the place of what the entry has read.
   * @param {{ call: string, value: number, context: number, ttl: number, options: number, expires: number, achieved: number }} at
   * @param {Entry} entry
   * @param {Uint8Array} data
   * @param {WriteOptions | undefined} options
   * @param {Limit} limit
   */
  async #send(at, entry, data, options, limit) {
    const { key, context, expires: kept } = inside(entry)
    const expires = expiry(options?.ttl, kept)
    await this.#ready(key, options, limit)
    const { good, unsure } = await this.#call(at.call, key, options, limit, {
      write: true,
      achieved: at.achieved,
      size: data.length + context.length,
      fields: (writer, request) => {
        const life = lifetime(expires)
        writer.bytes(at.value, data)
        writer.bytes(at.context, context)
        writer.i64(at.ttl, options?.ttl ?? life.ttl)
        request(at.options)
        writer.i64(at.expires, options?.ttl === undefined ? life.expires : undefined)
      }
    })
    return { good, unsure, expires }
  }

  /** @param {Entry} entry @param {Uint8Array} data @param {WriteOptions | undefined} options @param {Limit} limit */
  async #replace(entry, data, options, limit) {
    const { good, expires } = await this.#send(PUT, entry, data, options, limit)
    written(entry, data, good[api.PutResponse.context], expires)
  }

  /** @param {Entry} entry @param {Uint8Array} data @param {WriteOptions | undefined} options @param {Limit} limit @returns {Promise<boolean>} */
  async #replaceIfUnchanged(entry, data, options, limit) {
    const { good, unsure, expires } = await this.#send(PUT_IF, entry, data, options, limit)
    const stored = good[api.PutIfResponse.stored]
    if (stored) written(entry, data, good[api.PutIfResponse.context], expires)
    else if (unsure) {
      throw new OutcomeUnknown('the value may be there: the answer to the first try was lost, and the key has changed since. ' +
        'Read it to know', CODES.CONFLICT)
    }
    return stored
  }

  /** @param {Entry} entry */
  #own(entry) {
    if (!(entry instanceof Entry)) throw new Rejected('only an entry that a read gave can be saved: put(key, value) stores a value')
    const found = inside(entry)
    if (found.kind.store !== this.#caller || found.kind.name !== this.name) {
      throw new Rejected(`the entry was not read from table ${this.name} of this store: put(key, value) stores a value anywhere`)
    }
    return found
  }

  /** @param {string | Uint8Array} key @param {CallOptions} [options] */
  async get(key, options) {
    const bytes = keyBytes(key)
    return this.#within('get', 'read', options, async limit => {
      const entry = await this.#read(bytes, options, limit)
      if (inside(entry).found.length > 1) entry.value // merges, or throws the SiblingsError
      return entry
    })
  }

  /** @param {string | Uint8Array} key @param {any} value @param {WriteOptions} [given] */
  async put(key, value, given) {
    const options = inSeconds(given)
    const bytes = keyBytes(key)
    const data = this.#kind.values.encode(value) // now: the program may change the value while the call is under way
    await this.#within('put', 'write', options, async limit => {
      const entry = await this.#before(bytes, options, limit)
      if (!entry) return this.#overwrite(bytes, data, options, limit)
      inside(entry).expires = OF_THE_TABLE
      await this.#write(entry, data, options, limit)
    })
  }

  /** @param {Entry} entry @param {WriteOptions} [given] */
  async save(entry, given) {
    const options = inSeconds(given)
    this.#own(entry)
    await this.#within('save', 'write', options, limit => this.#write(entry, encoded(entry), options, limit))
  }

  /** @param {string | Uint8Array} key @param {(value: any) => any} change @param {WriteOptions} [given] */
  async update(key, change, given) {
    const options = inSeconds(given)
    const bytes = keyBytes(key)
    return this.#within('update', 'write', options, async limit => {
      const entry = await this.#read(bytes, options, limit)
      const value = await change(settled(entry, true))
      if (value === undefined) throw new Rejected('the function that update() was given returned nothing: it must return the new value')
      entry.value = value
      await this.#write(entry, encoded(entry), options, limit)
      return entry
    })
  }

  /** @param {Entry} entry @param {WriteOptions} [given] @returns {Promise<boolean>} */
  async saveIfUnchanged(entry, given) {
    const options = inSeconds(given)
    this.#own(entry)
    const data = encoded(entry)
    return this.#within('saveIfUnchanged', 'write', options, limit =>
      this.#inLife(entry, options, inLife => this.#replaceIfUnchanged(entry, data, inLife, limit)))
  }

  /** @param {string | Uint8Array | Entry} what @param {CallOptions} [options] @returns {Promise<boolean>} */
  async remove(what, options) {
    const given = what instanceof Entry ? what : undefined
    const bytes = what instanceof Entry ? this.#own(what).key : keyBytes(what)
    return this.#within('remove', 'read', options, limit => this.#remove(bytes, given, options, limit))
  }

  /** @param {Buffer} key @param {Entry | undefined} given @param {CallOptions | undefined} options @param {Limit} limit @returns {Promise<boolean>} */
  async #remove(key, given, options, limit) {
    const entry = given ?? await this.#before(key, options, limit)
    if (entry && !entry.exists) return false
    if (entry) await this.#ready(key, options, limit)
    const context = entry && inside(entry).context
    const { good, unsure } = await this.#call('remove', key, options, limit, {
      write: true,
      overwrites: !entry,
      achieved: api.RemoveResponse.achieved,
      size: context?.length,
      fields: (writer, request) => {
        writer.bytes(api.RemoveRequest.context, context)
        request(api.RemoveRequest.options)
      }
    })
    if (entry) removed(entry, good[api.RemoveResponse.context])
    return good[api.RemoveResponse.found] || unsure
  }

  /**
   * One after the other, each with the whole time.
   * @param {Iterable<string | Uint8Array>} keys
   * @param {CallOptions} [options]
   */
  async removeMany(keys, options) {
    check(options, 'read')
    const wanted = new Map([...keys].map(key => [keyBytes(key).toString('latin1'), keyBytes(key)]))
    return this.#told('removeMany', () => this.#batches(options).one([...wanted.values()], key =>
      this.#limited(options, limit => this.#remove(key, undefined, options, limit))))
  }

  /** @param {Iterable<string | Uint8Array>} keys @param {CallOptions} [options] */
  async getMany(keys, options) {
    check(options, 'read')
    const items = [...keys].map(key => ({ key: keyBytes(key) }))
    return this.#told('getMany', () => this.#batches(options).get(items))
  }

  /** @param {Iterable<[string | Uint8Array, any]> | { [key: string]: any }} entries @param {WriteOptions} [given] */
  async putMany(entries, given) {
    const options = inSeconds(given)
    check(options, 'write')
    const pairs = Symbol.iterator in entries ? [.../** @type {Iterable<[string, any]>} */ (entries)] : Object.entries(entries)
    // The last value of a key counts, as if they were put one after the other.
    const items = new Map(pairs.map(([key, value]) => {
      const bytes = keyBytes(key)
      return [bytes.toString('latin1'), { key: bytes, data: this.#kind.values.encode(value) }]
    }))
    const [first] = items.values()
    await this.#told('putMany', () => this.#batches(options).put([...items.values()], async () => {
      if (first) await this.#limited(options, limit => this.#ready(first.key, options, limit))
    }))
  }

  /** @param {WriteOptions | undefined} options */
  #batches(options) {
    return new Batches(this.#caller, this.#kind, { ...this.#options, ...options })
  }

  /** @param {CallOptions & { prefix?: string | Uint8Array }} [options] */
  async * scan(options) {
    for await (const one of this.#pages(options)) {
      yield new Entry(this.#kind, Buffer.from(one[api.ScanEntry.key]), one[api.ScanEntry.values], one[api.ScanEntry.context])
    }
  }

  /** @param {CallOptions & { prefix?: string | Uint8Array }} [options] */
  async * keys(options) {
    for await (const one of this.#pages(options, true)) yield one[api.ScanEntry.key].toString()
  }

  /** @param {CallOptions & { prefix?: string | Uint8Array } | undefined} options @param {true} [keysOnly] */
  async * #pages(options, keysOnly) {
    const prefix = options?.prefix === undefined ? undefined : keyBytes(options.prefix)
    /** @type {Buffer | undefined} */
    let page
    do {
      const { good } = await this.#within('scan', 'scan', options, limit => this.#caller.call({
        call: 'scan',
        table: this.name,
        consistency: options?.consistency ?? this.#options.consistency,
        achieved: api.ScanResponse.achieved,
        size: this.#name.length + (page?.length ?? 0) + (prefix?.length ?? 0),
        fields: (writer, request) => {
          writer.bytes(api.ScanRequest.table, this.#name)
          writer.bytes(api.ScanRequest.page, page)
          writer.i32(api.ScanRequest.limit, 0)
          writer.bytes(api.ScanRequest.prefix, prefix)
          writer.flag(api.ScanRequest.keys_only, keysOnly)
          request(api.ScanRequest.options)
        }
      }, limit))
      yield * good[api.ScanResponse.entries]
      page = good[api.ScanResponse.page] && Buffer.from(good[api.ScanResponse.page])
    } while (page)
  }

  /**
   * Where a value that merges is.
   * @param {string | Uint8Array} key
   * @returns {import('./operations.js').Place}
   */
  #place(key) {
    const bytes = keyBytes(key)
    /** @type {(kind: string, options: CallOptions | undefined, limit: Limit) => Promise<Buffer | undefined>} */
    const find = async (kind, options, limit) => {
      /** @type {import('./wire.js').Fields[]} */
      const versions = (await this.#find(bytes, options, limit))[api.GetResponse.values]
      const kinds = versions.map(one => String(one[api.VersionValue.kind] ?? 'plain'))
      if (kinds.length > 1 || (kinds.length && kinds[0] !== kind)) {
        throw new Rejected(`the key holds ${kinds.join(' and ')}, not one ${kind}`, CODES.CONFLICT)
      }
      return versions[0]?.[api.VersionValue.value]
    }
    return {
      change: (steps, options, kind) => this.#within('change', 'read', options, async limit => {
        const data = encodeSteps(steps)
        const { good } = await this.#call('put', bytes, options, limit, {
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
        const sum = good[api.PutResponse.sum]
        if (kind === 'counter' && sum !== undefined) return Buffer.from(String(sum))
        return find(kind, options, limit).catch(why => { throw afterChange(why) })
      }),
      read: (kind, options) => this.#within('value', 'read', options, limit => find(kind, options, limit)),
      values: this.#kind.values
    }
  }

  /** @param {string | Uint8Array} key */
  counter(key) {
    return new Counter(this.#place(key), [])
  }

  /** @param {string | Uint8Array} key */
  set(key) {
    return new MergingSet(this.#place(key), [])
  }

  /** @param {string | Uint8Array} key */
  register(key) {
    return new Register(this.#place(key), [])
  }

  /** @param {string | Uint8Array} key */
  map(key) {
    return new MergingMap(this.#place(key), [])
  }
}

module.exports = { Table }
