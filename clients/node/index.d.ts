declare global {
  /** Declared here for versions of TypeScript that lack it. */
  interface SymbolConstructor {
    readonly asyncDispose: unique symbol
  }
}

/** Node's `Buffer`, or `Uint8Array` in a project without the Node.js types. */
export type Bytes = typeof globalThis extends { Buffer: { alloc(size: number): infer B } } ? B : Uint8Array

/** A string, which is encoded as UTF-8, or bytes. */
export type Key = string | Uint8Array

/** A consistency level: its name, or the number of replicas that must respond. */
export type Consistency = number | 'one' | 'two' | 'three' | 'quorum' | 'all' | 'local_one' | 'local_quorum' | 'each_quorum' | 'any'

export interface CallOptions {
  /** Milliseconds for the whole call, including retries: 2,000 by default, 60,000 at most. */
  timeout?: number | undefined
  /** Aborts the call. If a write had already been sent, the error's `cause` is an `OutcomeUnknown`. */
  signal?: AbortSignal | undefined
  /** The consistency level of this call. Defaults to the table's setting. */
  consistency?: Consistency | undefined
  /** If true, only replicas count towards the level (a strict quorum), so a read is never degraded. Defaults to the table's setting. */
  ownersOnly?: boolean | undefined
}

export interface WriteOptions extends CallOptions {
  /**
   * The TTL in milliseconds; 0 means no expiry. By default `put` uses the table's TTL, while `save` and `update` keep the value's expiry.
   * It is exact to the millisecond.
   */
  ttlMs?: number | undefined
  /** The TTL in seconds, as an alternative to `ttlMs`. */
  ttl?: number | undefined
}

export interface IncrementOptions extends CallOptions {
  /** An inclusive lower bound on the result. */
  min?: number | bigint | undefined
  /** An inclusive upper bound on the result. */
  max?: number | bigint | undefined
  /**
   * The TTL in milliseconds; 0 means no expiry. It is set only if the key has no expiry time yet, even by an increment that is refused as
   * out of bounds. Without it, a new key gets the table's TTL.
   */
  ttlMs?: number | undefined
  /** The TTL in seconds, as an alternative to `ttlMs`. */
  ttl?: number | undefined
}

/** The result of `incrementWithExpiry`. */
export interface Counted<N extends number | bigint = number> {
  value: N
  /** The milliseconds until the key expires, by the cluster's clock. Undefined if it never does. */
  expiresInMs: number | undefined
}

export interface GetOptions extends CallOptions {
  /** Extends the value's TTL to at least this many milliseconds from now. */
  touchMs?: number | undefined
}

/** Selects the keys with `prefix`, from `from` (inclusive) to `to` (exclusive). The timeout applies to each page fetched from a node. */
export interface RangeOptions extends CallOptions {
  prefix?: Key | undefined
  from?: Key | undefined
  to?: Key | undefined
}

/** Within one key group, keys are sorted bytewise. */
export interface ListOptions extends RangeOptions {
  reverse?: boolean | undefined
  /** The maximum number of entries. */
  limit?: number | undefined
}

export interface Page<T> {
  entries: StoreEntry<T>[]
  /** A URL-safe token to pass as `after` for the following page, or undefined on the last page. */
  next: string | undefined
}

/** A key and its value. It carries the causal context of the read, so `save` replaces exactly the version that was read. */
export interface Entry<T> {
  /** The key as text. Use `keyBytes` for keys that are not valid UTF-8. */
  readonly key: string
  readonly keyBytes: Bytes
  /** The value, or undefined if the key does not exist. Siblings are resolved with the table's `merge`. */
  value: T | undefined
  readonly exists: boolean
  /** Whether fallback nodes made up the quorum of the read, which may therefore have missed a write or removal. A mock may omit it. */
  readonly degraded?: boolean
  /** When the value was written, by a node's clock. */
  readonly written: Date | undefined
  /** When the value expires, or undefined if it has no TTL. */
  readonly expires: Date | undefined
  /** The distinct values that were read. There are several after concurrent writes. */
  readonly siblings: T[]
}

