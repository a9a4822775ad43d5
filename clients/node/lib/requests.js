// The requests for one key of a table, of which the program's calls are made.

const api = require('./api.js')
const { CODES, OutcomeUnknown, Rejected, Unavailable } = require('./errors.js')
const { encoded, Entry, inside, removed, written } = require('./entry.js')
const { expiry, lifetime, SPARE } = require('./expiry.js')
const { hookFailed } = require('./log.js')
const { check } = require('./options.js')
const { observe } = require('./timing.js')
const { valuesOf } = require('./values.js')

/** @typedef {import('./limit.js').Limit} Limit */
/** @typedef {import('./table.js').CallOptions} CallOptions */
/** @typedef {import('./table.js').WriteOptions} WriteOptions */

const NOTHING = Buffer.alloc(0)
const UNSTOPPABLE = ['renew', 'release'] // the calls of a lock that no hook may prevent
const TOUCHES = 3 // tries at a node that does not touch, while others write the key

// The calls that put a value in the place of another, and the numbers of their fields.
const PUT = {
  call: 'put',
  value: api.PutRequest.value,
  context: api.PutRequest.context,
  ttl: api.PutRequest.ttl_s,
  ttlMs: api.PutRequest.ttl_ms,
  options: api.PutRequest.options,
  expires: api.PutRequest.expires_us,
  achieved: api.PutResponse.achieved
}
const PUT_IF = {
  call: 'put_if',
  value: api.PutIfRequest.value,
  context: api.PutIfRequest.expected,
  ttl: api.PutIfRequest.ttl_s,
  ttlMs: api.PutIfRequest.ttl_ms,
  options: api.PutIfRequest.options,
  expires: api.PutIfRequest.expires_us,
  achieved: api.PutIfResponse.achieved
}

class Requests {
  /**
   * @param {import('./caller.js').Caller} caller
   * @param {string} name
   * @param {CallOptions & { values?: any, merge?: 'latest' | ((all: any[]) => any) }} options
   */
  constructor(caller, name, options) {
    this.caller = caller
    this.options = options
    this.name = name
    this.nameBytes = Buffer.from(name)
    /** @type {import('./entry.js').Kind} */
    this.kind = { store: caller, name, values: valuesOf(options.values), merge: options.merge }
  }

  /** As far as is known: ready() finds out. */
  get serial() {
    return this.caller.tables.serial.has(this.name)
  }

  /**
   * A whole call of the program.
   * @template T
   * @param {string} name
   * @param {keyof typeof import('./options.js').OPTIONS} kind of the options
   * @param {CallOptions | undefined} options
   * @param {(limit: Limit) => Promise<T>} work
   */
  within(name, kind, options, work) {
    check(options, kind)
    return this.told(name, () => this.limited(options, work))
  }

  /**
   * @template T
   * @param {CallOptions | undefined} options
   * @param {(limit: Limit) => Promise<T>} work
   */
  limited(options, work) {
    return this.caller.within({ timeout: options?.timeout ?? this.options.timeout, signal: options?.signal }, work)
  }

  /**
   * With what the program does around its calls.
   * @template T
   * @param {string} name
   * @param {() => Promise<T>} work
   * @returns {Promise<T>}
   */
  told(name, work) {
    const { around } = this.caller.options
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
    const call = { name, table: this.name }
    try {
      await around(call, () => {
        done ??= observe(call, work)
        return done
      })
    } catch (why) {
      // A hook that throws first prevents the call. Once the call has started, its own result stands.
      if (!done && !UNSTOPPABLE.includes(name)) throw why
      if (why !== await done?.catch(own => own)) hookFailed('around', why)
    }
    return done ?? work()
  }

