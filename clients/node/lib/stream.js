// The async iterator of a watch or a change feed.

const { Dedicated } = require('./dedicated.js')
const { Rejected } = require('./errors.js')
const { cancelled } = require('./failure.js')
const { check } = require('./options.js')
const { events } = require('./system.js')

/**
 * Returns an async iterator over the items in the batches from `source`. Unlike in an ordinary generator, return() does not wait for a
 * pending next(), but makes that next() report the end at once.
 * @template T
 * @param {import('./requests.js').Requests} requests
 * @param {'read' | 'changes'} kind which options the call accepts
 * @param {import('./dedicated.js').CallOptions | undefined} options
 * @param {(dedicated: Dedicated) => AsyncIterable<T[]>} source
 * @returns {AsyncGenerator<T, void, undefined>}
 */
function stream(requests, kind, options, source) {
  const stop = new AbortController()
  const signal = options?.signal
  let closed = false
  // A program that passes a callback never iterates, so it would not see an error from the generator.
  if (typeof options === 'function') throw new Rejected('this method takes no callback: read its result with `for await`')

  async function * run() {
    check(options, kind)
    if (signal?.aborted) throw cancelled(signal)
    const dedicated = new Dedicated(requests, { timeout: options?.timeout, consistency: options?.consistency, signal: stop.signal })
    const abort = () => {
      stop.abort(signal?.reason)
      dedicated.close() // Close the connection now, because the program may never call next() again.
    }
    if (signal) events.setMaxListeners(0, signal)
    signal?.addEventListener('abort', abort, { once: true })
    try {
      for await (const batch of source(dedicated)) {
        for (const item of batch) {
          yield item
          if (stop.signal.aborted) throw cancelled(stop.signal)
        }
      }
    } catch (why) {
      if (!closed) throw why
    } finally {
      signal?.removeEventListener('abort', abort)
      dedicated.close()
    }
  }

  const generator = run()
  const finish = generator.return.bind(generator)
  generator.return = value => {
    closed = true
    stop.abort()
    return finish(value)
  }
  return generator
}

module.exports = { stream }