/** The entry that a `StoreTable` returns. */
export interface StoreEntry<T> extends Entry<T> {
  /** The value, or `other` if the key does not exist. */
  valueOr<D>(other: D): T | D
}

/**
 * The basic methods of a table, which are all that a mock has to implement. A store returns the larger `StoreTable`. `In` is the type that
 * writes accept: a table of bytes returns `Buffer`s but accepts any `Uint8Array`.
 */
export interface Table<T, In = T> {
  readonly name: string
  /** Reads a key; `exists` is false if it is missing. Throws `SiblingsError` if there are siblings and no `merge`. */
  get(key: Key, options?: CallOptions): Promise<Entry<T>>
  /** Replaces the key's current value. */
  put(key: Key, value: In, options?: WriteOptions): Promise<void>
  /**
   * Writes `entry.value` in place of the version that was read. A concurrent write is kept as a sibling, except in a serial table, where the
   * save throws `Rejected` instead. The entry can be saved again.
   */
  save(entry: Entry<T>, options?: WriteOptions): Promise<void>
  /**
   * Reads the key, calls `change` with its value (or undefined), and saves the result. Without a `merge`, `change` gets the latest sibling. In
   * a serial table it is called again after each conflict with another write.
   */
  update(key: Key, change: (value: T | undefined) => In | Promise<In>, options?: WriteOptions): Promise<Entry<T>>
  /**
   * Saves the entry if the key has not changed since it was read, and returns whether it did. This is an atomic compare-and-set only in a
   * serial table; in other tables, two concurrent calls can both succeed.
   */
  saveIfUnchanged(entry: Entry<T>, options?: WriteOptions): Promise<boolean>
  /** Removes a key's current value, or the version that an entry was read from. Returns whether there was a value. */
  remove(what: Key | Entry<T>, options?: CallOptions): Promise<boolean>
  /** Returns the entries in the order of `keys`. The timeout applies to each request to a node, as in `putMany` and `scan`. */
  getMany(keys: Iterable<Key>, options?: CallOptions): Promise<Entry<T>[]>
  putMany(entries: Iterable<readonly [Key, In]> | { [key: string]: In }, options?: WriteOptions): Promise<void>
  /** Iterates over all entries, or over those whose keys have `prefix`, in no particular order. */
  scan(options?: CallOptions & { prefix?: Key | undefined }): AsyncGenerator<Entry<T>, void, undefined>
  /** CRDTs, in a table created with `--resolver crdt`. Concurrent changes are merged automatically. */
  counter(key: Key): Counter
  set(key: Key): MergingSet
  register(key: Key): Register<T, In>
  map(key: Key): MergingMap
}

