// Tests that need the nodes in ASHLAR_ENDPOINTS, with the tables of tests/process/cases_node_and_go.py, which runs this file.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { connect, OutcomeUnknown, OutOfBounds } from '../index.js'
import { Crowd } from '../lib/lock-crowd.js'

function open(name, { address, ...options } = {}) {
  const calls = []
  const store = connect(address, { timeout: 60_000, onCall: event => event.code === undefined && calls.push(event.call), ...options })
  return { calls, store, table: store.table(name, { values: 'json' }) }
}

// A waiter that has lost the race for the lock polls a few times a second, so the allowed number of requests grows with the elapsed time.
test('each acquisition of a lock costs few requests, however many waiters and stores there are', async () => {
  for (const count of [1, 4, 20, 100]) {
    const [stores, began] = [Array.from({ length: count }, () => open('serial')), performance.now()]
    let inside = 0
    await Promise.all(Array.from({ length: 100 }, async (_, at) => {
      const lock = await stores[at % count].table.lock('node/crowd', { ttlMs: 600_000 })
      assert.equal(++inside, 1)
      await sleep(5)
      --inside
      await lock.release()
    }))
    const requests = stores.flatMap(one => one.calls).length
    console.log(`${requests / 100} requests a turn with ${count} stores`)
    assert.ok(requests <= 1500 + (count - 1) * 5 * Math.max((performance.now() - began) / 1000 - 1, 0))
    for (const { store } of stores) await store.close()
  }
})

test('a lock waiter polls instead of watching only after losing the lock to another client', () => {
  const crowd = new Crowd()
  // The input has a letter for the client that holds the lock, or "-" for a refused write. The output has p for poll and w for watch.
  const holders = [...'aa-b-bcdefghijkll--'].map((store, at) => store === '-' ? undefined : Buffer.from(`"${store.repeat(16)}${at}"`))
  assert.equal(holders.map(one => crowd.pauseAfter(one, true) ? 'p' : 'w').join(''), 'wwwppwpppppppwwpwwp')
})

test('an update callback can make its own calls even if the store has only one connection', async () => {
  const { table } = open('serial', { connections: 1 })
  await Promise.all(Array.from({ length: 200 }, (_, at) => table.update(`node/update-${at}`, async () => (await table.get('node/none')).exists)))
})

test("a TTL with a fraction of a second is exact, whatever this machine's clock says", async () => {
  const [plain, serial, ttl] = [open('default').table, open('serial').table, { ttlMs: 3_600_000.5 }]
  const writes = [plain, serial].flatMap(table => [[table, key => table.put(key, 1, ttl)], [table, key => table.putMany([[key, 1]], ttl)],
    [table, key => table.update(key, () => 1, ttl)]])
  writes.push([serial, key => serial.increment(key, 1, ttl)], [serial, key => serial.lock(key, ttl)],
    [plain, key => plain.put(key, 1, { ttl: 600 }).then(() => plain.get(key, { touchMs: ttl.ttlMs })), 1.25])
  const { now } = Date
  for (const [at, [table, write, spare = 1]] of writes.entries()) {
    const [key, before] = [`node/ttl-${at}`, now()]
    Date.now = () => now() - 200_000
    await write(key).finally(() => { Date.now = now })
    const start = (await table.get(key)).expires - 3_600_001 * spare
    // Rounding the TTL up to whole seconds would exceed this tolerance.
    assert.ok(before - 500 <= start && start <= now() + 500, `${key}: ${start - before} ms`)
  }
})

test('removing many keys reads them in batches', async () => {
  for (const name of ['default', 'serial']) {
    const { calls, table } = open(name)
    const keys = Array.from({ length: 120 }, (_, at) => `node/many-${at}`)
    await table.putMany(keys.map(key => [key, 1]))
    calls.length = 0
    assert.equal(await table.removeMany([...keys.slice(0, 60), 'node/none']), 60)
    assert.ok(calls.filter(call => call !== 'remove').length <= 10, String(calls))
    await assert.rejects(table.removeMany([...keys.slice(60, 80), '', keys[80]]), why => why.failed.length === 1 && why.failed[0].key === '')
    assert.equal(await table.removeAll({ prefix: 'node/many-' }), 39)
    assert.equal(await table.count({ prefix: 'node/many-' }), 0)
  }
})

test('an increment returns the remaining TTL of its key, both in memory and on real nodes', async () => {
  for (const address of ['memory://', undefined]) {
    const { store, table } = open('hourly', { address })
    if (address) await store.createTable('hourly', { resolver: 'serial', ttl: 3600 })
    const hours = ({ value, expiresInMs }) => [value, expiresInMs && Math.round(expiresInMs / 3_600_000)]
    const count = (key, options) => table.incrementWithExpiry(`node/${key}`, 1, options).then(hours, why => [why instanceof OutOfBounds, ...hours(why)])
    await table.putMany({ 'node/reset': 0, 'node/full': 5 }, { ttl: 0 })
    assert.deepEqual([await count('new', { max: 0, ttl: 7200 }), await count('new'), await count('new', { ttl: 7200 })], [[true, 0, undefined], [1, 1], [2, 1]])
    assert.deepEqual([await count('reset'), await count('reset', { ttl: 0 }), await count('reset', { ttl: 7200 })], [[1, undefined], [2, undefined], [3, 2]])
    assert.deepEqual([await count('full', { max: 5 }), await count('full', { max: 5, ttl: 7200 }), await count('full')], [[true, 5, undefined], [true, 5, 2], [6, 2]])
  }
})

test('after an aborted increment, settle() provides the result and the remaining TTL', async () => {
  const { table } = open('serial')
  for (;;) {
    await table.remove('node/settled')
    const stop = new AbortController()
    const call = table.increment('node/settled', 1, { ttl: 3600, signal: stop.signal })
    for (let turn = 0; turn < 50; ++turn) await null // The request is sent, but no response is read before the next turn of the event loop.
    stop.abort()
    const unknown = await call.catch(why => why.cause)
    if (!(unknown instanceof OutcomeUnknown && await unknown.settle())) continue
    return assert.deepEqual([unknown.value, Math.round(unknown.expiresInMs / 3_600_000)], [1, 1])
  }
})
