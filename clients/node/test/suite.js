#!/usr/bin/env -S NODE_DEBUG=ashlar node
// The shared suite's test program. It reads one command per line and replies with one line; see tests/clients/README.md.
import { once } from 'node:events'
import { createConnection } from 'node:net'
import { createInterface } from 'node:readline'
import { connect, KeyTaken, LockLost, NotANumber, NotAuthorized, OutcomeUnknown, OutOfBounds, Overflow, Rejected, SiblingsError, Unavailable } from '../index.js'

const ERRORS = new Map([
  [Rejected, 'rejected'], [Unavailable, 'unavailable'], [OutcomeUnknown, 'outcome_unknown'], [SiblingsError, 'siblings'],
  [KeyTaken, 'key_taken'], [LockLost, 'lock_lost'], [OutOfBounds, 'out_of_bounds'], [Overflow, 'overflow'], [NotANumber, 'not_a_number']
])
const kindOf = why => [...ERRORS].find(([kind]) => why instanceof kind && why.name === kind.name)?.[1] ?? 'unexpected'
class Own extends Error {}

const text = value => value instanceof Uint8Array ? Buffer.from(value).toString('latin1') : value
const bytes = value => Buffer.from(value, 'latin1')
const MERGES = {
  join: all => all[0] instanceof Uint8Array ? bytes(all.map(text).sort().join('+')) : all.sort().join('+'),
  fail() { throw new Own('merge fails') },
  latest: 'latest'
}

const events = []
const wholeCalls = []
const around = async ({ name, table }, work) => {
  const call = [name, table, true]
  wholeCalls.push(call)
  await work()
  call[2] = false
}
const fail = () => { throw new Own('this hook fails') }
const FAILING = { onCall: fail, trace: fail, around: ({ name }, work) => name === 'release' ? fail() : work().finally(fail) }
const entries = new Map()
const lines = []
const written = process.stderr.write.bind(process.stderr)
process.stderr.write = (line, ...more) => { lines.push(String(line)); return written(line, ...more) }

const locks = new Map()
const iterators = new Map()
let started
let unknown // the most recent OutcomeUnknown, for the command `settle`
let store
let tableOptions = {}

const shown = entry => ({
  exists: entry.exists,
  value: text(entry.value) ?? null,
  ...entry.written && { written_ms: Number(entry.written) },
  ...entry.expires && { expires_ms: Number(entry.expires) }
})
const read = entry => ({ ...shown(entry), degraded: entry.degraded })
const watched = entry => ({
  key: text(entry.keyBytes),
  ...entry.siblings.length > 1 && !tableOptions.merge
    ? { ...shown({ exists: true, written: entry.written, expires: entry.expires }), value: undefined, siblings: entry.siblings.map(text).sort() }
    : shown(entry)
})
const event = ({ kind, position, keyBytes, entry }) =>
  ({ kind, position: text(position) ?? null, ...keyBytes && { key: text(keyBytes), entry: entry ? watched(entry) : null } })

/** Stores an iterator under a name, together with the AbortController that cancels its `next`. */
function keep(name, options, show, create) {
  const controller = new AbortController()
  iterators.set(name, { controller, show, items: create({ ...options, signal: controller.signal }) })
}
const value = given => tableOptions.values || typeof given !== 'string' ? given : bytes(given)
const pair = entry => [text(entry.keyBytes), text(entry.value)]
const listed = ({ prefix, from_key: from, to_key: to, reverse, limit, after }, options) => ({
  ...options,
  prefix: prefix && bytes(prefix),
  from: from && bytes(from),
  to: to && bytes(to),
  ...reverse && { reverse },
  ...limit !== undefined && { limit },
  ...after && { after }
})

