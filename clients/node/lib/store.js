// The store, which is the application's handle on a cluster.

const { createTable } = require('./admin.js')
const api = require('./api.js')
const { tlsOfBundle } = require('./bundle.js')
const { Caller } = require('./caller.js')
const { whole } = require('./connection.js')
const { Rejected } = require('./errors.js')
const { keysOf } = require('./keys.js')
const { ADDRESS, MemoryCaller } = require('./memory.js')
const { check, inSeconds } = require('./options.js')
const { Requests } = require('./requests.js')
const { Table } = require('./table.js')
const { VERSION } = require('./version.js')

const TIMEOUT_MS = 2000
const CONNECTIONS = 2
const CLIENT = `ashlar-node ${VERSION}`
/** The bundled resolvers whose values never expire. Releases before 0.9.0 have created such tables with a TTL, which is now refused. */
const RELEASED_WITHOUT_EXPIRY = new Set(['crdt'])

class Store {
  #caller

  /** @param {string | string[]} nodes @param {any} options */
  constructor(nodes, options) {
    check(options, 'connect')
    if (options.user !== undefined || options.password !== undefined) {
      throw new Rejected('user names and passwords are not supported: authenticate with a client certificate, using the tls option')
    }
    const list = (typeof nodes === 'string' ? nodes.split(',') : nodes).map(one => one.trim()).filter(Boolean)
    if (!list.length) throw new Rejected('no nodes were specified: call connect("HOST:PORT,..."), or set ASHLAR_ENDPOINTS')
    const inMemory = list.length === 1 && list[0].startsWith(ADDRESS)
    const chosen = {
      ...options,
      nodes: inMemory ? ['memory:0'] : [...new Set(list.map(one => whole(one)))],
      tls: typeof options.tls === 'string' ? keysOf(options.tls) : options.tls && (() => options.tls),
      timeout: options.timeout ?? TIMEOUT_MS,
      connections: options.connections ?? CONNECTIONS,
      client: CLIENT
    }
    this.#caller = inMemory ? new MemoryCaller(list[0], chosen) : new Caller(chosen)
    this.consistency = options.consistency
    this.ownersOnly = options.ownersOnly
  }

  /** @param {string} name @param {any} [options] */
  table(name, options = {}) {
    check(options, 'table')
    const { consistency = this.consistency, ownersOnly = this.ownersOnly } = options
    return new Table(this.#caller, name, { ...options, consistency, ownersOnly })
  }

  /** @param {{ timeout?: number, signal?: AbortSignal }} [options] */
  async ping(options) {
    check(options, 'ping')
    await this.#caller.within(options, limit => this.#caller.call({
      call: 'hello',
      table: '',
      size: 64,
      fields: writer => {
        writer.bytes(api.HelloRequest.client, Buffer.from(CLIENT))
        writer.i32(api.HelloRequest.api_version, api.API_VERSION)
        writer.flag(api.HelloRequest.omit_newest_value, true)
      }
    }, limit))
    return true
  }

  /** @param {string} name @param {import('./admin.js').TableFacts & import('./table.js').WriteOptions} [options] */
  async createTable(name, options) {
    check(options, 'createTable')
    const facts = inSeconds(options) ?? {}
    if (facts.ttl && RELEASED_WITHOUT_EXPIRY.has(facts.resolver ?? '') && !await this.#mayCreateWithTtl(name, facts)) return false
    return this.#caller instanceof MemoryCaller ? this.#caller.createTable(name, facts) : createTable(this.#caller, name, facts)
  }

  /**
   * Returns whether to ask a node for a CRDT table with a TTL. That is not the case if the table exists already, so that an application
   * that calls createTable at every start keeps working.
   * @param {string} name
   * @param {import('./admin.js').TableFacts} facts
   */
  async #mayCreateWithTtl(name, { timeout, signal }) {
    const requests = new Requests(this.#caller, name, {})
    try {
      await requests.limited({ timeout, signal }, limit => requests.find(Buffer.from('-'), undefined, limit, true))
      return false
    } catch (why) {
      if (!(why instanceof Rejected)) throw why
      return true
    }
  }

  close() {
    this.#caller.close()
  }
}

// Supports `await using store = connect()` in the versions of Node.js that have it.
if (Symbol.asyncDispose) {
  Object.defineProperty(Store.prototype, Symbol.asyncDispose, { value: async function () { this.close() } })
}

function tlsOfEnvironment() {
  const { ASHLAR_TLS_BUNDLE, ASHLAR_TLS_DIR, ASHLAR_KEYS } = process.env
  return ASHLAR_TLS_BUNDLE?.trim() ? tlsOfBundle(ASHLAR_TLS_BUNDLE) : ASHLAR_TLS_DIR || ASHLAR_KEYS || undefined
}

/** @param {string | string[]} [nodes] @param {any} [options] */
function connect(nodes, options = {}) {
  return new Store(nodes ?? (process.env.ASHLAR_ENDPOINTS || '127.0.0.1'), { ...options, tls: options.tls ?? tlsOfEnvironment() })
}

exports.Store = Store
exports.connect = connect
