// One key of the in-memory store: its versions, and the causal contexts that refer to them.

/**
 * One version of a key: a plain value, a CRDT (in `leaves`), or a tombstone, which has neither. `number` is the key's change counter at the
 * time of the write.
 * @typedef {{ number: bigint, value?: Buffer, written: bigint, expires: bigint, leaves?: import('./memory-merging.js').Leaves }} Version
 */

const now = () => BigInt(Date.now()) * 1000n

/** @param {Buffer | undefined} context @returns {(number: bigint) => boolean} */
function seen(context) {
  const [last, ...unseen] = context?.length ? String(context).split(',').map(BigInt) : [0n]
  return number => number <= last && !unseen.includes(number)
}

/** @param {Buffer | undefined} context */
const sawNothing = context => !context?.length || String(context) === '0'

/**
 * Returns the change numbers in a version: one for a plain value, or one for each field or element of a CRDT.
 * @param {Version} version
 */
const numbersOf = version => version.leaves ? [...version.leaves.values()].map(leaf => leaf.number) : [version.number]

/**
 * The versions of a key. As on a node, tombstones and expired values stay until a write replaces them. The key's changes are numbered. A
 * causal context holds the latest number, followed by any earlier numbers that the client has not seen.
 */
class Cell {
  last = 0n
  /** @type {Version[]} */
  versions = []

  alive() {
    const time = now()
    return this.versions.filter(one => one.leaves || (one.value && (!one.expires || one.expires > time)))
  }

  /** Returns the causal context for a read, which covers all changes so far. */
  context() {
    return Buffer.from(String(this.last))
  }

  /** @param {Buffer} context */
  isSeenBy(context) {
    return this.versions.flatMap(numbersOf).every(seen(context))
  }

  /**
   * Replaces the versions that the context covers with a value or a tombstone, and returns the context of that write.
   * @param {Buffer | undefined} context
   * @param {Omit<Version, 'number'>} version
   */
  replace(context, version) {
    const known = seen(context)
    const left = this.versions.flatMap(one => {
      if (!one.leaves) return known(one.number) ? [] : [one]
      const leaves = new Map([...one.leaves].filter(([, leaf]) => !known(leaf.number)))
      return leaves.size ? [{ ...one, leaves }] : []
    })
    this.versions = [...left, { ...version, number: ++this.last }]
    return Buffer.from([this.last, ...new Set(left.flatMap(numbersOf))].join())
  }
}

exports.Cell = Cell
exports.now = now
exports.sawNothing = sawNothing
