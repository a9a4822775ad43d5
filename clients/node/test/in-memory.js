// Tests of behaviour specific to the Node.js library, on its in-memory store. tests/process/cases_node_and_go.py runs this file.
import assert from 'node:assert/strict'
import { mock, test } from 'node:test'
import { CODES, connect, KeyTaken, OutOfBounds, Rejected, Unavailable } from '../index.js'
import { sessionStore } from '../express-session.js'
import { MemoryCaller } from '../lib/memory.js'

let stores = 0

async function open(resolver, options) {
  const address = `memory://${++stores}`
  const store = connect(address, { timeout: 60_000, ...options })
  await store.createTable('t', { resolver })
  return { address, store, table: store.table('t', { values: 'json' }) }
}

/** Declares a test that mocks timers and dates. */
function withMockedTimers(name, work) {
  test(name, async () => {
    mock.timers.enable({ now: 1_900_000_000_000 })
    try {
      await work(ms => mock.timers.tick(ms))
    } finally {
      mock.timers.reset()
    }
  })
}

/** Lets the calls in progress run until they block. */
async function runUntilBlocked(table) {
  for (let turn = 0; turn < 20; ++turn) await table.get('other')
}

withMockedTimers('every kind of write applies its TTL to the millisecond', async tick => {
  for (const resolver of [undefined, 'serial']) {
    const { table } = await open(resolver)
    const ttl = { ttlMs: 200 }
    await table.put('put', 1, ttl)
    await table.putMany({ many: 1 }, ttl)
    const updated = await table.update('update', () => 1, ttl)
    await table.saveIfUnchanged(Object.assign(await table.get('unchanged'), { value: 1 }), ttl)
    assert.equal(updated.expires - Date.now(), 200)
    tick(199)
    assert.equal(await table.count(), 4)
    tick(1)
    assert.equal(await table.count(), 0)
  }
})

withMockedTimers('increments, locks and reads with touchMs apply their TTL to the millisecond', async tick => {
  const [{ table }, { table: plain }] = [await open('serial'), await open()]
  assert.equal((await table.incrementWithExpiry('a', 1, { ttlMs: 199.2 })).expiresInMs, 200)
  const lock = await table.lock('b', { ttlMs: 2500 })
  assert.equal((await table.get('b')).expires - Date.now(), 2500)
  await lock.release()
  await plain.put('a', 1, { ttlMs: 10 })
  assert.equal((await plain.get('a', { touchMs: 200 })).expires - Date.now(), 250) // A touch sets 1.25 times the requested TTL.
  tick(250)
  assert.deepEqual([await table.count(), await plain.count()], [0, 0])
})

test('a negative TTL is refused, and the default TTL of a table is rounded up to a second', async () => {
  const { store, table } = await open('serial')
  await store.createTable('new', { resolver: 'serial', ttlMs: 3_600_001 })
  const { expiresInMs } = await store.table('new').incrementWithExpiry('a')
  assert.ok(expiresInMs > 3_600_001 && expiresInMs <= 3_601_000, String(expiresInMs))
  await assert.rejects(table.put('a', 1, { ttlMs: -200 }), Rejected)
  assert.equal(await table.count(), 0)
})

withMockedTimers('conflicting updates all succeed although no timer fires', async () => {
  const { address, table } = await open('serial')
  const tables = [table, connect(address, { timeout: 60_000 }).table('t', { values: 'json' })]
  await Promise.all(Array.from({ length: 20 }, (_, at) => tables[at % 2].update('a', old => (old ?? 0) + 1)))
  assert.equal((await table.get('a')).value, 20)
})

withMockedTimers('with mocked timers, a watch reports an expiry and a change feed reports a write', async tick => {
  const { table } = await open()
  await table.put('a', 1, { ttlMs: 3_600_000 })
  const [watch, feed] = [table.watch('a'), table.changes({ fromNow: true })]
  assert.equal((await watch.next()).value.value, 1)
  assert.equal((await feed.next()).value.kind, 'progress')
  const [expired, changed] = [watch.next(), feed.next()]
  await runUntilBlocked(table)
  tick(3_600_000)
  assert.equal((await expired).value.exists, false)
  await table.put('b', 2)
  assert.equal((await changed).value.key, 'b')
  await Promise.all([watch.return(), feed.return()])
})

withMockedTimers('lock waiters time out or acquire an expired lock when mocked time advances', async tick => {
  const { table } = await open('serial')
  await table.put('a', 'a holder that has died', { ttlMs: 30_000 })
  const [patient, hasty] = [3_600_000, 5000].map(waitMs => table.lock('a', { ttlMs: 60_000, waitMs }))
  await runUntilBlocked(table)
  tick(5000)
  await assert.rejects(hasty, KeyTaken)
  tick(25_000)
  const [lock, next] = [await patient, table.lock('a', { ttlMs: 60_000 })]
  await runUntilBlocked(table)
  await lock.release()
  await (await next).release()
})