/** A table with all its methods. */
export interface StoreTable<T, In = T> extends Table<T, In> {
  get(key: Key, options?: GetOptions): Promise<StoreEntry<T>>
  update(key: Key, change: (value: T | undefined) => In | Promise<In>, options?: WriteOptions): Promise<StoreEntry<T>>
  getMany(keys: Iterable<Key>, options?: CallOptions): Promise<StoreEntry<T>[]>
  scan(options?: ListOptions): AsyncGenerator<StoreEntry<T>, void, undefined>
  /** Like `scan`, but yields only the keys and does not transfer the values. */
  keys(options?: ListOptions): AsyncGenerator<string, void, undefined>
  /** Returns `limit` entries of a scan, or fewer on the last page. Pass the previous page's `next` as `after` to continue. */
  page(options: ListOptions & { limit: number, after?: string | undefined }): Promise<Page<T>>
  /** Counts the keys that `scan` would return. It has to list them all, but does not transfer the values. */
  count(options?: RangeOptions): Promise<number>
  /**
   * Removes the entries that `scan` would return, and returns their number. Concurrent writes survive, except in a `last_write_wins` table.
   * The timeout applies to each key.
   */
  removeAll(options: RangeOptions): Promise<number>
  /** Removes the keys, several at a time, and returns how many of them existed. The timeout applies to each key. */
  removeMany(keys: Iterable<Key>, options?: CallOptions): Promise<number>
  /** Creates a key in a serial table, or throws `KeyTaken` if it exists. Exactly one of several concurrent calls succeeds. */
  create(key: Key, value: In, options?: WriteOptions): Promise<StoreEntry<T>>
  /**
   * Atomically adds `by` (default 1) to the integer under a key of a serial table, and returns the new value. A missing key counts as 0.
   * Throws `OutOfBounds` if the result would be outside `min` and `max`, and `Overflow` if it would not be a safe integer; nothing
   * changes then. The value is stored as decimal text, so `get` can read it with `values: 'text'` or `'json'`.
   */
  increment(key: Key, by?: number, options?: IncrementOptions): Promise<number>
  /** With a bigint as the amount, the result is a bigint and can use all 64 bits. */
  increment(key: Key, by: bigint, options?: IncrementOptions): Promise<bigint>
  /** Like `increment`, but also returns the time until the key expires, which a rate limiter needs for `Retry-After`. */
  incrementWithExpiry(key: Key, by?: number, options?: IncrementOptions): Promise<Counted>
  incrementWithExpiry(key: Key, by: bigint, options?: IncrementOptions): Promise<Counted<bigint>>
  /**
   * Acquires a lock in a serial table. Throws `KeyTaken` if another client still holds it after `waitMs`. Callers that share a store
   * acquire the lock in the order in which they asked for it.
   */
  lock(key: Key, options: LockOptions): Promise<Lock>
  /**
   * Yields the key's present state, and then each state that differs from the one before. States in between may be skipped. Like
   * `watchGroup` and `changes`, it uses a connection of its own, retries while nodes are unavailable, and ends with `break`, `return()`,
   * the `signal` or a permanent error. The timeout applies to each request.
   */
  watch(key: Key, options?: CallOptions): AsyncGenerator<StoreEntry<T>, void, undefined>
  /**
   * Yields all entries with a prefix that lies within one key group, and then those that have changed, sorted by key. The entry of a
   * removed key has `exists: false`.
   */
  watchGroup(prefix: Key, options?: CallOptions): AsyncGenerator<StoreEntry<T>[], void, undefined>
  /** Follows the table's change feed, which delivers each changed key at least once, with its current state. */
  changes(options?: ChangesOptions): AsyncGenerator<FeedEvent<T>, void, undefined>
}

export interface ChangesOptions {
  /** The `position` of the last event that was processed. Without it, the feed begins with a snapshot of the table. */
  since?: Uint8Array | undefined
  /** Divides the keys among several consumers: `[3, 8]` follows only the third of eight parts. */
  share?: readonly [number, number] | undefined
  /** If `since` is not given, this skips the initial snapshot, and delivers only the keys that change from now on. */
  fromNow?: boolean | undefined
  /** If false, the iterator ends once it has caught up. Defaults to true. */
  follow?: boolean | undefined
  /** The consistency level. Defaults to the table's `consistency` option if that is `quorum` or `local_quorum`. */
  consistency?: 'quorum' | 'local_quorum' | undefined
  /** Milliseconds for each page, in addition to the time that the node waits for changes. */
  timeout?: number | undefined
  signal?: AbortSignal | undefined
}

/** An event of a change feed. */
export type FeedEvent<T> = {
  /** Once the event has been processed, it is safe to resume from this position. Undefined if there is none yet. */
  readonly position: Bytes | undefined
} & ({
  readonly kind: 'change'
  readonly key: string
  readonly keyBytes: Bytes
  /** The key's current entry, or undefined if the key is gone. */
  readonly entry: StoreEntry<T> | undefined
} | {
  /**
   * At `snapshot_end`, every key that was not delivered since the last `snapshot_begin` is gone. A `progress` event only advances the
   * position.
   */
  readonly kind: 'snapshot_begin' | 'snapshot_end' | 'progress'
})

