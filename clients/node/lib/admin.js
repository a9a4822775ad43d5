// Implements createTable(), the only call of the library that goes to a node's admin port.

const api = require('./api.js')
const { Connection, Lost, whole } = require('./connection.js')
const { CODES, OutcomeUnknown, rejectionOf, Unavailable } = require('./errors.js')
const { PASSING, cancelled } = require('./failure.js')
const { Over } = require('./limit.js')
const { Names } = require('./names.js')
const { refusalOf, Writer } = require('./wire.js')

const PORT = 7312
const TIMEOUT_MS = 10_000 // This is longer than for other calls, because all members must agree on a new table.
const OPENING_MS = 2000
const PAUSE_MS = 100
const SHARES = 3 // The timeout is divided among at most this many nodes, so that a node that hangs leaves time to try the others.
const HEARD_MS = 10_000 // the time within which every node is expected to learn of a new table

/** @typedef {import('./caller.js').Caller} Caller */
/** @typedef {import('./limit.js').Limit} Limit */
/** @typedef {{ resolver?: string, groupBy?: string, replicas?: number, ttl?: number, admin?: string | string[], timeout?: number, signal?: AbortSignal }} TableFacts */

/**
 * Returns the admin addresses: those that were given, or else those in ASHLAR_ADMIN, or else the default admin port on each seed node.
 * @param {string | string[] | undefined} given
 * @param {string[]} nodes
 */
function portsOf(given, nodes) {
  const named = given ?? (process.env.ASHLAR_ADMIN || nodes.map(one => one.replace(/:\d+$/, '')))
  const list = typeof named === 'string' ? named.split(',') : named
  return [...new Set(list.map(one => one.trim()).filter(Boolean).map(one => whole(one, PORT)))]
}

/**
 * Encodes the request. Only set_table supports key groups.
 * @param {Writer} writer
 * @param {number} number the sequence number of the request
 * @param {string} name
 * @param {TableFacts} facts
 * @param {number} ms
 */
function write(writer, number, name, { resolver, groupBy, replicas = 0, ttl }, ms) {
  if (groupBy) {
    const settings = Object.entries({ 'group-by': groupBy, resolver, replicas, ttl: ttl && `${ttl}s` }).filter(([, said]) => said)
    writer.begin('set_table', number)
    writer.bytes(api.SetTableRequest.name, Buffer.from(name))
    writer.structs(api.SetTableRequest.settings, settings, ([one, said]) => {
      writer.bytes(api.Fact.name, Buffer.from(one))
      writer.bytes(api.Fact.text, Buffer.from(String(said)))
    })
    writer.flag(api.SetTableRequest.create, true)
    writer.i32(api.SetTableRequest.timeout_ms, ms)
    return
  }
  writer.begin('create_table', number)
  writer.bytes(api.CreateTableRequest.name, Buffer.from(name))
  writer.i32(api.CreateTableRequest.replicas, replicas)
  writer.bytes(api.CreateTableRequest.resolver, resolver === undefined ? undefined : Buffer.from(resolver))
  writer.i64(api.CreateTableRequest.ttl_s, ttl)
  writer.i32(api.CreateTableRequest.timeout_ms, ms)
}

/**
 * @param {Caller} caller
 * @param {string} name
 * @param {TableFacts} facts
 * @returns {Promise<boolean>} false if the table already existed
 */
function createTable(caller, name, facts) {
  const { admin, timeout = TIMEOUT_MS, signal } = facts
  const names = new Names(portsOf(admin, caller.options.nodes))
  /** @type {import('./errors.js').Try[]} */
  const tries = []
  let landed = false

  /**
   * Resolves the host names. Each address of a name counts as a separate node.
   * @param {Limit} limit
   * @returns {Promise<string[]>}
   */
  function addresses(limit) {
    names.forget()
    return limit.wait(resolve => { Promise.all(names.named.map(one => names.lookUp(one) ?? [one])).then(found => resolve([...new Set(found.flat())])) })
  }

  /** @param {string} node @param {number} shareMs @param {Limit} limit */
  async function ask(node, shareMs, limit) {
    const connection = new Connection(node, { tls: caller.options.tls, name: names.nameOf(node), patience: OPENING_MS, changed: () => {} })
    const opening = setTimeout(() => connection.close('timed out while connecting'), Math.min(OPENING_MS, shareMs))
    let sent = false
    try {
      await limit.wait((/** @type {(done: any) => void} */ resolve, reject) => { connection.ready.then(resolve, reject) })
      clearTimeout(opening)
      sent = true
      return await limit.wait((/** @type {(answer: import('./wire.js').Answer) => void} */ resolve, reject) => {
        const writer = new Writer(128)
        const ms = Math.max(Math.floor(Math.min(limit.left, shareMs)), 1)
        write(writer, connection.next(), name, facts, ms)
        connection.send(writer, ms, resolve, reject)
      })
    } catch (why) {
      if (!(why instanceof Lost || why instanceof Over)) throw why
      tries.push({ node, why: why.message })
      landed ||= sent
      if (why instanceof Over) throw why
      return undefined
    } finally {
      clearTimeout(opening)
      connection.close('')
    }
  }

  return caller.within({ timeout, signal }, async limit => {
    try {
      for (;;) {
        const ports = await addresses(limit)
        for (const node of ports) {
          const answer = await ask(node, timeout / Math.min(ports.length, SHARES), limit)
          if (!answer) continue
          const bad = answer.good ? undefined : refusalOf(answer)
          if (!bad || bad.code === CODES.CONFLICT) {
            caller.tables.made.set(name, performance.now() + HEARD_MS)
            return !bad || landed
          }
          if (!PASSING.has(bad.code)) throw new (rejectionOf(bad.code))(bad.why, bad.code, tries, bad.reason)
          tries.push({ node, why: bad.why })
          landed ||= bad.landed
        }
        await limit.pause(PAUSE_MS)
      }
    } catch (why) {
      if (!(why instanceof Over)) throw why
      const error = landed ? new OutcomeUnknown('the request timed out, and the table may or may not have been created', CODES.TIMED_OUT, tries)
        : new Unavailable("the table was not created before the timeout: check that the admin option or ASHLAR_ADMIN lists the nodes' admin addresses; " +
          `the last error was: ${tries[tries.length - 1]?.why ?? why.message}`, CODES.UNAVAILABLE, tries)
      throw signal?.aborted ? cancelled(signal, landed ? error : undefined) : error
    }
  })
}

module.exports = { createTable }
