// Loads the Node.js built-in modules that the library uses. `require` does not work in an ES module bundle, so there bundled.mjs imports
// the modules and stores them in `given`.

/** @type {{ [name: string]: any }} */
const given = {}

module.exports = {
  given,
  /** @returns {typeof import('node:async_hooks')} */
  get asyncHooks() { return given.asyncHooks ?? require('node:async_hooks') },
  /** @returns {typeof import('node:crypto')} */
  get crypto() { return given.crypto ?? require('node:crypto') },
  /** @returns {typeof import('node:dns/promises')} */
  get dns() { return given.dns ?? require('node:dns/promises') },
  /** @returns {typeof import('node:events')} */
  get events() { return given.events ?? require('node:events') },
  /** @returns {typeof import('node:fs')} */
  get fs() { return given.fs ?? require('node:fs') },
  /** @returns {typeof import('node:net')} */
  get net() { return given.net ?? require('node:net') },
  /** @returns {typeof import('node:path')} */
  get path() { return given.path ?? require('node:path') },
  /** @returns {typeof import('node:timers/promises')} */
  get timers() { return given.timers ?? require('node:timers/promises') },
  /** @returns {typeof import('node:tls')} */
  get tls() { return given.tls ?? require('node:tls') },
  /** @returns {typeof import('node:util')} */
  get util() { return given.util ?? require('node:util') },
  /** @returns {typeof import('node:zlib')} */
  get zlib() { return given.zlib ?? require('node:zlib') }
}
