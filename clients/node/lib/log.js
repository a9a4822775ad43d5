// With NODE_DEBUG=ashlar, the library logs node failures, recoveries and ring changes. It never logs a key, a value or a password.

const { util } = require('./system.js')

const write = util.debuglog('ashlar')
/** @type {Map<string, number>} */
const written = new Map()

/**
 * Logs at most one line a minute for each node.
 * @param {string} node
 * @param {string} what
 */
function log(node, what) {
  if (!write.enabled) return
  const now = performance.now()
  if (now - (written.get(node) ?? -Infinity) < 60_000) return
  written.set(node, now)
  write('%s', node ? `${node} ${what}` : what)
}

/**
 * Logs an exception from a hook. It is not rethrown, because it must not fail a call whose write may have been applied.
 * @param {string} hook
 * @param {unknown} why
 */
const hookFailed = (hook, why) => log(hook, `hook threw an exception, and the call continued without it: ${why}`)

module.exports = { hookFailed, log }