  /**
   * @param {string} call
   * @param {Buffer} key
   * @param {CallOptions | undefined} options
   * @param {Limit} limit
   * @param {Partial<import('./caller.js').Request> & Pick<import('./caller.js').Request, 'fields' | 'achieved'>} more
   */
  call(call, key, options, limit, more) {
    const { fields, achieved, write, overwrites, operation, settled, size = 0 } = more // by name: spreading them is slow
    return this.caller.call({
      call,
      table: this.name,
      key,
      consistency: options?.consistency ?? this.options.consistency,
      achieved,
      write,
      overwrites,
      operation,
      settled,
      size: this.nameBytes.length + key.length + size,
      fields: (writer, request, hello) => {
        writer.bytes(api.GetRequest.table, this.nameBytes) // as in every request for one key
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
   * @param {number} [touchMs]
   */
  async find(key, options, limit, withoutValues, touchMs) {
    const { good } = await this.call('get', key, options, limit, {
      achieved: api.GetResponse.achieved,
      fields: (writer, request) => {
        request(api.GetRequest.options)
        writer.flag(api.GetRequest.without_values, withoutValues)
        if (!touchMs) return
        writer.i64(api.GetRequest.touch_s, Math.ceil(touchMs / 1000))
        if (touchMs % 1000) writer.i64(api.GetRequest.touch_ms, touchMs)
      }
    })
    const { latestWins, serial } = this.caller.tables
    if (good[api.GetResponse.serial]) serial.add(this.name)
    else serial.delete(this.name)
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
  async ready(key, options, limit) {
    if (!this.caller.tables.latestWins.has(this.name)) await this.find(key, options, limit, true)
  }

  /**
   * @param {Buffer} key
   * @param {CallOptions | undefined} options
   * @param {Limit} limit
   * @param {true} [withoutValues]
   * @param {number} [touchMs]
   */
  async read(key, options, limit, withoutValues, touchMs) {
    const good = await this.find(key, options, limit, withoutValues, touchMs)
    return new Entry(this.kind, key, good[api.GetResponse.values], good[api.GetResponse.context])
  }

  /**
   * A cluster with a node of release 0.6 ignores touches, so there the value is written again if it is unchanged. A touch that a newer
   * cluster has missed is never turned into a write, because that write would survive a concurrent remove.
   * @param {Buffer} key
   * @param {number} ms
   * @param {CallOptions | undefined} options
   * @param {Limit} limit
   */
  async touch(key, ms, options, limit) {
    for (let tries = 1; ; ++tries) {
      const wanted = Date.now() + ms - Math.min(ms / 10, 1000) // clocks differ a little
      const entry = await this.read(key, options, limit, undefined, ms)
      const { expires, found } = inside(entry)
      if (!expires || Number(expires / 1000n) >= wanted || !this.caller.mayIgnoreTouches) return entry
      const data = found.length === 1 ? found[0] : encoded(entry)
      try {
        if (await this.replaceIfUnchanged(entry, data, { ...options, ttl: Math.ceil(SPARE * ms / 1000) }, limit) || tries === TOUCHES) return entry
      } catch (why) {
        if (!(why instanceof Unavailable || why instanceof OutcomeUnknown)) throw why
        return entry // the read stands, as when too few replicas take a touch: `expires` tells
      }
    }
  }

  /**
   * What a put or a remove replaces; undefined: whatever is there.
   * @param {Buffer} key
   * @param {CallOptions | undefined} options
   * @param {Limit} limit
   */
  before(key, options, limit) {
    return this.caller.tables.before(this.name, () => this.read(key, options, limit, true))
  }

  /** @param {Buffer} key @param {Uint8Array} data @param {WriteOptions | undefined} options @param {Limit} limit */
  async overwrite(key, data, options, limit) {
    await this.call('put', key, options, limit, {
      write: true,
      overwrites: true,
      achieved: PUT.achieved,
      size: data.length,
      fields: (writer, request) => {
        writer.bytes(PUT.value, data)
        writer.flag(api.PutRequest.overwrite, true)
        writer.i64(PUT.ttl, options?.ttl)
        request(PUT.options)
        writer.i64(PUT.ttlMs, options?.ttlMs)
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
  async inLife(entry, options, replace) {
    const { expires } = inside(entry)
    try {
      return await replace(options)
    } catch (why) {
      if (options?.ttl !== undefined || !expires || !(why instanceof Rejected) || why.code !== CODES.INVALID_REQUEST) throw why
      // In a serial table the id may be what was refused, and a value that has ended is not replaced anyway.
      return replace({ ...options, ttl: this.serial ? Number(lifetime(expires).ttl) : 1 })
    }
  }

  /** @param {Entry} entry @param {Uint8Array} data @param {WriteOptions | undefined} options @param {Limit} limit */
  async write(entry, data, options, limit) {
    await this.inLife(entry, options, inLife => this.#replace(entry, data, inLife, limit))
  }

  /**
   * Sends a value in the place of what the entry has read.
   * @param {{ call: string, value: number, context: number, ttl: number, ttlMs: number, options: number, expires: number, achieved: number }} at
   * @param {Entry} entry
   * @param {Uint8Array} data
   * @param {WriteOptions | undefined} options
   * @param {Limit} limit
   * @param {true} [onlySerial]
   */
  async #send(at, entry, data, options, limit, onlySerial) {
    const { key, expires: kept } = inside(entry)
    const context = this.serial && !entry.exists ? NOTHING : inside(entry).context
    const expires = expiry(options, kept)
    await this.ready(key, options, limit)
    const { good, unsure } = await this.call(at.call, key, options, limit, {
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
        writer.flag(api.PutIfRequest.only_serial, onlySerial)
        writer.i64(at.ttlMs, options?.ttlMs)
      }
    })
    return { good, unsure, expires }
  }

  /** @param {Entry} entry @param {Uint8Array} data @param {WriteOptions | undefined} options @param {Limit} limit */
  async #replace(entry, data, options, limit) {
    await this.ready(entry.keyBytes, options, limit)
    if (this.serial) { // a put with the context of nothing would replace whatever has come since
      if (await this.replaceIfUnchanged(entry, data, options, limit)) return
      throw new Rejected('nothing was written, because the key has changed since the entry was read: read it again, or use update()', CODES.CONFLICT)
    }
    const { good, expires } = await this.#send(PUT, entry, data, options, limit)
    written(entry, data, good[api.PutResponse.context], expires)
  }

  /**
   * @param {Entry} entry
   * @param {Uint8Array} data
   * @param {WriteOptions | undefined} options
   * @param {Limit} limit
   * @param {true} [onlySerial]
   * @returns {Promise<boolean>}
   */
  async replaceIfUnchanged(entry, data, options, limit, onlySerial) {
    const { good, unsure, expires } = await this.#send(PUT_IF, entry, data, options, limit, onlySerial)
    const stored = good[api.PutIfResponse.stored]
    if (stored) written(entry, data, good[api.PutIfResponse.context], expires, good[api.PutIfResponse.written_us])
    else if (unsure && !this.serial) { // there a repeat is answered as the first try was
      throw new OutcomeUnknown('the write may or may not have been applied: the response to the first attempt was lost, ' +
        'and the key has changed since', CODES.CONFLICT)
    }
    return stored
  }

  /** @param {Entry} entry */
  own(entry) {
    if (!(entry instanceof Entry)) throw new Rejected('expected an entry returned by a read: use put(key, value) to store a plain value')
    const found = inside(entry)
    if (found.kind.store !== this.caller || found.kind.name !== this.name) {
      throw new Rejected(`the entry was not read from table ${this.name} of this store: use put(key, value) to copy a value`)
    }
    return found
  }

  /** @param {Buffer} key @param {Entry | undefined} given @param {CallOptions | undefined} options @param {Limit} limit @returns {Promise<boolean>} */
  async remove(key, given, options, limit) {
    const entry = given ?? await this.before(key, options, limit)
    if (entry && !entry.exists) return false
    return this.removeRead(key, entry, options, limit)
  }

  /**
   * @param {Buffer} key
   * @param {Entry | undefined} entry whose context says what; undefined: whatever is there
   * @param {CallOptions | undefined} options
   * @param {Limit} limit
   * @returns {Promise<boolean>}
   */
  async removeRead(key, entry, options, limit) {
    if (entry) await this.ready(key, options, limit)
    const context = entry && inside(entry).context
    const call = this.call('remove', key, options, limit, {
      write: true,
      overwrites: !entry,
      achieved: api.RemoveResponse.achieved,
      size: context?.length,
      fields: (writer, request) => {
        writer.bytes(api.RemoveRequest.context, context)
        request(api.RemoveRequest.options)
      }
    })
    try {
      const { good, unsure } = await call
      if (entry) removed(entry, good[api.RemoveResponse.context])
      return good[api.RemoveResponse.found] || (unsure && !this.serial)
    } catch (why) {
      if (!(why instanceof Rejected || why instanceof OutcomeUnknown) || why.code !== CODES.CONFLICT || !this.serial) throw why
      // What was read is not there any more: perhaps by a try whose answer was lost.
      const mine = why instanceof OutcomeUnknown && await why.settle({ timeout: Math.max(limit.left, 1), signal: limit.signal })
      if (mine && entry) removed(entry, NOTHING)
      return mine
    }
  }

  /**
   * Before anything is written: an older node would not refuse it, and let two clients win.
   * @param {string} call
   * @param {Buffer} key
   * @param {CallOptions | undefined} options
   * @param {Limit} limit
   */
  async onlySerial(call, key, options, limit) {
    if (!this.serial) await this.find(key, options, limit, true)
    if (this.serial) return
    throw new Rejected(`${call} requires a serial table, and ${this.name} is not one: ` +
      'create one with `ashlar table create NAME --resolver serial`', CODES.UNSUPPORTED)
  }

  /** @param {Buffer} key */
  nothing(key) {
    return new Entry(this.kind, key, [], NOTHING)
  }
}

module.exports = { PUT, Requests }
