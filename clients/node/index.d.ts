declare global {
  /** As newer versions of TypeScript have it. */
  interface SymbolConstructor {
    readonly asyncDispose: unique symbol
  }
}

/** Node's `Buffer`, or what it extends where a project has no types of Node.js. */
export type Bytes = typeof globalThis extends { Buffer: { alloc(size: number): infer B } } ? B : Uint8Array

/** Text as UTF-8, or bytes. */
export type Key = string | Uint8Array

/** How many replicas must answer: a number, or a level by name. */
export type Consistency = number | 'one' | 'two' | 'three' | 'quorum' | 'all' | 'local_one' | 'local_quorum' | 'each_quorum' | 'any'

export interface CallOptions {
  /** Milliseconds for the whole call, repeats included: 2,000 by default, 60,000 at most. */
  timeout?: number | undefined
  /** Ends the call at once. The error of a write that was sent then has an `OutcomeUnknown` as its cause. */
  signal?: AbortSignal | undefined
  /** Default: as the table says. */
  consistency?: Consistency | undefined
}

export interface WriteOptions extends CallOptions {
  /** Milliseconds until the value expires, in whole seconds; 0: never. Default: `put` takes the table's, `save` and `update` keep what the value had. */
  ttlMs?: number | undefined
  /** The same in seconds. */
  ttl?: number | undefined
}

export interface IncrementOptions extends CallOptions {
  /** An inclusive lower bound on the result. */
  min?: number | bigint | undefined
  /** An inclusive upper bound on the result. */
  max?: number | bigint | undefined
  /** The TTL in milliseconds if this call creates the key; 0 means no expiry. Defaults to the table's TTL. An existing key keeps its expiry. */
  ttlMs?: number | undefined
  /** The same in seconds. */
  ttl?: number | undefined
}

export interface GetOptions extends CallOptions {
  /** Milliseconds that what is found shall live at least, from now on; in whole seconds. */
  touchMs?: number | undefined
}

/** Which keys: those that begin with `prefix`, from `from` on and below `to`. The timeout is for each page that a node sends. */
export interface RangeOptions extends CallOptions {
  prefix?: Key | undefined
  from?: Key | undefined
  to?: Key | undefined
}

/** The keys of one group come in the order of their bytes. */
export interface ListOptions extends RangeOptions {
  reverse?: boolean | undefined
  /** So many entries at most. */
  limit?: number | undefined
}

export interface Page<T> {
  entries: StoreEntry<T>[]
  /** For the `after` of the page behind this one, fit for a URL. Undefined: there is none. */
  next: string | undefined
}

/** What was read under a key. It remembers which value that was, so that `save` replaces exactly that one. */
export interface Entry<T> {
  /** As text; `keyBytes` has keys that are none. */
  readonly key: string
  readonly keyBytes: Bytes
  /** Undefined where nothing is. Of several `siblings` what the table's `merge` makes of them. */
  value: T | undefined
  readonly exists: boolean
  /** When, by the clock of a node. */
  readonly written: Date | undefined
  /** Undefined: never. */
  readonly expires: Date | undefined
  /** The different values that are there: more than one if they were written at the same time. */
  readonly siblings: T[]
}

/** What a store's tables give. */
export interface StoreEntry<T> extends Entry<T> {
  /** The value, or this where nothing is. */
  valueOr<D>(other: D): T | D
}

/**
 * What a program's own stand-in for a table must have, in its tests. A store's tables are `StoreTable`s, which have more.
 * `In`: what its writes take. A table of bytes gives `Buffer`s, and takes any `Uint8Array`.
 */
