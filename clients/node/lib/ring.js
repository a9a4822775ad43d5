// Routes keys to their replicas. Without a ring, or for a key whose token the client cannot compute, any node will do.

const api = require('./api.js')
const { ordered, xxh3 } = require('./token.js')

const HASHED_BYTES_MAX = 240

/** @typedef {{ address: string, node: string, datacentre: string }} Member */

/**
 * Whether the address has the form host:port. A node may report no address for a member that it has not heard from since it started.
 * @param {string} address
 */
function readable(address) {
  const port = /^(?:\[[^\]]+\]|[^:[\]]+):(\d{1,5})$/.exec(address)?.[1]
  return port !== undefined && Number(port) > 0 && Number(port) < 65536
}

/**
 * Translates an advertised address with the `addresses` option, whose keys are either host:port or a host alone.
 * @param {string} address
 * @param {{ [address: string]: string }} reached
 */
function reachedAt(address, reached) {
  const at = address.lastIndexOf(':')
  const other = reached[address] ?? reached[address.slice(0, at).replace(/^\[|\]$/g, '')] ?? address
  return readable(other) ? other : `${other}${address.slice(at)}`
}

class Ring {
  /** @type {Map<number, string[]>} */
  #walks = new Map()
  /** @type {bigint[]} */
  #firsts = []
  /** @type {number[]} */
  #owners = []
  /** @type {Member[]} */
  #members = []
  /**
   * The IDs of the members of other data centres, including those without an address. Empty if the client's data centre has no members.
   * @type {Set<string>}
   */
  remote = new Set()
  /**
   * The separator byte of each table that has key groups.
   * @type {Map<string, number>}
   */
  #separators = new Map()
  #token = xxh3
  #longest = HASHED_BYTES_MAX
  /** Whether the client's data centre has had a member in any ring so far. */
  #hasSeenDatacentre = false
  /** @type {string | undefined} why calls are rejected, if the application has named a data centre that does not exist */
  misconfigured

  /**
   * The names of the serial tables.
   * @type {string[]}
   */
  serial = []
  epoch = 0n
  /** A fingerprint of the members' addresses, as reported by the node. It changes whenever an address does. */
  addresses = 0n
  /** Whether all member addresses and token ranges were valid. If not, the ring should be fetched again. */
  whole = false

  /**
   * @param {string[]} seeds the addresses that the application gave, which are tried after the members
   * @param {string} [datacentre] the data centre whose replicas are tried first
   * @param {{ [address: string]: string }} [reached] maps advertised addresses to reachable ones
   */
  constructor(seeds, datacentre, reached = {}) {
    this.seeds = seeds
    this.datacentre = datacentre
    this.reached = reached
    this.all = seeds
  }

