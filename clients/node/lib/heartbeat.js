// Notices within half a second that a node hangs while it holds the long polls of callers that wait for a lock.
//
// A long poll cannot show this, because a healthy node does not respond either until the key is written. The client therefore sends `hello`
// to the node several times a second, on one connection for all its waiters.

const { Connection } = require('./connection.js')
const { afterIdle } = require('./limit.js')

const INTERVAL_MS = 200
/** A heartbeat times out after this time plus twice the time that it took to connect to the node. */
const SLACK_MS = 200
const UNMEASURED_MS = 2000

class Heartbeat {
  #node
  #onSilence
  /** @type {Set<() => void>} */
  #listeners = new Set()
  /** @type {Connection | undefined} */
  #connection
  #cancel = () => {}

  /** @param {import('./node.js').Node} node @param {() => void} onSilence is called before the listeners */
  constructor(node, onSilence) {
    this.#node = node
    this.#onSilence = onSilence
  }

  /**
   * Calls `listener` if the node stops responding, until the returned function is called.
   * @param {() => void} listener
   */
  listen(listener) {
    if (this.#listeners.add(listener).size === 1) this.#schedule()
    return () => {
      if (this.#listeners.delete(listener) && !this.#listeners.size) this.#stop()
    }
  }

  #schedule() {
    const timer = setTimeout(() => this.#beat(), INTERVAL_MS)
    this.#cancel = () => clearTimeout(timer)
  }

  /**
   * Sends one heartbeat. Only a timeout counts as a hang. Other errors are ignored, because if the node has died, the long polls lose their
   * own connections and notice without a heartbeat.
   */
  #beat() {
    const { address, options, handshakeMs } = this.#node
    const ms = Math.min(SLACK_MS + 2 * handshakeMs, SLACK_MS + UNMEASURED_MS)
    const patience = 2 * ms + UNMEASURED_MS
    const open = this.#connection?.closed === undefined ? this.#connection : undefined
    const connection = this.#connection = open ?? new Connection(address, { ...options, patience, changed: () => {} })
    const cancel = this.#cancel = afterIdle(ms, () => {
      this.#onSilence()
      for (const listener of [...this.#listeners]) listener()
    })
    const next = () => {
      if (this.#connection !== connection) return
      cancel()
      this.#schedule()
    }
    (open ? open.greet(options.client, patience) : connection.ready).then(next, next)
  }

  #stop() {
    this.#cancel()
    this.#connection?.close('the connection is no longer needed')
    this.#connection = undefined
  }
}

exports.Heartbeat = Heartbeat
