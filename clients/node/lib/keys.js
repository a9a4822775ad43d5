// The TLS certificates in a directory. They are reloaded when the files change, because they may be renewed while the program runs.

const { Rejected } = require('./errors.js')
const { log } = require('./log.js')
const { fs, path, tls } = require('./system.js')

/** The file names of the CA, the certificate and the key, as written by `ashlar cert client` and by cert-manager. */
const FILES = [['authority.crt', 'client.crt', 'client.key'], ['ca.crt', 'tls.crt', 'tls.key']]

/** @typedef {import('node:tls').ConnectionOptions} ConnectionOptions */

/**
 * Creates a TLS context. The trusted CA may be an intermediate CA.
 * @param {string | Buffer} ca
 * @param {string | Buffer} cert
 * @param {string | Buffer} key
 * @returns {ConnectionOptions}
 */
function contextOf(ca, cert, key) {
  return { secureContext: tls.createSecureContext({ ca, cert, key, minVersion: 'TLSv1.2', allowPartialTrustChain: true }) }
}

/**
 * Returns a function that provides the current TLS options for each new connection.
 * @param {string} folder
 * @returns {() => ConnectionOptions}
 */
function keysOf(folder) {
  let read = ''
  /** @type {ConnectionOptions | undefined} */
  let made
  const current = () => {
    const names = FILES.find(([first]) => fs.existsSync(path.join(folder, first))) ?? FILES[0]
    const paths = names.map(name => path.join(folder, name))
    const now = paths.map(file => fs.statSync(file)).map(one => `${one.ino} ${one.mtimeMs} ${one.size}`).join()
    if (made && now === read) return made
    const [ca, cert, key] = paths.map(file => fs.readFileSync(file))
    made = contextOf(ca, cert, key)
    read = now
    return made
  }
  try {
    current()
  } catch (why) {
    throw new Rejected(`cannot load the TLS certificates in ${folder}: ${/** @type {Error} */ (why).message}. ` +
      'Create such a directory with `ashlar cert client NAME`')
  }
  return () => {
    try {
      return current()
    } catch (why) {
      log('', `the certificates in ${folder} cannot be read, so the previous ones remain in use: ${why}`)
      return /** @type {ConnectionOptions} */ (made)
    }
  }
}

module.exports = { contextOf, keysOf }