export interface Table<T, In = T> {
  readonly name: string
  /** What is there; nothing is an entry, too. Several values without a `merge` are a `SiblingsError`. */
  get(key: Key, options?: CallOptions): Promise<Entry<T>>
  /** Replaces what is there now. */
  put(key: Key, value: In, options?: WriteOptions): Promise<void>
  /** Replaces exactly what was read. What came between stays beside it, for `merge`; in a serial table it is `Rejected` then. The entry can be saved again. */
  save(entry: Entry<T>, options?: WriteOptions): Promise<void>
  /**
   * Reads, changes and saves. `change` gets undefined where nothing is, and without a `merge` the latest of several values. In a serial
   * table it is called again whenever somebody else was faster.
   */
  update(key: Key, change: (value: T | undefined) => In | Promise<In>, options?: WriteOptions): Promise<Entry<T>>
  /** False, and nothing written, if the key has changed since the entry was read. Of two at the same time both may win, except in a serial table. */
  saveIfUnchanged(entry: Entry<T>, options?: WriteOptions): Promise<boolean>
  /** Removes what is there, or what was read. False: there was nothing. */
  remove(what: Key | Entry<T>, options?: CallOptions): Promise<boolean>
  /** In the order of the keys. The timeout is for each part that a node takes at once, as in `putMany` and `scan`. */
  getMany(keys: Iterable<Key>, options?: CallOptions): Promise<Entry<T>[]>
  putMany(entries: Iterable<readonly [Key, In]> | { [key: string]: In }, options?: WriteOptions): Promise<void>
  /** All entries, or those whose keys begin with `prefix`, in no order that means something. */
  scan(options?: CallOptions & { prefix?: Key | undefined }): AsyncGenerator<Entry<T>, void, undefined>
  /** Values that merge, in a table that was made with `--resolver crdt`: what several write at the same time adds up. */
  counter(key: Key): Counter
  set(key: Key): MergingSet
  register(key: Key): Register<T, In>
  map(key: Key): MergingMap
}

/** A table with all its calls. */
export interface StoreTable<T, In = T> extends Table<T, In> {
  get(key: Key, options?: GetOptions): Promise<StoreEntry<T>>
  update(key: Key, change: (value: T | undefined) => In | Promise<In>, options?: WriteOptions): Promise<StoreEntry<T>>
  getMany(keys: Iterable<Key>, options?: CallOptions): Promise<StoreEntry<T>[]>
  scan(options?: ListOptions): AsyncGenerator<StoreEntry<T>, void, undefined>
  /** The keys alone: their values stay where they are. */
  keys(options?: ListOptions): AsyncGenerator<string, void, undefined>
  /** `limit` entries as `scan` finds them, fewer only at the end. `after`: the `next` of the page before, of the same list. */
  page(options: ListOptions & { limit: number, after?: string | undefined }): Promise<Page<T>>
  /** How many keys `scan` would find. It reads them all, without their values. */
  count(options?: RangeOptions): Promise<number>
  /** Removes what `scan` finds, and gives how many keys. What others write meanwhile stays. The timeout is for each key. */
  removeAll(options: RangeOptions): Promise<number>
  /** Removes what is there, and gives under how many keys something was. The timeout is for each key. */
  removeMany(keys: Iterable<Key>, options?: CallOptions): Promise<number>
  /** In a serial table: stores it where nothing is. Of any number of clients one succeeds, and the others get `KeyTaken`. */
  create(key: Key, value: In, options?: WriteOptions): Promise<StoreEntry<T>>
  /**
   * Atomically adds `by` (default 1) to the integer under a key of a serial table, and returns the new value. A missing key counts as 0.
   * Throws `OutOfBounds` if the result would be outside `min` and `max`, and `Overflow` if it would not be a safe integer; nothing
   * changes then. The value is stored as decimal text, so `get` can read it with `values: 'text'` or `'json'`.
   */
  increment(key: Key, by?: number, options?: IncrementOptions): Promise<number>
  /** With a bigint as the amount, the result is a bigint and can use all 64 bits. */
  increment(key: Key, by: bigint, options?: IncrementOptions): Promise<bigint>
  /** In a serial table. `KeyTaken` if somebody else still holds it after `waitMs`. */
  lock(key: Key, options: LockOptions): Promise<Lock>
}

/** `ttlMs`, in whole seconds, or `ttl` in seconds: so long after its holder has died the lock is free. */
export type LockOptions = ({ ttlMs: number } | { ttl: number }) & {
  /** Default: twice the ttl. 0: one try. */
  waitMs?: number | undefined
  /** Milliseconds for each call to the nodes. */
  timeout?: number | undefined
  /** Ends the waiting. */
  signal?: AbortSignal | undefined
}

