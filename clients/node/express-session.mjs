// For bundlers only; see index.mjs.
import './lib/bundled.mjs'
import adapter from './express-session.js'

export const { sessionStore } = adapter
export default adapter