/** If its holder dies, the lock expires within `ttlMs` or `ttl` (in seconds). */
export type LockOptions = ({ ttlMs: number } | { ttl: number }) & {
  /** How long to wait for the lock. Defaults to twice the TTL in whole seconds, rounded up; 0 makes a single attempt. */
  waitMs?: number | undefined
  /** Milliseconds for each call to the nodes. */
  timeout?: number | undefined
  /** Aborts the wait for the lock. */
  signal?: AbortSignal | undefined
}

/** A lock that has been acquired. It is renewed until it is released. */
export interface Lock {
  /** A fencing token, higher than that of any earlier holder. The protected resource should reject lower ones. */
  readonly token: number
  /** False as soon as another client could have acquired the lock. */
  readonly held: boolean
  /** Aborted with a `LockLost` if the lock is lost. */
  readonly signal: AbortSignal
  /** Releases the lock. Throws `LockLost` if it was not held throughout. */
  release(): Promise<void>
  /** Releases the lock at the end of the scope of `await using lock = await table.lock(...)`. */
  [Symbol.asyncDispose](): Promise<void>
}

export interface Merging<Self> {
  /** Sends all the changes that `change` makes as one operation. `change` can be an async function. */
  together(change: (it: Self) => unknown, options?: CallOptions): Promise<void>
}

export interface Counter extends Merging<Counter> {
  /**
   * Adds `by` (default 1, may be negative) and returns the new value, which is rounded beyond 2^53. Inside `together` it returns 0, because
   * nothing has been sent yet.
   */
  add(by?: number | bigint, options?: CallOptions): Promise<number>
  value(options?: CallOptions): Promise<number>
}

export interface MergingSet extends Merging<MergingSet> {
  add(element: Key, options?: CallOptions): Promise<void>
  remove(element: Key, options?: CallOptions): Promise<void>
  value(options?: CallOptions): Promise<Set<string>>
}

export interface Register<T, In = T> extends Merging<Register<T, In>> {
  assign(value: In, options?: CallOptions): Promise<void>
  value(options?: CallOptions): Promise<T | undefined>
}

export interface MapValue {
  counters: { [field: string]: number }
  maps: { [field: string]: Partial<MapValue> }
  registers: { [field: string]: string }
  sets: { [field: string]: string[] }
}

export interface MergingMap extends Merging<MergingMap> {
  counter(field: string): Counter
  set(field: string): MergingSet
  register(field: string): Register<string>
  map(field: string): MergingMap
  /** Removes the field, whatever its type. */
  clear(field: string, options?: CallOptions): Promise<void>
  value(options?: CallOptions): Promise<MapValue>
}

export interface TableOptions<T> {
  timeout?: number | undefined
  consistency?: Consistency | undefined
  ownersOnly?: boolean | undefined
  /** Resolves siblings: it receives the distinct concurrent values and returns the merged value. */
  merge?: ((all: T[]) => T) | undefined
}

/** With `merge: 'latest'`, the most recently written sibling wins. */
export type AnyTableOptions<T> = TableOptions<T> | (Omit<TableOptions<T>, 'merge'> & { merge: 'latest' })

export interface Values<T> {
  encode: (value: T) => Uint8Array
  decode: (data: Bytes) => T
}

/** One attempt of a call, as passed to the `onCall` hook. It contains no key or value. */
export interface CallEvent {
  call: string
  table: string
  node: string
  /** 1 for the first attempt. */
  try: number
  /** The duration of the attempt in milliseconds. */
  duration: number
  /** One of `CODES`, or undefined on success. */
  code: number | undefined
  /** The size of the request in bytes. */
  bytes: number
}

/** Where a request spent its time in the cluster. Nodes report this if the request was slow or its trace is sampled. */
export interface Timing {
  /** Milliseconds from the request's arrival at the node until the response. */
  duration: number
  /** The cause of the longest wait: queue, disk, stall, network, silent, ring or unknown. Empty if no wait exceeded a millisecond. */
  cause: string
  /** The name of the node where the request waited, or whose response it waited for. */
  node: string
  /** The length of that wait in milliseconds. */
  waited: number
}

