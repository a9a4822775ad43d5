// Routing, retries and timeouts of a single call. docs/client_author.md explains the rules.

const api = require('./api.js')
const { Lost } = require('./connection.js')
const { CODES, Rejected } = require('./errors.js')
const { ELSEWHERE, failure, LATER } = require('./failure.js')
const { Heartbeat } = require('./heartbeat.js')
const { newId, settler } = require('./ids.js')
const { Learner } = require('./learner.js')
const { Limit, Over } = require('./limit.js')
const { hookFailed, log } = require('./log.js')
const { Names } = require('./names.js')
const { LEAST_TRY_MS, Node } = require('./node.js')
const { LEVELS, standardLevel } = require('./options.js')
const { GET_FIELDS, isPartial, PARTIAL_READ } = require('./partial-reads.js')
const { Ring } = require('./ring.js')
const { Tables } = require('./tables.js')
const { noteTiming } = require('./timing.js')
const { refusalOf, Writer } = require('./wire.js')

// The retry budget, which all calls of a store share and successful calls refill. It is large enough that all calls can be retried when a
// node dies with 1,000 of them in flight.
const BUDGET = 1000
const BUDGET_BACK = 0.1 // the number of retries that each successful call adds back to the budget
const FIRST_PAUSE_MS = 20
const PAUSE_MOST_MS = 1000
const OLDEST_API = 11 // the API version of 0.15.0, the oldest release that this library supports
const SAFE_RETRIES_SINCE = 12 // the first API version in which a marked retry never replaces a newer value, with the exception below
const SAFE_REMOVES_SINCE = 13 // Before this API version, a retried remove with a context could delete a newer value under last_write_wins.
// The minimum time allowed for opening a long poll's connection. It is generous because, unlike in the pool, a connection that opens too
// late is discarded.
const DEDICATED_OPENING_MS = 2000
// The shortened wait for a connection to an address that has never responded. It applies once one such address has timed out, because the
// others are then probably unreachable too. Connecting continues in the background.
const FAR_OPENING_MS = 100

/** @typedef {import('./wire.js').Fields} Fields */
/** @typedef {import('./wire.js').Answer} Answer */
/** @typedef {import('./wire.js').Refusal} Refusal */
/** @typedef {import('./errors.js').Try} Try */

/**
 * @typedef {object} Request
 * @property {string} call
 * @property {string} table
 * @property {Buffer} [key] the key by which the request is routed
 * @property {(ring: Ring) => Buffer | undefined} [group] for a scan or a batch, returns the partition key to route by
 * @property {number} size the approximate number of bytes that fields() writes
 * @property {(writer: Writer, options: (field: number) => void, hello: Fields) => void} fields writes the fields in the order of their IDs;
 *   options() writes the RequestOptions, and `hello` has the node's limits
 * @property {number} [achieved] the ID of the response's Achieved field
 * @property {string | number} [consistency]
 * @property {boolean} [ownersOnly]
 * @property {boolean} [write]
 * @property {boolean} [overwrites] the write has no causal context, so a retry could replace what others have written since the first
 *   attempt
 * @property {boolean} [isMerged] the value was merged from siblings, and therefore has a higher size limit
 * @property {Buffer} [id] the request ID, if several calls share one, as the parts of a batch do
 * @property {boolean} [repeated] an earlier call with the same ID may have applied part of this batch
 * @property {Set<string>} [asked] the nodes that have failed in the current round, which a batch carries over to the retry of its items
 * @property {(value: bigint) => number | bigint} [settled] converts the result that `settle` reports for an increment
 * @property {boolean} [operation] the write is a CRDT operation, which must be retried at the same node, because no other node would
 *   recognise the retry
 * @property {import('./dedicated.js').Dedicated} [dedicated] the connection of a long poll; the call is then not retried
 * @property {number} [waitMs] the part of the call's time that the node may spend waiting for a write
 * @property {boolean} [local] only a node in the client's data centre may serve the request
 */

