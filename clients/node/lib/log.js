// NODE_DEBUG=ashlar shows when a node fails or is back and when the ring changes. Never a key, a value or a password.

const { util } = require('./system.js')

const write = util.debuglog('ashlar')
/** @type {Map<string, number>} */
const written = new Map()

/**
 * At most a line for each node and minute.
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
 * A hook only observes: its exception must not fail a call whose write may have been applied.
 * @param {string} hook
 * @param {unknown} why
 */
const hookFailed = (hook, why) => log(hook, `hook threw an exception, and the call continued without it: ${why}`)

module.exports = { hookFailed, log }