/** A lock that is held. It is renewed until it is released. */
export interface Lock {
  /** Higher than that of every earlier holder: let what the lock protects refuse lower ones. */
  readonly token: number
  /** False from the moment in which somebody else could have it. */
  readonly held: boolean
  /** Aborted, with a `LockLost`, when the lock has ended without a release. */
  readonly signal: AbortSignal
  /** Throws `LockLost` if it was not held all the time. */
  release(): Promise<void>
  /** `await using lock = await table.lock(...)`. */
  [Symbol.asyncDispose](): Promise<void>
}

export interface Merging<Self> {
  /** Several changes that take effect together, once `change` has made them all. It may be an async function. */
  together(change: (it: Self) => unknown, options?: CallOptions): Promise<void>
}

export interface Counter extends Merging<Counter> {
  /** 1 by default; may be negative. Gives the sum, beyond 2^53 rounded; within `together` 0, since nothing is added yet. */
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
  /** Removes what the field holds, of each kind. */
  clear(field: string, options?: CallOptions): Promise<void>
  value(options?: CallOptions): Promise<MapValue>
}

export interface TableOptions<T> {
  timeout?: number | undefined
  consistency?: Consistency | undefined
  /** Settles values that were written at the same time: gets all, each once, and returns the one that they make. */
  merge?: ((all: T[]) => T) | undefined
}

/** `merge: 'latest'`: of values that were written at the same time the last one counts. */
export type AnyTableOptions<T> = TableOptions<T> | (Omit<TableOptions<T>, 'merge'> & { merge: 'latest' })

export interface Values<T> {
  encode: (value: T) => Uint8Array
  decode: (data: Bytes) => T
}

/** One try of a call, for metrics and traces. It has no key and no value. */
export interface CallEvent {
  call: string
  table: string
  node: string
  /** 1 for the first. */
  try: number
  /** In milliseconds. */
  duration: number
  /** Of `CODES`; undefined: it worked. */
  code: number | undefined
  /** Sent. */
  bytes: number
}

export interface StoreOptions {
  /** Milliseconds for a call, repeats included: 2,000 by default, 60,000 at most. */
  timeout?: number | undefined
  consistency?: Consistency | undefined
  /** Whose nodes to ask first. Default: that of the first node that answers. */
  datacentre?: string | undefined
  /** Most for a node: 2 by default, with 128 calls at once on each. */
  connections?: number | undefined
  /** The folder that `ashlar keys client NAME` made, or options of Node's `tls.connect`. */
  tls?: string | { ca?: unknown, cert?: unknown, key?: unknown, secureContext?: unknown, [option: string]: any } | undefined
  /** Called after each try of a call. */
  onCall?: ((event: CallEvent) => void) | undefined
  /** Gives the W3C `traceparent` that goes with the next call. */
  trace?: (() => string | undefined) | undefined
  /** Called for each whole call, for traces: it calls `work`, and waits for what that gives. It sees no key and no value. */
  around?: ((call: { name: string, table: string }, work: () => Promise<unknown>) => unknown) | undefined
  /** Where the program reaches nodes that call themselves otherwise: `{ '10.0.0.1:7311': 'localhost:17311' }`. */
  addresses?: { [address: string]: string } | undefined
}

/** The cluster: one for the whole program. It connects at the first call. */
export interface Store {
  table(name: string, options?: AnyTableOptions<Bytes> & { values?: 'bytes' | undefined }): StoreTable<Bytes, Uint8Array>
  table(name: string, options: AnyTableOptions<string> & { values: 'text' }): StoreTable<string>
  table<T = unknown>(name: string, options: AnyTableOptions<T> & { values: 'json' | Values<T> }): StoreTable<T>
  /** Ends calls that are under way. A program ends without it, too. */
  close(): void
}