/** A whole call, as passed to the `around` hook. */
export interface Call {
  name: string
  table: string
  /** Once `work` has ended, the timing of the slowest request for which a node reported one. */
  timing?: Timing | undefined
}

export interface StoreOptions {
  /** Milliseconds for a whole call, including retries: 2,000 by default, 60,000 at most. */
  timeout?: number | undefined
  consistency?: Consistency | undefined
  ownersOnly?: boolean | undefined
  /** The data centre whose nodes are tried first, by default that of the first node to respond. Calls are rejected if no node is in it. */
  datacentre?: string | undefined
  /** The maximum number of connections to each node: 2 by default, each with up to 128 concurrent calls. */
  connections?: number | undefined
  /** A directory created by `ashlar cert client NAME`, or options for Node's `tls.connect`. Defaults to `ASHLAR_TLS_BUNDLE`, or else `ASHLAR_TLS_DIR`. */
  tls?: string | { ca?: unknown, cert?: unknown, key?: unknown, secureContext?: unknown, [option: string]: any } | undefined
  /** Called after each attempt of a call, for metrics. */
  onCall?: ((event: CallEvent) => void) | undefined
  /** Returns the W3C `traceparent` to send with the next call. */
  trace?: (() => string | undefined) | undefined
  /** Wraps each whole call, for tracing. It must call `work` and await the result. It sees no key or value. */
  around?: ((call: Call, work: () => Promise<unknown>) => unknown) | undefined
  /** Maps advertised node addresses to reachable ones: `{ '10.0.0.1:7311': 'localhost:17311' }`. */
  addresses?: { [address: string]: string } | undefined
}

/** A client for one cluster. It connects on first use, and the whole program can share it. */
export interface Store {
  table(name: string, options?: AnyTableOptions<Bytes> & { values?: 'bytes' | undefined }): StoreTable<Bytes, Uint8Array>
  table(name: string, options: AnyTableOptions<string> & { values: 'text' }): StoreTable<string>
  table<T = unknown>(name: string, options: AnyTableOptions<T> & { values: 'json' | Values<T> }): StoreTable<T>
  /** Aborts calls in progress and closes all connections. A program can also exit without calling this. */
  close(): void
}

export interface NewTableOptions {
  /** The conflict resolver, such as `'crdt'` or `'serial'`. Defaults to the nodes' setting. */
  resolver?: string | undefined
  /** With `'/'`, the part of a key before the first `/` is its partition key. */
  groupBy?: string | undefined
  replicas?: number | undefined
  /** The default TTL of the table's values in milliseconds, which is rounded up to whole seconds. */
  ttlMs?: number | undefined
  /** The TTL in seconds, as an alternative to `ttlMs`. */
  ttl?: number | undefined
  /** The nodes' admin addresses: `'n1:7312,n2:7312'`. Defaults to `ASHLAR_ADMIN`, or else port 7312 on the nodes. */
  admin?: string | string[] | undefined
  /** Milliseconds for the whole call, 10,000 by default. */
  timeout?: number | undefined
  signal?: AbortSignal | undefined
}

/** The store that `connect` returns. A mock only has to implement `Store`. */
export interface ConnectedStore extends Store {
  /** Returns true if any node responds, and otherwise throws like any other call. Use it for health checks. */
  ping(options?: { timeout?: number | undefined, signal?: AbortSignal | undefined }): Promise<true>
  /** Creates a table. If it already exists, returns false and leaves it unchanged. */
  createTable(name: string, options?: NewTableOptions): Promise<boolean>
  /** Closes the store at the end of the scope of `await using store = connect()`. */
  [Symbol.asyncDispose](): Promise<void>
}

/**
 * Returns a client for the cluster of `nodes`, such as `'n1,n2,n3'` (the default port is 7311), or an in-memory store for `'memory://'`. The
 * default is `ASHLAR_ENDPOINTS`, or else 127.0.0.1.
 */