/** @param {Writer} writer @param {Request} request */
function consistency(writer, { consistency: given, ownersOnly, write }) {
  const level = standardLevel(given)
  if (level === undefined && ownersOnly === undefined) return
  writer.struct(api.RequestOptions.consistency)
  if (typeof level === 'number') {
    writer.i32(api.Consistency.level, api.LEVEL_COUNT)
    writer.i32(api.Consistency.replicas, level)
  } else {
    writer.i32(api.Consistency.level, LEVELS.get(level === 'any' && !write ? 'one' : level) ?? 0)
  }
  writer.flag(api.Consistency.owners_only, ownersOnly)
  writer.stop()
}

/** The node's response to `hello` showed that it cannot serve requests, so the request was not sent. */
class Refused extends Error {
  /** @param {Refusal} bad */
  constructor(bad) {
    super()
    this.bad = bad
  }
}

class Caller {
  isInMemory = false
  /** @type {Map<string, Node>} */
  #nodes = new Map()
  #budget = BUDGET
  tables = new Tables()
  /** @type {Set<Limit>} */
  #open = new Set()
  /**
   * The open connections of long polls. They are outside the pools, so close() must close them separately.
   * @type {Set<import('./dedicated.js').Dedicated>}
   */
  dedicated = new Set()
  #learner
  /**
   * Whether an address that has never responded has timed out. This suggests that the client is outside the cluster's network, and cannot
   * reach the addresses that the nodes advertise.
   */
  #far = false
  /** @type {string | undefined} */
  #closed

  /**
   * @param {object} options
   * @param {string[]} options.nodes
   * @param {number} options.timeout
   * @param {number} options.connections
   * @param {string} options.client
   * @param {string} [options.datacentre]
   * @param {() => import('node:tls').ConnectionOptions} [options.tls]
   * @param {(event: any) => void} [options.onCall]
   * @param {() => string | undefined} [options.trace]
   * @param {(call: { name: string, table: string }, work: () => Promise<any>) => any} [options.around]
   * @param {{ [address: string]: string }} [options.addresses]
   */
  constructor(options) {
    this.options = { ...options, patience: this.#tryMs(options.timeout) }
    this.ring = new Ring(options.nodes, options.datacentre, options.addresses)
    this.#learner = new Learner(this.ring, this.tables.serial, this.options.patience)
    this.names = new Names(options.nodes)
  }

  /**
   * Returns the time for one attempt, which is a quarter of the call's timeout.
   * @param {number} timeout
   */
  #tryMs(timeout) {
    return Math.max(timeout / 4, LEAST_TRY_MS)
  }

