// Batch calls. A batch is split into parts that fit the node's limits, and only the items that failed are retried.

const api = require('./api.js')
const { PAUSE_MOST_MS } = require('./caller.js')
const { AshlarError, CODES, isCrowded, isInvalid, OutcomeUnknown, reasonOfOlderNode, rejectionOf, Unavailable } = require('./errors.js')
const { isPartial, PARTIAL_READ } = require('./partial-reads.js')
const { entryOf } = require('./entry.js')
const { PASSING } = require('./failure.js')
const { newId } = require('./ids.js')

const ITEM_BYTES = 1024 // an upper bound on the protocol overhead of one item
const FIRST_PAUSE_MS = 20

/** @typedef {import('./wire.js').Fields} Fields */
/** @typedef {import('./wire.js').Writer} Writer */
/** @typedef {import('./limit.js').Limit} Limit */
/** @typedef {import('./table.js').WriteOptions} WriteOptions */
/** @typedef {{ key: Buffer, data?: Uint8Array, context?: Buffer }} Item in a multi_put, an item without a context overwrites */
/** @typedef {{ item: Item, code: number, reason: string, why: string, unsure: boolean }} Failed */

/**
 * Returns how many of the leading items fit into one request.
 * @param {Item[]} items
 * @param {Fields} hello
 */
function fitting(items, hello) {
  const bytesMax = hello[api.HelloResponse.frame_bytes_max] ?? 1 << 20
  let bytes = ITEM_BYTES
  let count = 0
  for (const { key, data, context } of items) {
    bytes += key.length + (data?.length ?? 0) + (context?.length ?? 0) + ITEM_BYTES
    if (count === hello[api.HelloResponse.batch_max] || (count > 0 && bytes > bytesMax)) break
    ++count
  }
  return count
}

/**
 * Returns the failure of an item whose whole request failed. An outcome that was already unknown stays unknown.
 * @param {Item} item
 * @param {AshlarError} why
 * @param {Failed} [before]
 * @returns {Failed}
 */
function failure(item, why, before) {
  return { item, code: why.code, reason: why.reason, why: why.message, unsure: before?.unsure || why instanceof OutcomeUnknown }
}

/**
 * Combines the errors of all failed items into one, which has the class of the most serious of them; an unknown outcome ranks highest.
 * @param {Failed[]} failed
 * @param {number} all
 */
function summary(failed, all) {
  const passing = (/** @type {Failed} */ one) => PASSING.has(one.code) || one.code === CODES.NO_SPACE
  const worst = failed.find(one => one.unsure) ?? failed.find(passing) ?? failed.find(one => one.code === CODES.NOT_AUTHORIZED) ?? failed[0]
  const Kind = worst.unsure ? OutcomeUnknown : passing(worst) ? Unavailable : rejectionOf(worst.code)
  const error = new Kind(`${failed.length} of ${all} keys failed (see error.failed), for example: ${worst.why}`, worst.code, [], worst.reason)
  // The property is not enumerable, so that logging the error reveals no keys.
  Object.defineProperty(error, 'failed', {
    value: failed.map(({ item, code, reason, why }) => ({ key: item.key.toString(), keyBytes: item.key, code, reason, why }))
  })
  return error
}

/** @typedef {{ answers: Fields[], failed: Failed[], begun: boolean }} Outcome `answers` is in the order of the items */
/** @typedef {(typeof GET | typeof PUT) & { id?: Buffer, overwrites?: boolean, preliminary?: boolean }} How a batch call, multi_get or multi_put, with its Thrift field IDs */
const GET = {
  call: 'multi_get',
  write: false,
  table: api.MultiGetRequest.table,
  options: api.MultiGetRequest.options,
  items: api.MultiGetResponse.items,
  status: api.MultiGetItem.status,
  code: api.MultiGetItem.error_code,
  detail: api.MultiGetItem.detail,
  reason: api.MultiGetItem.reason,
  after: api.MultiGetItem.retry_after_ms
}
const FOUND = { values: api.MultiGetItem.values, context: api.MultiGetItem.context, achieved: api.MultiGetItem.achieved, degraded: api.MultiGetItem.degraded }
const PUT = {
  call: 'multi_put',
  write: true,
  table: api.MultiPutRequest.table,
  options: api.MultiPutRequest.options,
  items: api.MultiPutResponse.items,
  status: api.MultiPutItem.status,
  code: api.MultiPutItem.error_code,
  detail: api.MultiPutItem.detail,
  reason: api.MultiPutItem.reason,
  after: api.MultiPutItem.retry_after_ms
}

