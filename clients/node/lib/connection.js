// One connection to a node, on which many calls are pipelined. Nodes respond in order, and sequence numbers match responses to calls.

const api = require('./api.js')
const { Rejected } = require('./errors.js')
const { GRACE_MS } = require('./limit.js')
const { Damaged, read, refusalOf, Writer } = require('./wire.js')
const { net, tls } = require('./system.js')

/** @typedef {import('./wire.js').Answer} Answer */
/** @typedef {{ resolve: (answer: Answer) => void, reject: (why: Error) => void, sent: number, patience: number }} Waiting */

const FRAME_BYTES_MAX = 512 << 20
const IDLE_MS = 300_000

/** The error of an attempt that will get no response. `sent` means that the node may have received the request. */
class Lost extends Error {
  /** @param {string} why @param {boolean} sent */
  constructor(why, sent) {
    super(why)
    this.sent = sent
  }
}

/** @param {string} address @param {number} [usual] the default port @returns {{ host: string, port: number }} */
function split(address, usual = 7311) {
  const found = /^(?:\[(.+)\]|([^:]+))(?::(\d+))?$/.exec(address)
  if (!found) throw new Rejected(`'${address}' is not a valid node address: use host, host:port or [IPv6 address]:port`)
  return { host: found[1] ?? found[2], port: Number(found[3] ?? usual) }
}

