// Imports the built-in modules of Node.js for system.js, because `require` is not available in a bundle that is an ES module.
import * as asyncHooks from 'node:async_hooks'
import * as crypto from 'node:crypto'
import * as dns from 'node:dns/promises'
import * as events from 'node:events'
import * as fs from 'node:fs'
import * as net from 'node:net'
import * as path from 'node:path'
import * as timers from 'node:timers/promises'
import * as tls from 'node:tls'
import * as util from 'node:util'
import * as zlib from 'node:zlib'
import system from './system.js'

Object.assign(system.given, { asyncHooks, crypto, dns, events, fs, net, path, timers, tls, util, zlib })