class Batches {
  /**
   * @param {import('./requests.js').Requests} requests
   * @param {WriteOptions | undefined} options
   */
  constructor(requests, options) {
    this.requests = requests
    this.caller = requests.caller
    this.kind = requests.kind
    this.options = { ...requests.options, ...options }
  }

  /**
   * Sends as many items as fit into one request, and retries those that fail until the timeout. Returns the number of items that it
   * handled.
   * @param {Item[]} items
   * @param {How} how
   * @param {(writer: Writer, items: Item[]) => void} write
   * @param {Outcome} out
   * @param {Limit} limit
   */
  async #part(items, how, write, out, limit) {
    const { call, code, write: writes, id, overwrites } = how
    /** @type {Item[]} */
    let part = []
    let count = 0
    /** @type {Map<Item, Failed>} */
    const failed = new Map()
    /** @type {Map<Item, Fields>} */
    const answers = new Map()
    /** @type {Set<string>} */
    const asked = new Set()
    let progressAt = performance.now()
    for (let pause = FIRST_PAUSE_MS; ;) {
      /** @type {Fields} */
      let good
      let lost = false // whether the response to an earlier attempt of this request was lost
      /** @type {string | undefined} */
      let address
      try {
        ({ good, unsure: lost, address } = await this.caller.call({
          call,
          table: this.kind.name,
          group: ring => ring.groupOfAll(this.kind.name, count ? part : items),
          consistency: this.options.consistency,
          ownersOnly: this.requests.ownersOnly(this.options, writes),
          write: writes,
          id,
          repeated: part.some(item => failed.get(item)?.unsure),
          asked,
          overwrites,
          size: 1 << 12,
          fields: (writer, request, hello) => {
            if (!count) part = items.slice(0, count = fitting(items, hello))
            writer.bytes(how.table, Buffer.from(this.kind.name))
            write(writer, part)
            request(how.options)
          }
        }, limit))
      } catch (why) {
        if (!answers.size || !(why instanceof AshlarError)) throw why
        // Other items of this request have succeeded, so the error must list exactly those that have not.
        for (const item of part) failed.set(item, failure(item, why, failed.get(item)))
        break
      }
      out.begun = true
      let wait = 0
      const again = part.filter((item, at) => {
        let answer = good[how.items][at]
        if (!writes && answer[how.status] === api.STATUS_OK && isPartial(answer, FOUND)) answer = { [code]: PARTIAL_READ.code, [how.detail]: PARTIAL_READ.why }
        answers.set(item, answer)
        if (answer[how.status] === api.STATUS_OK) {
          failed.delete(item)
          return false
        }
        const landed = writes && Boolean(answer[api.MultiPutItem.may_have_landed])
        const unsure = lost || failed.get(item)?.unsure || landed
        const why = String(answer[how.detail])
        const reason = answer[how.reason]?.toString() || reasonOfOlderNode(answer[code], why, landed)
        failed.set(item, { item, code: answer[code], reason, why, unsure })
        wait = Math.max(wait, answer[how.after] ?? 0)
        return PASSING.has(answer[code]) && !limit.givesUpAt(answer[code]) && !(unsure && this.caller.unsafe({ table: this.kind.name, overwrites }))
      })
      if (again.length < part.length) {
        // Some items succeeded, so the others may have failed only because the response was full. Retry them with a fresh timeout.
        pause = FIRST_PAUSE_MS
        progressAt = performance.now()
        limit.begin()
      } else {
        wait = Math.max(wait, Math.random() * pause)
        pause = Math.min(2 * pause, PAUSE_MOST_MS)
      }
      // Other nodes would apply the same limits, so an overloaded node is left only after a quarter of the timeout without progress.
      const movesOn = performance.now() - progressAt > limit.timeout / 4 || again.some(item => failed.get(item)?.code !== CODES.OVERLOADED)
      if (address && movesOn) asked.add(address)
      part = again
      if (!again.length || wait >= limit.left) break
      if (wait) await limit.pause(wait).catch(() => {}) // If the pause is interrupted, the next call reports why.
    }
    for (const item of items.slice(0, count)) out.answers.push(/** @type {Fields} */ (answers.get(item)))
    for (const one of failed.values()) out.failed.push(one)
    return count
  }

  /**
   * @param {Item[]} items
   * @param {How} how
   * @param {(writer: Writer, items: Item[]) => void} write
   * @returns {Promise<Outcome>}
   */
  async #all(items, how, write) {
    /** @type {Outcome} */
    const out = { answers: [], failed: [], begun: false }
    const { timeout = this.caller.options.timeout, signal } = this.options
    const limits = { timeout, signal, preliminaryMs: how.preliminary ? timeout / 2 : undefined }
    // Each request of the batch gets the full timeout, because a batch may be of any size.
    for (let from = 0; from < items.length;) {
      try {
        from += await this.caller.within(limits, limit => this.#part(items.slice(from), how, write, out, limit))
      } catch (why) {
        if (how.write && out.begun && why instanceof Error && !(why instanceof AshlarError || why.cause instanceof OutcomeUnknown)) {
          why.cause = new OutcomeUnknown('some of the keys were written', 0)
        }
        if (from === 0 || !(why instanceof AshlarError)) throw why
        // Earlier requests of the batch have succeeded, so the error must list the remaining items.
        for (const item of items.slice(from)) out.failed.push(failure(item, why))
        break
      }
    }
    return out
  }

  /**
   * @param {Item[]} items
   * @param {boolean} [preliminary] whether the read precedes writes that can do without it
   */
  read(items, preliminary) {
    return this.#all(items, { ...GET, preliminary }, (writer, part) => writer.strings(api.MultiGetRequest.keys, part.map(one => one.key)))
  }

  /** @param {Item[]} items */
  async get(items) {
    const { answers, failed } = await this.read(items)
    if (failed.length) throw summary(failed, items.length)
    return items.map(({ key }, at) => entryOf(this.kind, key, answers[at], FOUND))
  }

  /**
   * Reads the causal contexts. Returns the items to write, and the failures of those that cannot be written. An item whose read failed
   * for a reason that need not fail its write is written without a context.
   * @param {Item[]} items
   */
  async #withContexts(items) {
    const keys = items.map(({ key }) => ({ key }))
    const { hasStrictReads } = this.requests
    const read = await this.read(keys, !hasStrictReads)
    const failed = read.failed.filter(one => hasStrictReads || isInvalid(one))
    const [unread, doomed] = [read.failed, failed].map(some => new Set(some.map(one => one.item)))
    // The contexts are copied, because a slice would keep the whole receive buffer alive.
    const ready = items.flatMap((item, at) =>
      doomed.has(keys[at]) ? [] : unread.has(keys[at]) ? [item] : [{ ...item, context: Buffer.from(read.answers[at][api.MultiGetItem.context]) }])
    return { ready, failed }
  }

  /** @param {Item[]} items @param {() => Promise<void>} first a read to run before the contexts are read */
  async put(items, first) {
    let failed = await this.#putAll(items, first)
    const crowded = failed.filter(one => !one.unsure && isCrowded(one))
    if (crowded.length) {
      const again = await this.#putAll(crowded.map(one => one.item), first).catch(why => {
        if (!(why instanceof AshlarError)) throw why
        return crowded.map(one => failure(one.item, why))
      })
      const retried = new Set(crowded)
      failed = failed.filter(one => !retried.has(one)).concat(again)
    }
    if (failed.length) throw summary(failed, items.length)
  }

  /**
   * Reads the causal contexts of the keys and replaces the versions that were found. Returns the items that failed.
   * @param {Item[]} items
   * @param {() => Promise<void>} first
   */
  async #putAll(items, first) {
    const { ttl, ttlMs } = this.options
    const { tables } = this.caller
    const { name } = this.kind
    const { hasStrictReads } = this.requests
    await tables.before(name, first, hasStrictReads) // This read reveals whether the contexts are needed and may be read.
    const read = await tables.before(name, () => this.#withContexts(items), hasStrictReads)
    const ready = read?.ready ?? items
    const how = { ...PUT, id: newId(), overwrites: ready.some(item => !item.context) }
    const { failed } = await this.#all(ready, how, (writer, part) => writer.structs(api.MultiPutRequest.items, part, item => {
      writer.bytes(api.PutItem.key, item.key)
      writer.bytes(api.PutItem.value, item.data)
      writer.bytes(api.PutItem.context, item.context)
      writer.flag(api.PutItem.overwrite, !item.context || undefined)
      writer.i64(api.PutItem.ttl_s, ttl)
      writer.i64(api.PutItem.ttl_ms, ttlMs)
    }))
    return failed.concat(read?.failed ?? [])
  }
}

exports.Batches = Batches
exports.FOUND = FOUND
exports.GET = GET
exports.PUT = PUT
exports.failure = failure
exports.summary = summary