/** @param {string} address @param {number} [usual] @returns {string} the address as host:port */
function whole(address, usual) {
  const { host, port } = split(address, usual)
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`
}

class Connection {
  /** @type {Map<number, Waiting>} */
  #waiting = new Map()
  /** @type {Buffer[]} */
  #pieces = []
  #have = 0
  #want = 4
  #number = 0
  #heard = performance.now()
  /** @type {NodeJS.Timeout | undefined} */
  #watch
  #socket
  #changed

  /**
   * Why the connection was closed, or undefined while it is open.
   * @type {string | undefined}
   */
  closed
  /**
   * The node's response to `hello`, once it has arrived.
   * @type {import('./wire.js').Fields | undefined}
   */
  hello

  /**
   * @param {string} address
   * @param {object} options
   * @param {() => import('node:tls').ConnectionOptions} [options.tls] returns the current TLS options
   * @param {string} [options.name] the host name that the address was resolved from, which the certificate must match
   * @param {string} [options.client] the library's name and version for `hello`; absent for the admin port, which has no `hello`
   * @param {number} options.patience milliseconds for connecting and `hello`
   * @param {() => void} options.changed called when calls have ended, so that there is room for more
   */
  constructor(address, { tls: keys, name, client, patience, changed }) {
    const { host, port } = split(address)
    // autoSelectFamily is needed because `localhost` may resolve to ::1 first while the node listens on 127.0.0.1.
    const where = { host, port, autoSelectFamily: true }
    this.#changed = changed
    this.#socket = keys ? tls.connect({ minVersion: 'TLSv1.2', ...name && !net.isIP(name) && { servername: name }, ...keys(), ...where }) : net.connect(where)
    this.#socket.setNoDelay(true).setKeepAlive(true, 60_000)
    // unref() is repeated after connecting, because the socket gets a new handle if it falls back to a second address.
    this.#socket.unref().on('connect', () => this.#socket.unref())
    this.#socket.on('data', (/** @type {Buffer} */ piece) => this.#receive(piece))
    this.#socket.on('error', why => this.close(why.message || String(/** @type {any} */ (why).code)))
    this.#socket.on('end', () => this.close('the node closed the connection'))
    this.#socket.on('close', () => this.close('the connection was closed'))
    // A process that hangs still accepts connections, so no request is sent until the node has answered `hello`.
    this.ready = client === undefined ? this.#connected(Boolean(keys)) : this.greet(client, patience)
    this.ready.catch(() => {})
  }

  /** The number of requests that await a response, including those whose callers have given up. */
  get load() {
    return this.#waiting.size
  }

  /** Whether the connection has been idle so long that the node might close it while a request is on its way. */
  get stale() {
    return this.#waiting.size === 0 && performance.now() - this.#heard > IDLE_MS
  }

  /** When the connection began to be opened. */
  begun = performance.now()
  /** The time from `begun` until the response to the first `hello`. */
  handshakeMs = Infinity

  /** @param {boolean} secure @returns {Promise<any>} */
  #connected(secure) {
    return new Promise((resolve, reject) => {
      this.#socket.once(secure ? 'secureConnect' : 'connect', resolve)
      this.#socket.once('close', () => reject(new Lost(this.closed ?? '', false)))
    })
  }

  /** @param {string} client @param {number} patience @returns {Promise<Answer>} */
  greet(client, patience) {
    const writer = new Writer(64 + client.length)
    writer.begin('hello', this.next())
    writer.bytes(api.HelloRequest.client, Buffer.from(client))
    writer.i32(api.HelloRequest.api_version, api.API_VERSION)
    writer.flag(api.HelloRequest.omit_newest_value, true)
    return new Promise((resolve, reject) => this.send(writer, patience, answer => {
      this.hello = answer.good
      this.handshakeMs = Math.min(this.handshakeMs, performance.now() - this.begun)
      resolve(answer)
      if (!answer.good) this.close('the node rejected the connection')
    }, reject))
  }

  /** Returns the sequence number for the next request. */
  next() {
    this.#number = this.#number % 0x7fffffff + 1
    return this.#number
  }

  /**
   * Sends a request that carries the latest sequence number from next(). Either `resolve` or `reject` is called with the outcome.
   * @param {Writer} request
   * @param {number} patience milliseconds within which the node must respond to this request or an earlier one
   * @param {(answer: Answer) => void} resolve
   * @param {(why: Error) => void} reject
   */
  send(request, patience, resolve, reject) {
    if (this.closed !== undefined) return reject(new Lost(this.closed, false))
    const sent = performance.now()
    this.#waiting.set(this.#number, { resolve, reject, sent, patience })
    this.#watch ??= this.#check(patience + GRACE_MS)
    this.#socket.write(request.end())
  }

  /** @param {number} ms @returns {NodeJS.Timeout} */
  #check(ms) {
    // setImmediate lets responses that have already arrived be read first, since Node.js runs due timers before it reads sockets.
    return setTimeout(() => setImmediate(() => {
      this.#watch = undefined
      const [first] = this.#waiting.values()
      if (!first || this.closed !== undefined) return
      const left = Math.max(first.sent, this.#heard) + first.patience + GRACE_MS - performance.now()
      if (left <= 0) this.close(`no response within ${first.patience} ms`)
      else this.#watch = this.#check(left)
    }), ms).unref()
  }

  /** @param {Buffer} piece */
  #receive(piece) {
    this.#heard = performance.now() // Part of a large response also shows that the node is alive.
    this.#pieces.push(piece)
    this.#have += piece.length
    if (this.#have < this.#want || this.closed !== undefined) return
    let data = this.#pieces.length > 1 ? Buffer.concat(this.#pieces) : piece
    try {
      while (data.length >= 4) {
        const end = 4 + data.readUInt32BE(0)
        if (end > FRAME_BYTES_MAX) throw new Damaged(`malformed response: it claims to have ${end} bytes`)
        if (data.length < end) break
        this.#answered(read(data.subarray(4, end)))
        data = data.subarray(end)
      }
    } catch (why) {
      if (!(why instanceof Damaged)) throw why
      this.close(why.message)
      return
    }
    this.#pieces = data.length ? [data] : []
    this.#have = data.length
    this.#want = data.length >= 4 ? 4 + data.readUInt32BE(0) : 4
    this.#changed()
  }

  /** @param {Answer} answer */
  #answered(answer) {
    const call = this.#waiting.get(answer.number)
    if (!call) throw new Damaged(`received a response to request ${answer.number}, which was never sent`)
    this.#waiting.delete(answer.number)
    call.resolve(answer)
    if (!answer.bad || refusalOf(answer).reason !== api.REASON_REVOKED) return
    // The node applies none of the later requests, and may not even answer them, so they get the same refusal.
    for (const later of this.#waiting.values()) later.resolve(answer)
    this.#waiting.clear()
    this.close('its certificate has been revoked')
  }

  /**
   * Closes the connection, fails all calls in progress, and returns `why`.
   * @param {string} why
   */
  close(why) {
    if (this.closed !== undefined) return why
    this.closed = why
    clearTimeout(this.#watch)
    this.#socket.destroy()
    this.#pieces = []
    for (const call of this.#waiting.values()) call.reject(new Lost(why, true))
    this.#waiting.clear()
    this.#changed()
    return why
  }
}

exports.Lost = Lost
exports.split = split
exports.whole = whole
exports.Connection = Connection
