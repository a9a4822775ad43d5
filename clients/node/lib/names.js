// Resolves the host names of the seeds. If a name has several addresses, each counts as a separate node.

const { split } = require('./connection.js')
const { dns, net } = require('./system.js')

const AGAIN_MS = 1000

class Names {
  /** @type {Map<string, Promise<string[]>>} */
  #found = new Map()
  /**
   * The host name that each address was resolved from, which its certificate must match.
   * @type {Map<string, string>}
   */
  #names = new Map()
  #looked = -Infinity

  /** @param {string[]} named */
  constructor(named) {
    this.named = named
  }

  /** @param {string} address */
  nameOf(address) {
    return this.#names.get(address)
  }

  /**
   * Resolves a seed's host name. Returns undefined if `node` is an IP address or is not a seed.
   * @param {string} node
   * @returns {Promise<string[]> | undefined}
   */
  lookUp(node) {
    const { host } = split(node)
    if (net.isIP(host) || !this.named.includes(node)) return undefined
    let found = this.#found.get(node)
    if (!found) this.#found.set(node, found = this.#ask(node))
    return found
  }

  /** @param {string} node */
  async #ask(node) {
    this.#looked = performance.now()
    const { host, port } = split(node)
    const all = await dns.lookup(host, { all: true, verbatim: true }).catch(() => []) // The attempt to connect will report the error.
    if (all.length < 2) return [node]
    const addresses = all.map(({ address, family }) => family === 6 ? `[${address}]:${port}` : `${address}:${port}`)
    for (const one of addresses) if (!this.named.includes(one)) this.#names.set(one, host)
    return [...new Set(addresses)]
  }

  /** Drops the cached addresses when no node responds, at most once a second. Returns whether the names will be resolved again. */
  forget() {
    if (!this.#found.size || performance.now() - this.#looked < AGAIN_MS) return false
    this.#found.clear()
    return true
  }
}

exports.Names = Names