export function connect(nodes?: string | string[], options?: StoreOptions): ConnectedStore

export const CODES: {
  readonly INVALID_REQUEST: 1, readonly UNAVAILABLE: 2, readonly TIMED_OUT: 3, readonly OVERLOADED: 4, readonly NOT_AUTHORIZED: 5,
  readonly NO_SPACE: 6, readonly IO: 7, readonly CORRUPT: 8, readonly CONFLICT: 9, readonly UNSUPPORTED: 10, readonly NOT_FOUND: 11,
  readonly CLOSED: 12
}

/**
 * The stable name of an error's cause, as ashlar.thrift describes it. An error without a specific reason has the name of its code, or ''
 * if it has no code. Later releases may add reasons, so handle an unknown one by its code.
 */
export type Reason = 'entry_too_large' | 'request_too_large' | 'too_many_siblings' | 'siblings_too_large' | 'already_expired' | 'invalid_context' |
  'blind_put' | 'read_only' | 'mirror_target' | 'not_crdt_table' | 'quorum_required' | 'request_id_reused' | 'request_id_too_old' |
  'request_id_ahead' | 'outcome_unknown' | 'rate_limited' | 'response_too_large' | 'revoked' | 'permission_denied' | 'quota_exceeded' |
  'mirror_fenced' | 'not_serial_table' | 'touch_unsupported' | Lowercase<keyof typeof CODES> | (string & {})

/** The base class of the library's errors. Their messages never contain keys or stored values. */
export class AshlarError extends Error {
  /** One of `CODES`. */
  readonly code: number
  readonly reason: Reason
  /** Each node that was tried, with its error. */
  readonly tries: { node: string, why: string }[]
  /** After a batch call, the keys that failed and their errors. */
  readonly failed?: { key: string, keyBytes: Bytes, code: number, reason: Reason, why: string }[] | undefined
}

/** The request was refused, and retrying it unchanged will not help. */
export class Rejected extends AshlarError {}

/** The client lacks a permission or a certificate. The message says which, and the command that provides it. */
export class NotAuthorized extends Rejected {
  readonly code: 5
}

/** The key of a `create` already exists, or another client holds the lock. */
export class KeyTaken extends Rejected {}

/** The result of an increment would be below `min` or above `max`, so nothing changed. */
export class OutOfBounds extends Rejected {
  /** The key's current value. It is a bigint if the increment's amount was a bigint. */
  readonly value: number | bigint
  /** The milliseconds until the key expires, as in `Counted`. */
  readonly expiresInMs?: number | undefined
}

/** The result of an increment would not fit into 64 bits, or into a safe integer if the amount is a number. Nothing changed. */
export class Overflow extends Rejected {}

/** The key of an increment holds something other than a 64-bit decimal integer, so nothing changed. */
export class NotANumber extends Rejected {}

/** A lock expired or was removed before it was released, so another client may have held it in the meantime. */
export class LockLost extends AshlarError {}

/** Nothing was written. The same call may succeed later. */
export class Unavailable extends AshlarError {}

/** The write may have been applied, or may still be. In a serial table, call `settle`; otherwise read the key or write it again. */
export class OutcomeUnknown extends AshlarError {
  /** The result of an increment, once `settle` has returned true. */
  readonly value?: number | bigint | undefined
  /** Set together with `value`: the milliseconds until the key expires, as in `Counted`. */
  readonly expiresInMs?: number | undefined
  /**
   * For a single-key write to a serial table: returns true if the write was applied, and false if it was not and never will be. Throws another
   * `OutcomeUnknown` if the outcome cannot be determined.
   */
  settle(options?: { timeout?: number | undefined, signal?: AbortSignal | undefined }): Promise<boolean>
}

/** The key has several concurrent values (siblings), and the table has no `merge`. Set `entry.value` and save the entry. */
export class SiblingsError<T = unknown> extends AshlarError {
  readonly entry: Entry<T>
}
