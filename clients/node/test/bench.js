// Compares the CPU time per call of this library and of Thrift's generated code, and then measures the library with 1,000 concurrent calls.
// Unlike the generated code, the library also handles routing, deadlines and retries. README.md has the commands.
import { randomBytes } from 'node:crypto'
import { readdirSync, readlinkSync } from 'node:fs'
import { createRequire } from 'node:module'
import { connect } from '../index.js'

const ROUNDS = 21
const CALLS = 200
const KEY = Buffer.from('bench')
const VALUE = Buffer.alloc(1000)

const require = createRequire(new URL('../../../build-languages/', import.meta.url))
const thrift = require('thrift')
const { GetRequest, PutRequest, RequestOptions } = require('./ashlar_types')

/** Returns a get and a put that use the generated code. Like the library's, the put first reads the causal context. */
function generated() {
  const [host, port] = process.env.ASHLAR_ENDPOINTS.split(',')[0].split(':')
  const connection = thrift.createConnection(host, Number(port), { transport: thrift.TFramedTransport, protocol: thrift.TBinaryProtocol })
  const calls = thrift.createClient(require('./Ashlar'), connection)
  const get = () => calls.get(new GetRequest({ table: 'playground', key: KEY, options: new RequestOptions({ timeout_ms: 2000 }) }))
  const put = async () => calls.put(new PutRequest({
    table: 'playground', key: KEY, value: VALUE, context: (await get()).context,
    options: new RequestOptions({ timeout_ms: 2000, request_id: randomBytes(16) })
  }))
  return { get, put, end: () => connection.end() }
}

const used = since => {
  const { user, system } = process.cpuUsage(since)
  return user + system
}
const median = all => all.sort((a, b) => a - b)[all.length >> 1]

let events = 0
const table = connect().table('playground')
const other = generated()
await table.put(KEY, VALUE)
for (const [name, library, code] of [['get', () => table.get(KEY), other.get], ['put', () => table.put(KEY, VALUE), other.put]]) {
  const took = { library: [], code: [] }
  for (let round = -3; round < ROUNDS; ++round) { // The rounds with negative numbers are a warm-up.
    for (const [way, work] of [['library', library], ['code', code]]) {
      const began = process.cpuUsage()
      for (let i = 0; i < CALLS; ++i) await work()
      if (round >= 0) took[way].push(used(began) / CALLS)
    }
  }
  const [own, theirs] = [median(took.library), median(took.code)]
  console.log(`${name}: ${own.toFixed(0)} us, generated code ${theirs.toFixed(0)} us: ${(own / theirs).toFixed(2)} times`)
}
other.end()
await new Promise(resolve => setTimeout(resolve, 100))

/** How many sockets the program has open. */
const sockets = () => readdirSync('/proc/self/fd').filter(one => {
  try {
    return readlinkSync(`/proc/self/fd/${one}`).startsWith('socket:')
  } catch {
    return false // The descriptor that listed the directory is already closed.
  }
}).length

const before = sockets()
const many = connect(undefined, { onCall: () => { events += 1 } }).table('playground')
const times = []
const keys = Array.from({ length: 1000 }, (_, at) => `bench-${at}`)
await many.putMany(keys.map(key => [key, VALUE]))
for (let round = 0; round < 7; ++round) {
  events = 0
  const began = process.cpuUsage()
  const found = await Promise.all(keys.map(key => many.get(key)))
  times.push(used(began) / keys.length)
  if (events !== keys.length || found.some(entry => !VALUE.equals(entry.value))) throw new Error('a call was repeated or is wrong')
}
console.log(`1,000 gets at once on ${sockets() - before} connections: ${median(times).toFixed(0)} us each`)
