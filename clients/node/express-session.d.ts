import type { Store } from './index.js'

export interface SessionStoreOptions {
  /** The Ashlar store to use. Defaults to `connect()`. */
  store?: Store | undefined
  /** The name of the table, `'sessions'` by default. */
  table?: string | undefined
  /** The idle time, in milliseconds, after which a session expires if its cookie has no `maxAge`. Defaults to one day. */
  ttlMs?: number | undefined
}

/**
 * Returns a session store that uses an Ashlar table: `session({ store: sessionStore(session), secret, ... })`.
 * @param session the default export of the `express-session` package
 */
export function sessionStore<S>(session: { Store: abstract new (...given: any[]) => S }, options?: SessionStoreOptions): S
