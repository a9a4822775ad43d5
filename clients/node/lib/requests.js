// The single-key requests from which the calls of a table are built.

const api = require('./api.js')
const { CODES, doomsWrite, isWriteRefused, OutcomeUnknown, Rejected } = require('./errors.js')
const { Entry, entryOf, inside, removed, written } = require('./entry.js')
const { expiry, lifetime } = require('./expiry.js')
const { failure } = require('./failure.js')
const { hookFailed } = require('./log.js')
const { check, IS_MERGED, STRICT_READS } = require('./options.js')
const { GET_FIELDS } = require('./partial-reads.js')
const { observe } = require('./timing.js')
const { valuesOf } = require('./values.js')

/** @typedef {import('./limit.js').Limit} Limit */
/** @typedef {import('./table.js').CallOptions} CallOptions */
/** @typedef {import('./table.js').WriteOptions} WriteOptions */

const NOTHING = Buffer.alloc(0)
const UNSTOPPABLE = ['renew', 'release'] // the calls of a lock that run even if the `around` hook throws
const RESENT_WITH_TTL = /** @type {string[]} */ ([api.REASON_ALREADY_EXPIRED, api.REASON_REQUEST_ID_TOO_OLD])

// The names and the Thrift field IDs of the calls that replace a value.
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
    this.hasStrictReads = STRICT_READS in options
    this.name = name
    this.nameBytes = Buffer.from(name)
    /** @type {import('./entry.js').Kind} */
    this.kind = { store: caller, name, values: valuesOf(options.values), merge: options.merge }
  }

  /** Whether the table is known to be serial. This may be wrongly false until ready() has run. */
  get serial() {
    return this.caller.tables.serial.has(this.name)
  }

  /**
   * Returns the `owners_only` of a request, or undefined if the table's setting applies.
   * @param {CallOptions | undefined} options
   * @param {boolean} [write]
   */
  ownersOnly(options, write) {
    return (this.hasStrictReads && !write) || (options?.ownersOnly ?? this.options.ownersOnly)
  }

  /**
   * Runs a whole call of the application: it validates the options, applies the `around` hook and sets the deadline.
   * @template T
   * @param {string} name
   * @param {keyof typeof import('./options.js').OPTIONS} kind which options the call accepts
   * @param {CallOptions | undefined} options
   * @param {(limit: Limit) => Promise<T>} work
   */
  within(name, kind, options, work) {
    check(options, kind)
    return this.withHook(name, () => this.limited(options, work))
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
   * Runs `work` inside the application's `around` hook, if there is one.
   * @template T
   * @param {string} name
   * @param {() => Promise<T>} work
   * @returns {Promise<T>}
   */
  withHook(name, work) {
    const { around } = this.caller.options
    return around ? this.#around(around, name, work) : work() // This method is not async, because that would cost each call another promise.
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
      // If the hook throws before it has started the call, the call fails. If it throws later, the call's own result or error is returned.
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
    // The properties are listed one by one, because spread syntax is slow.
    const { fields, achieved, write, overwrites, operation, isMerged, settled, size = 0 } = more
    return this.caller.call({
      call,
      table: this.name,
      key,
      consistency: options?.consistency ?? this.options.consistency,
      ownersOnly: this.ownersOnly(options, write),
      achieved,
      write,
      overwrites,
      operation,
      isMerged,
      settled,
      size: this.nameBytes.length + key.length + size,
      fields: (writer, request, hello) => {
        writer.bytes(api.GetRequest.table, this.nameBytes) // These field IDs are the same in every single-key request.
        writer.bytes(api.GetRequest.key, key)
        fields(writer, request, hello)
      }
    }, limit)
  }

  /**
   * @param {Buffer} key
   * @param {CallOptions | undefined} options
   * @param {Limit} limit
   * @param {true} [withoutValues] fetch only the causal context and the metadata, which is all that a write needs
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
   * Reads the key if this client has never read from the table. Only a read reveals the table's kind (serial or last_write_wins), which
   * decides how a write is sent and retried.
   * @param {Buffer} key
   * @param {CallOptions | undefined} options
   * @param {Limit} limit
   */
  async ready(key, options, limit) {
    if (!this.caller.tables.latestWins.has(this.name)) await this.find(key, options, limit, true)
  }

  /**
   * Like ready(), for a write that can do without the read. The write then relies on the ring, which names the serial tables.
   * @param {Buffer} key
   * @param {CallOptions | undefined} options
   * @param {Limit} limit
   */
  async tryReady(key, options, limit) {
    if (this.caller.tables.latestWins.has(this.name)) return
    try {
      await this.#preliminary(limit, part => this.find(key, options, part, true))
    } catch (why) {
      if (this.hasStrictReads || doomsWrite(why)) throw why
      this.caller.tables.noteFailedRead(this.name, why)
    }
    this.#stopIfOver(limit)
  }

  /**
   * Runs the read before a write in at most half of the call's remaining time, unless the write cannot do without it.
   * @template T
   * @param {Limit} limit
   * @param {(limit: Limit) => Promise<T>} read
   */
  #preliminary(limit, read) {
    if (this.hasStrictReads || limit.over) return read(limit)
    return this.caller.within({ timeout: limit.timeout, signal: limit.signal, preliminaryMs: limit.left / 2 }, read)
  }

  /**
   * Keeps a write from opening a connection if its read has failed because the store was closed.
   * @param {Limit} limit
   */
  #stopIfOver(limit) {
    if (limit.over) throw failure(limit.over.message, { code: CODES.TIMED_OUT, tries: [], unsure: false, limit })
  }

  /**
   * @param {Buffer} key
   * @param {CallOptions | undefined} options
   * @param {Limit} limit
   * @param {true} [withoutValues]
   * @param {number} [touchMs]
   */
  async read(key, options, limit, withoutValues, touchMs) {
    return entryOf(this.kind, key, await this.find(key, options, limit, withoutValues, touchMs), GET_FIELDS)
  }

  /**
   * Reads the entry that a put or a remove will replace, or returns undefined if the write should overwrite unconditionally.
   * @param {Buffer} key
   * @param {CallOptions | undefined} options
   * @param {Limit} limit
   */
  async before(key, options, limit) {
    const read = () => this.#preliminary(limit, part => this.read(key, options, part, true))
    const entry = await this.caller.tables.before(this.name, read, this.hasStrictReads)
    this.#stopIfOver(limit)
    return entry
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
   * Runs the write `replace`, which keeps the entry's expiry time unless the options have a TTL. If the node rejects that time as already
   * past, the write is retried with a TTL of one second.
   * @template T
   * @param {Entry} entry
   * @param {WriteOptions | undefined} options
   * @param {(options: WriteOptions | undefined) => Promise<T>} replace
   */
  async writeWithExpiry(entry, options, replace) {
    const { expires } = inside(entry)
    try {
      return await replace(options)
    } catch (why) {
      if (options?.ttl !== undefined || !expires || !(why instanceof Rejected) || !RESENT_WITH_TTL.includes(why.reason)) throw why
      // In a serial table the value keeps its remaining TTL. If it has expired, the conditional write fails.
      return replace({ ...options, ttl: this.serial ? Number(lifetime(expires).ttl) : 1 })
    }
  }

  /** @param {Entry} entry @param {Uint8Array} data @param {WriteOptions | undefined} options @param {Limit} limit */
  async write(entry, data, options, limit) {
    await this.writeWithExpiry(entry, options, adjusted => this.#replace(entry, data, adjusted, limit))
  }

  /**
   * Sends a write that replaces the versions that the entry was read from.
   * @param {{ call: string, value: number, context: number, ttl: number, ttlMs: number, options: number, expires: number, achieved: number
   *   }} at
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
    if (at === PUT_IF) await this.ready(key, options, limit)
    const { good, unsure } = await this.call(at.call, key, options, limit, {
      write: true,
      isMerged: /** @type {any} */ (options)?.[IS_MERGED],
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
    // Without a context, the table's kind must be certain, because the put would overwrite in a serial table.
    if (inside(entry).context.length) await this.tryReady(entry.keyBytes, options, limit)
    else await this.ready(entry.keyBytes, options, limit)
    if (this.serial) { // A plain put with an empty context would overwrite any value written since the read.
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
    else if (unsure && !this.serial) { // The conflict may be with this call's own first attempt. Only a serial table rules that out.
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

  /**
   * @param {Buffer} key
   * @param {Entry | undefined} given
   * @param {CallOptions | undefined} options
   * @param {Limit} limit
   * @returns {Promise<boolean>}
   */
  async remove(key, given, options, limit, skipsMissing = Boolean(given)) {
    const entry = given ?? await this.before(key, options, limit)
    if (!entry || entry.exists) return this.removeRead(key, entry, options, limit)
    // A degraded read is no evidence that there is nothing to remove.
    if (!given && entry.degraded) return this.removeRead(key, undefined, options, limit)
    // A node whose clock is fast reports a live value as expired, but the context of the read still covers that value.
    try {
      if (!skipsMissing && inside(entry).context?.length) await this.removeRead(key, entry, options, limit)
    } catch (why) {
      if (!isWriteRefused(why)) throw why
    }
    return false
  }

  /**
   * @param {Buffer} key
   * @param {Entry | undefined} entry the entry whose versions to remove, or undefined to remove the current value unconditionally
   * @param {CallOptions | undefined} options
   * @param {Limit} limit
   * @returns {Promise<boolean>}
   */
  async removeRead(key, entry, options, limit) {
    if (entry) await this.tryReady(key, options, limit)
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
      // The version that was read is gone. An earlier attempt of this call may have removed it, if its response was lost.
      const mine = why instanceof OutcomeUnknown && await why.settle({ timeout: Math.max(limit.left, 1), signal: limit.signal })
      if (mine && entry) removed(entry, NOTHING)
      return mine
    }
  }

  /**
   * Rejects the call unless the table is serial. In any other table, two concurrent clients could both succeed.
   * @param {string} call
   * @param {Buffer} key
   * @param {CallOptions | undefined} options
   * @param {Limit} limit
   */
  async onlySerial(call, key, options, limit) {
    if (!this.serial) await this.find(key, options, limit, true)
    if (this.serial) return
    throw new Rejected(`${call} requires a serial table, and ${this.name} is not one: ` +
      'create one with `ashlar table create NAME --resolver serial`', CODES.UNSUPPORTED, [], api.REASON_NOT_SERIAL_TABLE)
  }

  /** @param {Buffer} key */
  nothing(key) {
    return new Entry(this.kind, key, [], NOTHING)
  }
}

exports.PUT = PUT
exports.Requests = Requests