withMockedTimers('the session store works although no timer fires, and clear() uses batch requests', async () => {
  const calls = []
  const { store } = await open(undefined, { onCall: event => calls.push(event.call) })
  const sessions = sessionStore({ Store: class {} }, { store, table: 't' })
  const ask = (name, ...given) => new Promise((resolve, reject) => sessions[name](...given, (why, found) => why ? reject(why) : resolve(found)))
  for (let id = 0; id < 50; ++id) await ask('set', `id-${id}`, { cookie: { originalMaxAge: 60_000 }, user: id })
  assert.equal((await ask('get', 'id-7')).user, 7)
  calls.length = 0
  await ask('clear')
  assert.deepEqual(calls, ['scan', 'multi_get', 'multi_put', 'multi_get'])
  await ask('set', 'id-7', { cookie: { originalMaxAge: 60_000 }, user: 7 })
  assert.equal(await ask('length'), 0)
})

/** Runs `work` with a session store whose requests first pass through `intercept`, which may throw. */
async function withSessions(intercept, work) {
  const { store, table } = await open()
  const sessions = sessionStore({ Store: class {} }, { store, table: 't' })
  const ask = (name, ...given) => new Promise((resolve, reject) => sessions[name](...given, (why, found) => why ? reject(why) : resolve(found)))
  await ask('set', 'id', { cookie: { originalMaxAge: 60_000 }, user: 'ann' })
  const { call } = MemoryCaller.prototype
  MemoryCaller.prototype.call = async function (request, limit) {
    intercept(request)
    return call.call(this, request, limit)
  }
  try {
    await work(ask, table)
  } finally {
    MemoryCaller.prototype.call = call
  }
}

test("the session store reads only from replicas, and writes with the table's quorum", async () => {
  const seen = new Set()
  await withSessions(request => seen.add(`${request.call} ${request.ownersOnly}`), async ask => {
    const data = await ask('get', 'id')
    const { now } = Date
    Date.now = () => now() + 30_000 // A touch is sent only once the session has aged.
    await ask('touch', 'id', data).finally(() => { Date.now = now })
    await ask('set', 'other', { cookie: { originalMaxAge: 60_000 }, user: 'bob' })
    await ask('destroy', 'id')
    await ask('clear')
  })
  assert.deepEqual([...seen].sort(), ['get true', 'multi_get true', 'multi_put undefined', 'put undefined', 'scan true'])
})

test('a logout or a save fails if its read does, whereas a plain put overwrites', async () => {
  const writes = []
  const refuseReads = request => {
    if (request.write) writes.push(request.overwrites)
    else if (request.call !== 'scan') throw new Unavailable('too few replicas', CODES.UNAVAILABLE)
  }
  await withSessions(refuseReads, async (ask, table) => {
    await assert.rejects(ask('destroy', 'id'), Unavailable)
    await assert.rejects(ask('set', 'id', { cookie: { originalMaxAge: 60_000 }, user: 'bob' }), Unavailable)
    await assert.rejects(ask('clear'), Unavailable)
    assert.deepEqual(writes, [])
    await table.put('plain', 1)
    assert.deepEqual(writes, [true])
  })
})

test('a logout in a full table does not remove without a context either', async () => {
  const calls = []
  const refuse = ({ call }) => {
    if (calls.push(call) > 1) throw new Unavailable('refused', call === 'put' ? CODES.NO_SPACE : CODES.UNAVAILABLE)
  }
  await withSessions(refuse, ask => assert.rejects(ask('destroy', 'missing'), Unavailable))
  assert.deepEqual(calls, ['get', 'put', 'get'])
})

test('ownersOnly is inherited from the store and the table, and no read is degraded', async () => {
  const seen = []
  await withSessions(request => seen.push(request.ownersOnly), async () => {
    const { store, table } = await open(undefined, { ownersOnly: true })
    const sloppy = store.table('t', { ownersOnly: false })
    const entries = [await table.get('a'), await sloppy.get('a'), ...await sloppy.getMany(['a'], { ownersOnly: true })]
    assert.deepEqual([seen, entries.map(entry => entry.degraded)], [[true, false, true], [false, false, false]])
    await assert.rejects(table.get('a', { ownersOnly: 'yes' }), Rejected)
  })
})