export interface NewTableOptions {
  /** `'crdt'`: values that merge; `'serial'`: one winner. Default: that of the nodes. */
  resolver?: string | undefined
  /** `'/'`: what stands before it places a key. */
  groupBy?: string | undefined
  replicas?: number | undefined
  /** Milliseconds that its values live, in whole seconds. */
  ttlMs?: number | undefined
  /** The same in seconds. */
  ttl?: number | undefined
  /** The nodes' ports for operators: `'n1:7312,n2:7312'`. Default: `ASHLAR_ADMIN`, else port 7312 of the nodes. */
  admin?: string | string[] | undefined
  /** Milliseconds: 10,000 by default. */
  timeout?: number | undefined
  signal?: AbortSignal | undefined
}

/** What `connect` gives. A program's own stand-in need only be a `Store`. */
export interface ConnectedStore extends Store {
  /** True, once a node has answered. Else an error, as any call: for a health check. */
  ping(options?: { timeout?: number | undefined, signal?: AbortSignal | undefined }): Promise<true>
  /** Makes a table unless it is there. False: it was, and stays as it is. */
  createTable(name: string, options?: NewTableOptions): Promise<boolean>
  /** `await using store = connect()`. */
  [Symbol.asyncDispose](): Promise<void>
}

/**
 * @param nodes `'n1,n2,n3'`, with ports where they are not 7311; `'memory://'` for tests: a store in this process.
 *   Default: `ASHLAR_ENDPOINTS` (and `ASHLAR_KEYS`), else this machine.
 */
export function connect(nodes?: string | string[], options?: StoreOptions): ConnectedStore

export const CODES: {
  readonly INVALID_REQUEST: 1, readonly UNAVAILABLE: 2, readonly TIMED_OUT: 3, readonly OVERLOADED: 4, readonly NOT_AUTHORIZED: 5,
  readonly NO_SPACE: 6, readonly IO: 7, readonly CORRUPT: 8, readonly CONFLICT: 9, readonly UNSUPPORTED: 10, readonly NOT_FOUND: 11,
  readonly CLOSED: 12
}

/** Every failure of a call. Its text has no key and no value. */
export class AshlarError extends Error {
  /** Of `CODES`. */
  readonly code: number
  /** Each node that was asked, and why it did not help. */
  readonly tries: { node: string, why: string }[]
  /** Of `getMany` and `putMany`: the keys that failed, and why. */
  readonly failed?: { key: string, keyBytes: Bytes, code: number, why: string }[] | undefined
}

/** It can never succeed as it is: show the sentence to a person. */
export class Rejected extends AshlarError {}

/** The program's user lacks a right or a certificate: the sentence says which, and the command that helps. */
export class NotAuthorized extends Rejected {
  readonly code: 5
}

/** The key of a `create` has a value, or somebody else holds a lock. */
export class KeyTaken extends Rejected {}

/** The result of an increment would be below `min` or above `max`, so nothing changed. */
export class OutOfBounds extends Rejected {
  /** The key's current value, of the same type as the amount. */
  readonly value: number | bigint
}

/** The result of an increment would not fit into 64 bits, or into a safe integer if the amount is a number. Nothing changed. */
export class Overflow extends Rejected {}

/** The key of an increment holds something other than a 64-bit decimal integer, so nothing changed. */
export class NotANumber extends Rejected {}

/** A lock has ended before it was released: somebody else may have held it meanwhile. */
export class LockLost extends AshlarError {}

/** Nothing was written; it may succeed later. */
export class Unavailable extends AshlarError {}

/** The write may be there, or come yet: read the key, or put it again. */
export class OutcomeUnknown extends AshlarError {
  /** The result of an increment, once `settle` has returned true. */
  readonly value?: number | bigint | undefined
  /**
   * For the write of one key in a serial table. True: it was made. False: it was not, and never will be. Where that cannot be found
   * out, it throws another `OutcomeUnknown`.
   */
  settle(options?: { timeout?: number | undefined, signal?: AbortSignal | undefined }): Promise<boolean>
}

/** Several values were written at the same time, and the table has no `merge`. Set the value of `entry`, and save it. */
export class SiblingsError<T = unknown> extends AshlarError {
  readonly entry: Entry<T>
}