const work = {
  connect({ nodes, timeout_ms: timeout, values, merge, consistency, owners_only: ownersOnly, datacentre, trace, addresses, tls, hooks }) {
    store = connect(nodes, { timeout, consistency, ownersOnly, datacentre, addresses, tls, around, trace: () => trace,
      onCall: event => events.push(event), ...hooks && FAILING })
    tableOptions = { ...values && { values }, ...merge && { merge: MERGES[merge] } }
  },
  async get(c, table, options) {
    const remember = entry => entries.set(c.key, entry)
    try {
      const entry = await table.get(bytes(c.key), { ...options, touchMs: c.touch_s && c.touch_s * 1000 })
      remember(entry)
      return { ...read(entry), ...c.default !== undefined && { or: text(entry.valueOr(c.default)) } }
    } catch (why) {
      if (why instanceof SiblingsError) remember(why.entry)
      throw why
    }
  },
  put(c, table, options) {
    const json = tableOptions.values === 'json'
    const given = c.then && json ? [c.value] : value(c.value)
    const call = table.put(bytes(c.key), given, options)
    if (c.then && json) given[0] = c.then
    else if (c.then) given.set(bytes(c.then))
    return call
  },
  save(c, table, options) {
    const entry = entries.get(c.key)
    if (c.value !== undefined) entry.value = value(c.value)
    return c.do === 'save' ? table.save(entry, options) : table.saveIfUnchanged(entry, options)
  },
  save_if_unchanged: (...all) => work.save(...all),
  async update(c, table, options) {
    await table.update(bytes(c.key), before => {
      if (c.raise) throw new Own('the change fails')
      return value(text(before ?? '') + c.add)
    }, options)
  },
  remove: (c, table, options) => table.remove(c.entry ? entries.get(c.key) : bytes(c.key), options),
  async create(c, table, options) {
    entries.set(c.key, await table.create(bytes(c.key), value(c.value), options))
  },
  settle: async (c, table, options) => await unknown.settle(options) && (unknown.value === undefined || String(unknown.value)),
  increment: async ({ key, by = '1', min, max }, table, options) =>
    String(await table.increment(bytes(key), BigInt(by), { ...options, min: min && BigInt(min), max: max && BigInt(max) })),
  async lock(c, table, options) {
    const lock = await table.lock(bytes(c.key), { ...options, waitMs: c.wait_ms })
    locks.set(c.name, lock)
    return lock.token
  },
  async fenced(c, table, options) {
    const lock = await table.lock(bytes(c.key), { ...options, waitMs: c.wait_ms })
    const plug = createConnection(c.port, '127.0.0.1')
    const lines = createInterface({ input: plug })[Symbol.asyncIterator]()
    plug.write(`${lock.token}\n`)
    plug.write(`${Number((await lines.next()).value) + 1}\n`)
    const verdict = (await lines.next()).value
    plug.end()
    return [verdict, await lock.release().then(() => false, why => why instanceof LockLost)]
  },
  held: c => locks.get(c.name).held,
  async lost(c) {
    const { signal } = locks.get(c.name)
    if (!signal.aborted) await once(signal, 'abort')
    return signal.reason instanceof LockLost
  },
  release: c => locks.get(c.name).release(),
  get_many: async (c, table, options) => (await table.getMany(c.keys.map(bytes), options)).map(read),
  put_many: (c, table, options) => table.putMany(c.items.map(([key, one]) => [bytes(key), value(one)]), options),
  async scan(c, table, options) {
    const found = []
    for await (const entry of table.scan(listed(c, options))) found.push(pair(entry))
    return found
  },
  async page(c, table, options) {
    const { entries, next = null } = await table.page(listed(c, options))
    return { entries: entries.map(pair), next }
  },
  count: (c, table, options) => table.count(listed(c, options)),
  remove_all: (c, table, options) => table.removeAll(listed(c, options)),
  ping: (c, table, options) => store.ping(options),
  create_table: ({ name, resolver, group_by: groupBy, admin }, table, options) => store.createTable(name, { ...options, resolver, groupBy, admin }),
  remove_many: (c, table, options) => table.removeMany(c.keys.map(bytes), options),
  async keys(c, table, options) {
    const found = []
    for await (const key of table.keys(listed(c, options))) found.push(key)
    return found
  },
  async operate(c, table, options) {
    if (c.type === 'counter') return table.counter(bytes(c.key)).add(c.steps[0][1], options)
    await table[c.type](bytes(c.key)).together(async it => {
      for (const [verb, argument, ...path] of c.steps) {
        const field = path.at(-1)
        const map = path.slice(0, -1).reduce((inner, name) => inner.map(name), it)
        const data = typeof argument === 'string' ? bytes(argument) : argument
        if (verb === 'clear') await map.clear(field)
        else if (verb === 'increment') await (field ? map.counter(field) : it).add(data)
        else if (verb === 'assign') await (field ? map.register(field) : it).assign(data)
        else await (field ? map.set(field) : it)[verb](data)
      }
    }, options)
  },
  async merged(c, table, options) {
    const found = await table[c.type](bytes(c.key)).value(options)
    return found instanceof Set ? [...found].sort() : text(found)
  },
  watch: (c, table, options) => keep(c.name, options, watched, all => table.watch(bytes(c.key), all)),
  watch_group: (c, table, options) => keep(c.name, options, group => group.map(watched), all => table.watchGroup(bytes(c.prefix), all)),
  changes: ({ name, since, share, from_now: fromNow, follow }, table, options) =>
    keep(name, options, event, all => table.changes({ ...all, since: typeof since === 'string' ? bytes(since) : undefined, share, fromNow, follow })),
  async next({ name, count = 1 }, table, { signal }) {
    const { controller, show, items } = iterators.get(name)
    const cancel = () => controller.abort(signal.reason)
    const found = []
    if (signal?.aborted) cancel()
    signal?.addEventListener('abort', cancel)
    try {
      for (let next; found.length < count && !(next = await items.next()).done;) found.push(show(next.value))
    } finally {
      signal?.removeEventListener('abort', cancel)
    }
    return found
  },
  async stop(c) {
    await iterators.get(c.name).items.return()
  },
  start(c) {
    started = work.many(c)
  },
  finish: () => started,
  many: c => Promise.all(c.calls.map(answer)),
  events: () => events.map(({ code, ...event }) => ({ ...event, error: code ?? null })),
  calls: () => wholeCalls,
  log: () => lines,
  close: () => store.close()
}