  /** @param {import('./wire.js').Fields} ring a RingResponse @param {string} teller the ID of the node that sent it */
  learn(ring, teller) {
    this.epoch = ring[api.RingResponse.epoch]
    this.addresses = ring[api.RingResponse.addresses] ?? 0n
    if (!ring[api.RingResponse.members].length) return
    /** @type {Member[]} */
    const advertised = ring[api.RingResponse.members].map((/** @type {import('./wire.js').Fields} */ one) => ({
      node: String(one[api.RingMember.node]),
      address: reachedAt(String(one[api.RingMember.address] ?? ''), this.reached),
      datacentre: String(one[api.RingMember.datacentre] ?? '')
    }))
    this.#members = advertised.filter(one => readable(one.address))
    this.datacentre ??= advertised.find(one => one.node === teller)?.datacentre
    const centres = new Set(advertised.map(one => one.datacentre))
    this.#hasSeenDatacentre ||= centres.has(this.datacentre ?? '')
    this.misconfigured = this.#hasSeenDatacentre || !this.datacentre ? undefined
      : `no node is in the data centre ${this.datacentre}: set the datacentre option to one of ${[...centres].sort().join(', ')}`
    const remote = advertised.filter(one => one.datacentre !== this.datacentre)
    this.remote = new Set(remote.length < advertised.length ? remote.map(one => one.node) : [])
    const tokenFunction = String(ring[api.RingResponse.token_function] ?? '')
    const known = tokenFunction === 'xxh3' || tokenFunction === 'key_prefix'
    this.#token = tokenFunction === 'key_prefix' ? ordered : xxh3
    this.#longest = tokenFunction === 'key_prefix' ? Infinity : HASHED_BYTES_MAX
    /** @type {import('./wire.js').Fields[]} */
    const claimed = known ? ring[api.RingResponse.claims] : []
    // Invalid token ranges (claims) are skipped. Until the ring is fetched again, their keys go to the previous node on the ring.
    const claims = claimed
      .map(one => ({ first: String(one[api.RingClaim.first]), owner: this.#members.indexOf(advertised[one[api.RingClaim.owner] ?? 0]) }))
      .filter(one => /^[0-9a-f]{1,16}$/i.test(one.first) && one.owner >= 0)
    this.#firsts = claims.map(one => BigInt('0x' + one.first))
    this.#owners = claims.map(one => one.owner)
    this.whole = new Set(this.#members.map(one => one.address)).size === advertised.length && claims.length === claimed.length
    /** @type {import('./wire.js').Fields[]} */
    const tables = ring[api.RingResponse.tables] ?? []
    this.#separators = new Map(tables.filter(one => one[api.RingTable.group_by]?.length)
      .map(one => [String(one[api.RingTable.name]), one[api.RingTable.group_by][0]]))
    this.serial = tables.filter(one => one[api.RingTable.serial]).map(one => String(one[api.RingTable.name]))
    this.seed(this.seeds)
  }

  /** @param {string[]} seeds replaces the previous seeds */
  seed(seeds) {
    this.seeds = seeds
    this.#walks.clear()
    this.all = [...new Set([...this.#members.map(one => one.address), ...seeds])]
  }

  /**
   * Whether this address is that of a member.
   * @param {string} address
   */
  has(address) {
    return this.#members.some(one => one.address === address)
  }

  /**
   * Filters out the members of other data centres, unless no address would remain.
   * @param {string[]} addresses
   */
  local(addresses) {
    const skipped = new Set(this.#members.filter(one => this.remote.has(one.node)).map(one => one.address))
    const left = addresses.filter(one => !skipped.has(one))
    return left.length ? left : addresses
  }

  /**
   * Returns the partition key: the key's group, or the whole key if it has none.
   * @param {string} table
   * @param {Buffer} key
   */
  groupOf(table, key) {
    return this.groupOfPrefix(table, key) ?? key
  }

  /**
   * Returns the partition key that all keys with this prefix share, or undefined if they can be in different partitions.
   * @param {string} table
   * @param {Buffer} prefix
   */
  groupOfPrefix(table, prefix) {
    const separator = this.#separators.get(table)
    const at = separator === undefined ? -1 : prefix.indexOf(separator)
    return at > 0 ? prefix.subarray(0, at) : undefined
  }

  /** @param {string} table @param {{ key: Buffer }[]} items */
  groupOfAll(table, items) {
    if (!this.#separators.has(table) || !items.length) return undefined
    const group = this.groupOf(table, items[0].key)
    return items.every(({ key }) => group.equals(this.groupOf(table, key))) ? group : undefined
  }

  /**
   * Returns the nodes in the order in which to try them, the key's replicas first. Undefined means that any node in `all` will do.
   * @param {Buffer} key
   * @param {boolean} serial in a serial table the first replica is the leader, so it comes first in any data centre
   * @returns {string[] | undefined}
   */
  walk(key, serial) {
    if (!this.#firsts.length || key.length > this.#longest) return undefined
    const token = this.#token(key)
    let low = 0
    for (let high = this.#firsts.length; high - low > 1;) {
      const half = (low + high) >> 1
      if (this.#firsts[half] <= token) low = half
      else high = half
    }
    let walk = this.#walks.get(serial ? ~low : low)
    if (!walk) this.#walks.set(serial ? ~low : low, walk = this.#around(low, !serial))
    return walk
  }

  /** Returns the order in which to try the nodes if any of them will do. It starts at a random one, in the client's data centre if possible. */
  anyWalk() {
    const members = this.#members.filter(one => !this.remote.has(one.node)).map(one => one.address)
    const near = this.remote.size && members.length ? members : this.all
    const from = Math.floor(Math.random() * near.length)
    return [...new Set([...near.slice(from), ...near, ...this.all])]
  }

  /**
   * Walks around the ring from the token range with the index `claim`, and lists each member once.
   * @param {number} claim
   * @param {boolean} nearFirst whether the members of the client's data centre come first
   */
  #around(claim, nearFirst) {
    /** @type {Set<Member>} */
    const met = new Set()
    for (let i = 0; i < this.#owners.length && met.size < this.#members.length; ++i) {
      met.add(this.#members[this.#owners[(claim + i) % this.#owners.length]])
    }
    const far = (/** @type {Member} */ one) => Number(nearFirst && one.datacentre !== this.datacentre)
    return [...new Set([...[...met].sort((a, b) => far(a) - far(b)).map(one => one.address), ...this.all])]
  }
}

exports.Ring = Ring