  /**
   * Runs `work`, which makes one or more calls, within one deadline.
   * @template T
   * @param {{ timeout?: number, signal?: AbortSignal, preliminaryMs?: number } | undefined} options
   * @param {(limit: Limit) => Promise<T>} work
   * @returns {Promise<T>}
   */
  async within(options, work) {
    if (this.#closed !== undefined) throw new Rejected(this.#closed)
    const limit = new Limit(options?.timeout ?? this.options.timeout, options?.signal, options?.preliminaryMs)
    this.#open.add(limit)
    try {
      return await work(limit)
    } finally {
      limit.done()
      this.#open.delete(limit)
    }
  }

  /**
   * @param {Request} request
   * @param {Limit} limit
   * @returns {Promise<{ good: Fields, unsure: boolean, address?: string }>} `unsure` means that an earlier attempt may have been applied
   *   too, and `address` is that of the node that responded
   */
  async call(request, limit) {
    const { write = false, operation = false, dedicated, waitMs = 0 } = request
    let id = write ? request.id ?? newId() : undefined
    const settles = () => id && request.key && this.tables.serial.has(request.table) ? settler(this, request.table, request.key, id, request.settled) : undefined
    const traceparent = this.options.trace && this.#traceparent()
    /** @type {Try[]} */
    const tries = []
    /** @type {Set<string>} */
    const asked = dedicated?.asked ?? request.asked ?? new Set()
    if (request.asked && asked.size >= this.ring.all.length) this.#startOver(asked)
    /** @type {Node | undefined} */
    let only
    /** @type {Node | undefined} */
    let again // the node for the next attempt, if that node is overloaded and has asked for a delayed retry
    let stayUntil = 0
    let pause = FIRST_PAUSE_MS
    let unsure = false
    let moved = false
    let revokedAt = Infinity // when a node first refused this request because of a revoked certificate
    let knownFirst = asked.size > 0 && [...asked].some(one => !this.#node(one).known)
    let code = /** @type {number} */ (CODES.UNAVAILABLE)
    /** @type {Refusal | undefined} */
    let bad // the error with which the node refused the latest attempt

    /** @param {string} what */
    const fail = what => failure(what, { code, reason: bad?.code === code ? bad.reason : undefined, tries, unsure, limit, settle: settles() })

    attempts: for (;;) {
      const isGuess = !only && !again && !dedicated?.node && this.ring.epoch === 0n
      /** @type {Node} */
      const node = only ?? again ?? dedicated?.node ?? this.#choose(request, asked, knownFirst, limit.urgent)
      again = undefined
      if (limit.endsAtHang) limit.listen(this.onHang(node, () => limit.end('the node does not respond to heartbeats')))
      const tryMs = this.#tryMs(limit.timeout - waitMs)
      // A long poll may use the whole timeout. Otherwise a feed would never advance if each page took longer than the time for one attempt.
      const answerMs = dedicated ? limit.timeout - waitMs : tryMs
      const openingMs = dedicated ? Math.max(tryMs, DEDICATED_OPENING_MS)
        : this.#far && !node.known && this.ring.all.some(one => this.#node(one).known) ? FAR_OPENING_MS : tryMs
      const pool = dedicated?.poolAt(node) ?? node
      let began = performance.now()
      let queued = false // whether the call failed while queued in the client, which is not the node's fault
      let sent = 0
      let wait = 0
      let throttled = false // whether the node is healthy but overloaded, and has said when to retry
      let isBehind = false // whether the node may not know the table yet, because its cluster metadata is older than the client's ring
      let unreached = false // whether the request was not sent, because the node could not be reached
      bad = undefined
      try {
        const addresses = this.ring.has(node.address) ? undefined : this.names.lookUp(node.address)
        if (addresses && await this.#spread(node.address, addresses, limit)) continue
        let found = pool.pick()
        while (!found) {
          queued = !pool.opening
          // If no node has responded yet and one address has been silent, others may be silent too. Use the first that responds.
          const races = this.#far && !dedicated && !queued && !this.ring.all.some(one => this.#node(one).known)
          await this.#room(pool, limit, openingMs, races ? this.#greetAll() : undefined)
          if (races && !node.known && this.ring.all.some(one => this.#node(one).known)) {
            knownFirst = true
            continue attempts
          }
          if (queued) began = performance.now()
          // The node may have failed while this call waited for a connection. If so, try a healthy node instead.
          if (!moved && !only && !dedicated && node.failing && this.ring.all.some(one => !this.#node(one).failing)) {
            moved = true
            continue attempts
          }
          found = pool.pick()
        }
        const connection = found // Do not await between here and the send, or other calls would see too low a load on this connection.
        const hello = /** @type {Fields} */ (connection.hello)
        node.handshakeMs = Math.min(node.handshakeMs, connection.handshakeMs)
        if (hello[api.HelloResponse.api_version] < OLDEST_API) {
          throw new Lost(connection.close("the node's release is too old for this library, which needs 0.15.0 or later"), false)
        }
        node.apiVersion = hello[api.HelloResponse.api_version]
        node.entryLimit = hello[api.HelloResponse.entry_bytes_max]
        const seen = hello[api.HelloResponse.epoch]
        if (!seen) throw new Lost(connection.close('the node has not joined a cluster yet'), false)
        if (dedicated) node.greeted()
        if (this.#learner.outdated(seen)) {
          await this.#learner.renew(connection, seen, limit)
          continue // With the new ring, other nodes may be the key's replicas.
        }
        if (isGuess && this.ring.epoch !== 0n) continue // The ring arrived while this call was connecting, so choose the node again.
        if (this.ring.misconfigured) {
          this.#learner.doubt() // The next call fetches the ring again, because the data centre may have been added by then.
          code = CODES.INVALID_REQUEST
          throw fail(this.ring.misconfigured)
        }
        // The retry may have reached the first node of an older release that this client has met.
        const unsafe = (unsure || request.repeated) && this.unsafe(request)
        if (unsafe) throw fail(unsafe)
        if (request.local && this.ring.remote.has(String(hello[api.HelloResponse.node]))) {
          throw new Refused({ code: CODES.UNAVAILABLE, why: 'the node is in another data centre', landed: false, afterMs: 0 })
        }
        if (limit.left <= 0) { // The event loop was blocked until after the deadline.
          queued = true
          throw new Over('the timeout expired before the request could be sent')
        }
        queued = false
        const writer = new Writer(request.size + 160)
        const ms = Math.max(Math.floor(Math.min(limit.left, answerMs)), 1)
        const answer = await limit.wait((/** @type {(answer: Answer) => void} */ resolve, reject) => {
          writer.begin(request.call, connection.next())
          request.fields(writer, field => {
            writer.struct(field)
            consistency(writer, request)
            writer.i32(api.RequestOptions.timeout_ms, ms)
            writer.bytes(api.RequestOptions.request_id, id)
            if (traceparent) writer.bytes(api.RequestOptions.traceparent, Buffer.from(traceparent))
            writer.flag(api.RequestOptions.repeated, unsure || request.repeated || undefined)
            writer.flag(api.RequestOptions.merged_value, request.isMerged || undefined)
            writer.stop()
          }, hello)
          connection.send(writer, answerMs + waitMs, resolve, reject)
          sent = writer.at
        })
        if (this.options.around) noteTiming(request, answer)
        if (answer.good && request.call === 'get' && isPartial(answer.good, GET_FIELDS)) throw new Refused(PARTIAL_READ)
        if (answer.good) {
          if (this.options.onCall) this.#reportAttempt(request, node, tries.length + 1, began, undefined, sent)
          this.#budget = Math.min(this.#budget + BUDGET_BACK, BUDGET)
          dedicated?.succeeded(node)
          if (node.answered()) log(node.address, 'is responding again')
          const epoch = request.achieved && answer.good[request.achieved]?.[api.Achieved.epoch]
          if (this.#learner.outdated(epoch)) await this.#learner.renew(connection, epoch, limit).catch(() => {})
          return { good: answer.good, unsure, address: node.address }
        }
        bad = refusalOf(answer)
        // A new connection may present a renewed certificate, so this refusal is final only on one that is newer than the first refusal.
        if (bad.reason === api.REASON_REVOKED && connection.begun < revokedAt) {
          revokedAt = Math.min(revokedAt, performance.now())
          continue
        }
      } catch (why) {
        if (why instanceof Refused) bad = why.bad
        else if (!(why instanceof Lost || why instanceof Over)) throw why
        else {
          const lost = why instanceof Lost
          code = lost ? CODES.UNAVAILABLE : CODES.TIMED_OUT
          tries.push({ node: node.address, why: lost ? why.message : sent ? 'no response yet' : pool.busy })
          unsure ||= write && (lost ? why.sent : sent > 0)
          unreached = lost && !why.sent
          if (this.options.onCall) this.#reportAttempt(request, node, tries.length, began, code, sent)
          const silent = performance.now() - began > 0.9 * openingMs
          // The write that follows a preliminary read must not wait at the same node again.
          const hasRunOut = limit.preliminaryMs !== undefined && limit.left <= 0 && performance.now() - began >= LEAST_TRY_MS
          // A long poll that the application has cancelled does not count as a failure of the node.
          const blamed = dedicated ? (limit.over ? limit.left <= 0 : lost) : lost || (!queued && (node.unanswered() || hasRunOut))
          if (blamed) this.#rest(node, lost ? why.message : 'timed out waiting for a response', silent || !lost)
          if (!lost && !dedicated) throw fail(why.message)
          knownFirst ||= !node.known // Other addresses that have never responded may be unreachable too.
        }
      }
      if (bad) {
        code = bad.code
        if (code === CODES.NOT_FOUND && (this.tables.made.get(request.table) ?? 0) > performance.now()) code = CODES.UNAVAILABLE
        // Each node is passed over only once, so that a missing table still fails promptly.
        isBehind = code === CODES.NOT_FOUND && !!bad.epoch && bad.epoch < this.ring.epoch && tries.every(one => one.node !== node.address)
        if (isBehind && dedicated?.passesOver(node)) code = CODES.UNAVAILABLE
        tries.push({ node: node.address, why: bad.why })
        unsure ||= write && sent > 0 && bad.landed
        if (this.options.onCall) this.#reportAttempt(request, node, tries.length, began, code, sent)
        if (ELSEWHERE.has(code)) this.#rest(node, bad.why)
        else if (sent > 0 && limit.givesUpAt(bad.code)) throw fail('')
        else if (LATER.has(code)) wait = Math.max(bad.afterMs, 1)
        else if (!isBehind) {
          // A client that may not read skips the read before its writes. This write was denied too, so stop skipping: the client may later
          // be granted read and write permission together.
          if (request.overwrites && code === CODES.NOT_AUTHORIZED) this.tables.unread.delete(request.table)
          throw fail('')
        }
        throttled = code === CODES.OVERLOADED && bad.afterMs > 0 && sent > 0
      }

      if (dedicated) {
        dedicated.failed(node, wait)
        if (asked.size >= (request.local ? this.ring.local(this.ring.all) : this.ring.all).length) this.#startOver(asked)
        throw fail('')
      }
      if (operation && unsure) {
        if (!this.#owners(request)) throw fail('no node is certain to recognise a retry of this CRDT operation')
        only = node
      }
      const unsafe = unsure && this.unsafe(request)
      if (unsafe) throw fail(unsafe)
      moved = false
      // A table's rate limit would also apply at any other node, so keep retrying at this one for a quarter of the remaining time.
      if (throttled && performance.now() < (stayUntil ||= performance.now() + limit.left / 4)) again = node
      else {
        stayUntil = 0
        asked.add(node.address)
      }
      const everybody = only !== undefined || asked.size >= this.ring.all.length
      if (everybody) this.#startOver(asked)
      if (wait || everybody) {
        const ms = Math.max(wait, Math.random() * pause)
        pause = Math.min(2 * pause, PAUSE_MOST_MS)
        if (ms >= limit.left) throw fail('the call timed out')
        await limit.pause(ms).catch(why => { throw fail(why.message) })
      }
      if (limit.left <= 0) throw fail('the call timed out')
      // No attempt was applied, so retry with a new request ID. A serial table remembers only a key's recent request IDs, and rejects older
      // ones.
      if (!unsure && settles()) id = newId()
      if (throttled) continue // Rate-limited retries are not charged to the retry budget, or one throttled table would exhaust it.
      if (unreached && !everybody) continue // Passing over such a node adds no load, so it is free until all nodes have been tried.
      if (isBehind) continue // This is free too, or one node that is behind would exhaust the budget.
      if (this.#budget < 1) throw fail('retries are suspended because too many calls are failing')
      this.#budget -= 1
    }
  }

  /**
   * Returns why a write that may have been applied must not be retried, or undefined if a retry is safe.
   * @param {Pick<Request, 'table' | 'overwrites' | 'operation'> & { call?: string }} write
   */
  unsafe({ call, table, overwrites, operation }) {
    const since = call === 'remove' && !overwrites ? SAFE_REMOVES_SINCE : SAFE_RETRIES_SINCE
    return this.tables.unsafe(table, overwrites, !operation && this.hasNodeBefore(since)) // A CRDT operation replaces no value.
  }

  /**
   * Connects to all addresses at once, and returns the first successful response to `hello`. The promise is never rejected.
   * @returns {Promise<Answer>}
   */
  #greetAll() {
    return new Promise(resolve => this.ring.all.forEach(one => this.#node(one).greet(resolve)))
  }

  /**
   * Begins another round after every node has been tried, and resolves the host names again in case their addresses have changed.
   * @param {Set<string>} asked
   */
  #startOver(asked) {
    asked.clear()
    if (this.names.forget()) this.ring.seed(this.names.named)
  }

  /**
   * @param {Request} request
   * @param {Node} node
   * @param {number} attempt
   * @param {number} began
   * @param {number | undefined} code
   * @param {number} bytes
   */
  #reportAttempt(request, node, attempt, began, code, bytes) {
    const { call, table } = request
    this.report({ call, table, node: node.address, try: attempt, duration: performance.now() - began, code, bytes })
  }

  /** @param {object} event the argument for the onCall hook, which may be an async function */
  report(event) {
    try {
      const result = /** @type {unknown} */ (this.options.onCall?.(event))
      if (result instanceof Promise) result.catch(why => hookFailed('onCall', why))
    } catch (why) {
      hookFailed('onCall', why)
    }
  }

  #traceparent() {
    try {
      return this.options.trace?.()
    } catch (why) {
      return void hookFailed('trace', why)
    }
  }

  /**
   * Whether any node has reported an earlier API version. A node that the client has never connected to does not count.
   * @param {number} apiVersion
   */
  hasNodeBefore(apiVersion) {
    return this.ring.all.some(one => (this.#nodes.get(one)?.apiVersion ?? apiVersion) < apiVersion)
  }

  /** The lowest limits.entry_bytes that a node has reported. */
  get entryLimit() {
    return Math.min(...[...this.#nodes.values()].map(node => node.entryLimit))
  }

  /** Whether a node has failed and not responded since. */
  get hasFailingNode() {
    return this.ring.all.length > 1 && this.ring.all.some(one => this.#nodes.get(one)?.failing)
  }

  /**
   * Registers `listener` to be called if heartbeats show that the node hangs, and returns a function that unregisters it. Does nothing if
   * the client has no other node to switch to.
   * @param {Node} node
   * @param {() => void} listener
   */
  onHang(node, listener) {
    if (this.ring.all.length < 2 || this.ring.epoch === 0n) return undefined
    node.heartbeat ??= new Heartbeat(node, () => this.#rest(node, 'it does not respond to heartbeats'))
    return node.heartbeat.listen(listener)
  }

  /**
   * Returns whether a host name has several addresses, and if so replaces it with them in the list of seeds.
   * @param {string} name
   * @param {Promise<string[]>} addresses
   * @param {Limit} limit
   */
  async #spread(name, addresses, limit) {
    const found = await limit.wait((/** @type {(found: string[]) => void} */ resolve) => { addresses.then(resolve) })
    if (found.length < 2) return false
    this.ring.seed(this.ring.seeds.flatMap(one => one === name ? found : [one]))
    return true
  }

  /** @param {Node} node @param {string} why @param {boolean} [silent] */
  #rest(node, why, silent = false) {
    this.#far ||= silent && !node.known
    if (node.failed(silent)) log(node.address, `is failing, so other nodes are tried first: ${why}`)
    // The node may have a new address, which does not change the epoch, so fetch the ring again.
    if (this.ring.has(node.address)) this.#learner.doubt()
  }

  /** @param {string} address */
  #node(address) {
    let node = this.#nodes.get(address)
    if (!node) this.#nodes.set(address, node = new Node(address, { ...this.options, name: this.names.nameOf(address) }))
    return node
  }

  /** @param {Request} request */
  #owners({ table, key, group }) {
    const placing = key ? this.ring.groupOf(table, key) : group?.(this.ring)
    return placing && this.ring.walk(placing, this.tables.serial.has(table))
  }

  /**
   * Returns the first replica that has not been tried yet. Nodes that have failed recently come last.
   * @param {Request} request
   * @param {Set<string>} asked
   * @param {boolean} knownFirst prefer nodes that have responded before
   * @param {boolean} urgent a node that has failed comes last even if it is due to be probed
   */
  #choose(request, asked, knownFirst, urgent) {
    const all = this.#owners(request) ?? this.ring.anyWalk()
    const walk = request.local ? this.ring.local(all) : all
    const now = performance.now()
    /** @type {Node | undefined} */
    let last
    for (const known of knownFirst ? [true, false] : [false]) {
      for (const address of walk) {
        if (asked.has(address)) continue
        const node = this.#node(address)
        if (known && !node.known) continue
        if (!(urgent ? node.failing : node.resting(now))) return node
        last ??= node
      }
    }
    return last ?? this.#node(walk[0])
  }

  /**
   * @param {Node} node
   * @param {Limit} limit
   * @param {number} ms
   * @param {Promise<Answer>} [rival]
   */
  async #room(node, limit, ms, rival) {
    const answer = await node.room(limit, ms, rival)
    if (answer?.bad) throw new Refused(refusalOf(answer))
  }

  /** Aborts the calls in progress. Later calls fail at once. */
  close() {
    this.#closed = 'the store was closed'
    for (const limit of this.#open) limit.end(this.#closed)
    for (const node of this.#nodes.values()) node.close(this.#closed)
    for (const one of this.dedicated) one.close()
  }
}

exports.PAUSE_MOST_MS = PAUSE_MOST_MS
exports.Caller = Caller
