// Follows the change feed of a table, and turns its pages into events.

const api = require('./api.js')
const { WAIT_MS } = require('./dedicated.js')
const { Entry } = require('./entry.js')
const { Rejected } = require('./errors.js')
const { crypto } = require('./system.js')
const { standardLevel } = require('./options.js')

/** @type {unknown[]} */
const FEED_LEVELS = ['quorum', 'local_quorum']
const IDLE_MS = 50 // the minimum interval between requests that return nothing
const LACKING_MS = 10_000 // how long a feed is read from a node that delivers changes but cannot reach the change logs of all other nodes

/** @typedef {import('./dedicated.js').Dedicated} Dedicated */
/** @typedef {import('./requests.js').Requests} Requests */
/** @typedef {{ since?: Uint8Array, share?: readonly [number, number], fromNow?: boolean, follow?: boolean }} FeedOptions */
/** @typedef {{ kind: string, key?: string, keyBytes?: Buffer, entry?: Entry, position: Buffer | undefined }} FeedEvent */

/** @param {Requests} requests @param {Dedicated} dedicated */
function levelOf(requests, dedicated) {
  const inherited = standardLevel(requests.options.consistency)
  return dedicated.options.consistency ?? (FEED_LEVELS.includes(inherited) ? inherited : undefined)
}

/**
 * @param {Requests} requests
 * @param {Dedicated} dedicated
 * @param {FeedOptions} options
 * @param {Buffer | undefined} position
 * @param {number} waitMs
 * @param {Buffer} route an arbitrary key, used only for routing, because requests with a key go to the client's own data centre first
 */
function ask(requests, dedicated, { share, fromNow }, position, waitMs, route) {
  const consistency = levelOf(requests, dedicated)
  return dedicated.call({
    call: 'changes',
    table: requests.name,
    group: () => route,
    local: consistency !== 'quorum', // A feed position that was issued at the level local_quorum is rejected by other data centres.
    consistency,
    size: (position?.length ?? 0) + 128,
    fields: (writer, request) => {
      writer.bytes(api.ChangesRequest.table, requests.nameBytes)
      writer.bytes(api.ChangesRequest.position, position)
      writer.i32(api.ChangesRequest.limit, 0)
      writer.i32(api.ChangesRequest.share, share?.[0])
      writer.i32(api.ChangesRequest.shares, share?.[1])
      writer.i32(api.ChangesRequest.wait_ms, waitMs)
      writer.flag(api.ChangesRequest.from_now, (fromNow && !position) || undefined)
      request(api.ChangesRequest.options)
    }
  }, waitMs)
}

/**
 * Converts a page to events. Only the last event has the position after the page, so a consumer that resumes from an earlier event receives
 * the whole page again.
 * @param {Requests} requests
 * @param {import('./wire.js').Fields} page
 * @param {Buffer | undefined} before
 * @param {Buffer} after
 */
function eventsOf(requests, page, before, after) {
  /** @type {FeedEvent[]} */
  const events = []
  if (page[api.ChangesResponse.snapshot_begins]) events.push({ kind: 'snapshot_begin', position: before })
  for (const one of page[api.ChangesResponse.changes]) {
    const [keyBytes, versions] = [Buffer.from(one[api.ScanEntry.key]), one[api.ScanEntry.values]]
    const entry = versions.length ? new Entry(requests.kind, keyBytes, versions, one[api.ScanEntry.context]) : undefined
    events.push({ kind: 'change', key: keyBytes.toString(), keyBytes, entry, position: before })
  }
  if (page[api.ChangesResponse.snapshot_ends]) events.push({ kind: 'snapshot_end', position: before })
  if (!events.length && !before?.equals(after)) events.push({ kind: 'progress', position: before })
  if (events.length) events[events.length - 1].position = after
  return events
}

/** @param {Requests} requests @param {Dedicated} dedicated @param {FeedOptions} options */
async function * follow(requests, dedicated, options) {
  const since = options.since ?? undefined
  if (since !== undefined && !(since instanceof Uint8Array && since.length)) { // An empty position probably comes from a truncated file.
    throw new Rejected('the position is empty or is not a Uint8Array: since must be the position of an event, or undefined to begin with a snapshot')
  }
  const follows = options.follow ?? true
  const route = crypto.randomBytes(8)
  let leaveAt = Infinity
  for (let position = since && Buffer.from(since); ;) {
    const began = performance.now()
    // A request without a feed position is never a long poll. If it failed after waiting, its retry would start later and miss changes.
    const waitMs = follows && position ? WAIT_MS : 0
    const page = await requests.withHook('changes', () => ask(requests, dedicated, options, position, waitMs, route)).catch(why => dedicated.tolerate(why))
    if (!page) {
      await dedicated.backOff()
      continue
    }
    const before = position
    position = Buffer.from(page[api.ChangesResponse.position])
    const events = eventsOf(requests, page, before, position)
    // Switch to another node if the feed cannot catch up because the current node cannot reach the change logs of some other nodes.
    const isLacking = !page[api.ChangesResponse.caught_up] && page[api.ChangesResponse.unreachable] > 0
    const isEmpty = !page[api.ChangesResponse.changes].length && !page[api.ChangesResponse.snapshot_begins]
    leaveAt = isLacking ? Math.min(leaveAt, performance.now() + LACKING_MS) : Infinity
    if (isLacking && (isEmpty || performance.now() >= leaveAt)) {
      leaveAt = Infinity
      dedicated.moveOn(levelOf(requests, dedicated) !== 'quorum')
    }
    yield events
    if (!follows && page[api.ChangesResponse.caught_up]) return
    if (!events.length && performance.now() < began + IDLE_MS) await dedicated.pause(began + IDLE_MS - performance.now())
  }
}

module.exports = { FEED_LEVELS, follow }
