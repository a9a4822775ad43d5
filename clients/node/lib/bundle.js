// The certificates in ASHLAR_TLS_BUNDLE, for platforms that have no secret files. No error quotes any of the text, which contains a key.

const { Rejected } = require('./errors.js')
const { contextOf } = require('./keys.js')
const { crypto } = require('./system.js')

/** @param {string} why */
const unusable = why => new Rejected(`ASHLAR_TLS_BUNDLE ${why}. Set it to the output of \`ashlar cert client NAME --bundle\``)

/**
 * Undoes what platforms and editors do to a variable: they escape its line breaks once or twice, keep its quotes, or add a byte order mark.
 * @param {string} text
 */
const unwrapped = text => text.replace(/\\+[rn]|\r/g, '\n').replace(/["'\uFEFF]/g, '')

/**
 * Returns the PEM blocks of the text, or of the text that it encodes in base64.
 * @param {string} given
 */
function blocksOf(given) {
  let text = unwrapped(given)
  if (/^[A-Za-z0-9+/=\s]+$/.test(text)) text = unwrapped(Buffer.from(text, 'base64').toString())
  const found = [...text.matchAll(/-----BEGIN ([A-Z0-9 ]+)-----((?:(?!-----)[^])*)-----END \1-----/g)]
  if (found.length !== text.split('-----BEGIN ').length - 1) throw unusable('contains an incomplete PEM block')
  if (!found.length) throw unusable('is neither PEM text nor the base64 encoding of PEM text')
  return found.map(([, label, body]) => ({
    label,
    isEncrypted: label.includes('ENCRYPTED') || body.includes('ENCRYPTED'),
    pem: `-----BEGIN ${label}-----\n${body.trim().split(/\s+/).join('\n')}\n-----END ${label}-----\n`
  }))
}

/**
 * @template T
 * @param {string} why the message to report if `work` throws; the original error is dropped
 * @param {() => T} work
 */
function unless(why, work) {
  try {
    return work()
  } catch {
    throw unusable(why)
  }
}

/**
 * Builds the TLS options from a bundle. The certificate that matches the private key is the client's own, and all others are trusted as
 * CAs.
 * @param {string} text
 * @returns {import('node:tls').ConnectionOptions}
 */
function tlsOfBundle(text) {
  const blocks = blocksOf(text)
  const keys = blocks.filter(one => one.label.endsWith('PRIVATE KEY'))
  if (keys.length !== 1) throw unusable(keys.length ? `contains ${keys.length} private keys instead of one` : 'contains no private key')
  if (keys[0].isEncrypted) throw unusable('contains a private key that is protected by a password')
  const key = unless('contains a damaged private key', () => crypto.createPrivateKey(keys[0].pem))
  const certificates = blocks.filter(one => one.label === 'CERTIFICATE')
    .map(one => unless('contains a damaged certificate', () => new crypto.X509Certificate(one.pem)))
  const own = certificates.find(one => one.checkPrivateKey(key))
  if (!own) throw unusable('contains no certificate that belongs to its private key')
  const authorities = certificates.filter(one => !one.checkPrivateKey(key))
  if (!authorities.length) throw unusable('contains no CA certificate')
  const chain = [own] // A node may know only the root, so the intermediate CAs are sent along.
  for (let next; (next = authorities.find(one => !chain.includes(one) && one.subject !== one.issuer && chain[chain.length - 1].checkIssued(one)));) {
    chain.push(next)
  }
  return unless('contains a key or certificate that TLS cannot use', () => contextOf(authorities.join(''), chain.join(''), keys[0].pem))
}

module.exports = { tlsOfBundle }
