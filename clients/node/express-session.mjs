// The entry point of the session store for bundlers. index.mjs explains why they have their own.
import './lib/bundled.mjs'
import adapter from './express-session.js'

export const { sessionStore } = adapter
export default adapter
