// Passes the nodes' report on where a request spent its time to the `around` hook of the call that sent it.

const api = require('./api.js')
const system = require('./system.js')

/** @typedef {import('./wire.js').Fields} Fields */
/** @typedef {{ name: string, table: string, timing?: { duration: number, cause: string, node: string, waited: number } }} Call */

/**
 * For each batch call, the Thrift field IDs of the response's list of items and of an item's Achieved struct, which contains the timing.
 * @type {{ [call: string]: [number, number] | undefined }}
 */
const ITEMS = {
  multi_get: [api.MultiGetResponse.items, api.MultiGetItem.achieved],
  multi_put: [api.MultiPutResponse.items, api.MultiPutItem.achieved]
}

/**
 * The AsyncLocalStorage that holds the current call. It is created on first use, because it slows down every promise of a program.
 * @type {import('node:async_hooks').AsyncLocalStorage<Call> | undefined}
 */
let observed

/**
 * Runs `work`, whose requests then report their timing to `call`.
 * @template T
 * @param {Call} call
 * @param {() => T} work
 * @returns {T}
 */
function observe(call, work) {
  observed ??= new system.asyncHooks.AsyncLocalStorage()
  return observed.run(call, work)
}

/** @param {Call} call @param {Fields | undefined} achieved */
function keepSlowest(call, achieved) {
  if (achieved?.[api.Achieved.server_us] === undefined) return
  const duration = Number(achieved[api.Achieved.server_us]) / 1000
  if (call.timing && call.timing.duration >= duration) return
  call.timing = {
    duration,
    cause: String(achieved[api.Achieved.wait_cause] ?? ''),
    node: String(achieved[api.Achieved.wait_node] ?? ''),
    waited: Number(achieved[api.Achieved.wait_us] ?? 0) / 1000
  }
}

/**
 * @param {{ call: string, achieved?: number }} request
 * @param {import('./wire.js').Answer} answer
 */
function noteTiming(request, { good, bad }) {
  const call = observed?.getStore()
  if (!call) return
  const batch = ITEMS[request.call]
  if (!good) keepSlowest(call, bad?.[api.StoreError.achieved])
  else if (batch) for (const item of good[batch[0]] ?? []) keepSlowest(call, item[batch[1]])
  else if (request.achieved) keepSlowest(call, good[request.achieved])
}

module.exports = { noteTiming, observe }