async function answer(c) {
  if (!work[c.do]) return { skipped: `Node.js has no ${c.do}` }
  if (c.connections) return { skipped: 'many calls share a connection' }
  if (c.after_ms) await new Promise(resolve => setTimeout(resolve, c.after_ms))
  try {
    const options = {
      ...c.timeout_ms && { timeout: c.timeout_ms },
      ...c.consistency && { consistency: c.consistency },
      ...c.owners_only !== undefined && { ownersOnly: c.owners_only },
      ...c.ttl_s !== undefined && { ttl: c.ttl_s },
      ...c.cancel_ms && { signal: AbortSignal.timeout(c.cancel_ms) },
      ...c.given_up && { signal: AbortSignal.abort(new DOMException('given up', 'TimeoutError')) }
    }
    const call = work[c.do](c, store?.table(c.table ?? 't', tableOptions), options)
    if (c.busy_ms) for (const end = Date.now() + c.busy_ms; Date.now() < end;);
    return { ok: await call ?? null }
  } catch (why) {
    unknown = [why, why.cause, unknown].find(one => one instanceof OutcomeUnknown)
    const error = why instanceof Own ? 'own' : why.name === 'TimeoutError' ? 'cancelled' : kindOf(why)
    return {
      error,
      detail: error === 'unexpected' ? why.stack : String(error === 'cancelled' ? why.cause?.message : why.message),
      code: why.code ?? 0,
      reason: why.reason,
      ...why instanceof NotAuthorized && { not_authorized: true },
      ...why instanceof OutOfBounds && { value: String(why.value) },
      ...why.entry && { values: why.entry.siblings.map(text) },
      ...why.failed && { failed: why.failed.map(one => text(one.keyBytes)), reasons: Object.fromEntries(why.failed.map(one => [one.key, one.reason])) }
    }
  }
}

// Parses JSON, but reads integers of 16 or more digits as bigints, because JSON.parse would round them.
const parse = line => JSON.parse(line.replace(/(?<=[[,:] *)-?\d{16,}(?=[\],}])/g, '"$&n"'),
  (_, one) => typeof one === 'string' && /^-?\d{16,}n$/.test(one) ? BigInt(one.slice(0, -1)) : one)

for await (const line of createInterface({ input: process.stdin })) console.log(JSON.stringify(await answer(parse(line))))