test('waiters acquire a lock in order even if earlier waiters give up', async () => {
  const { table } = await open('serial')
  const holder = await table.lock('a', { ttlMs: 3_600_000 })
  const [order, stop] = [[], new AbortController()]
  const waiters = [{ signal: stop.signal }, {}, { signal: stop.signal }, { waitMs: 1 }, {}, { waitMs: Infinity }].map((options, at) =>
    table.lock('a', { ttlMs: 3_600_000, ...options }).then(lock => order.push(at) && lock.release(), why => why.name))
  assert.equal(await waiters[3], 'KeyTaken')
  stop.abort()
  assert.deepEqual([await waiters[0], await waiters[2]], ['AbortError', 'AbortError'])
  await holder.release()
  await Promise.all(waiters)
  assert.deepEqual(order, [1, 4, 5])
})

test('closing a store rejects every call that is waiting for a lock', async () => {
  const { store, table } = await open('serial')
  await table.put('a', 'another holder')
  const waiters = Array.from({ length: 3 }, () => assert.rejects(table.lock('a', { ttlMs: 3_600_000 }), /closed/))
  await runUntilBlocked(table)
  store.close()
  await Promise.all(waiters)
})

test('an iterator is finished after break, and continues where next() left off', async () => {
  const { table } = await open()
  await table.putMany({ a: 1, b: 2, c: 3 })
  for (const items of [table.scan(), table.keys(), table.watch('a'), table.changes()]) {
    for await (const _ of items) break
    assert.equal((await items.next()).done, true)
  }
  const keys = table.keys()
  const found = [(await keys.next()).value]
  for await (const key of keys) found.push(key)
  assert.deepEqual(found.sort(), ['a', 'b', 'c'])
})

withMockedTimers('an increment that hit its maximum succeeds again after the reported expiry time', async tick => {
  const { table } = await open('serial')
  const count = () => table.incrementWithExpiry('a', 1, { max: 1, ttlMs: 60_000 })
  await table.put('a', 1)
  await assert.rejects(count(), why => why instanceof OutOfBounds && why.expiresInMs === 60_000)
  tick(59_000)
  await assert.rejects(count(), { expiresInMs: 1000 })
  tick(1000)
  assert.deepEqual(await count(), { value: 1, expiresInMs: 60_000 })
})

test('a call that would silently do something else is rejected', async () => {
  const { table } = await open()
  await table.putMany({ a: 1, b: 2 })
  const naming = word => why => why instanceof Rejected && why.message.includes(word)
  for (const opener of [table, table.map('m')]) {
    for (const kind of ['set', 'counter', 'register', 'map']) assert.throws(() => opener[kind]('k', 'v'), naming('put(key, value)'))
  }
  for (const ttl of [60, new Date(), () => {}]) await assert.rejects(table.put('k', 'v', ttl), naming('ttl'))
  await assert.rejects(table.register('k').value(1), naming('must be an object'))
  await assert.rejects(table.removeMany('ab'), naming('a list of keys'))
  await assert.rejects(table.getMany('ab'), naming('a list of keys'))
  await assert.rejects(table.putMany(['ab', 'kv']), naming('pair'))
  assert.throws(() => table.watch('a', () => {}), naming('for await'))
  assert.deepEqual((await table.getMany(['a', 'b', 'k'])).map(entry => entry.value), [1, 2, undefined])
})

test('a consistency level may be written in any case', async () => {
  const { table } = await open('serial', { consistency: 'QUORUM' })
  await table.put('a', 1)
  assert.equal((await table.get('a', { consistency: 'Quorum' })).value, 1)
  await assert.rejects(table.get('a', { consistency: 'ONE' }), { reason: 'quorum_required' })
})

test('a Map or a Set in a JSON value is rejected unless it has toJSON', async () => {
  const { table } = await open('serial')
  await assert.rejects(table.put('k', new Map([[1, 2]])), /Object.fromEntries/)
  await assert.rejects(table.put('k', { tags: [new Set('a')] }), /a Set as/)
  await table.put('k', Object.assign(new Set('a'), { toJSON: () => ['a'] }))
  assert.deepEqual((await table.get('k')).value, ['a'])
})

test('a third item in a pair, a callback for a lock and a promise as a value are rejected', async () => {
  const { table } = await open('serial')
  await assert.rejects(table.putMany([['k', 'v', 60]]), /pass a TTL as/)
  await assert.rejects(table.lock('k', { ttl: 30 }, () => {}), /takes no callback/)
  await assert.rejects(table.put('k', Promise.resolve(1)), /await it first/)
  await assert.rejects(table.putMany({ k: Promise.resolve(1) }), /await it first/)
  assert.equal(await table.count(), 0)
  await table.putMany([['k', { then: 'a word' }], ['none', null]])
  assert.equal(await table.count(), 2)
})
