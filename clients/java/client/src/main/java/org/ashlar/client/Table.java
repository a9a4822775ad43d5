package org.ashlar.client;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * A table whose values have the type {@code T}. It is immutable and thread-safe; the methods that begin with {@code with} return a copy.
 *
 * <p>Calls block, and fail with an {@link AshlarException}. An interrupt ends a call and leaves the thread's interrupt flag set. An
 * interrupted thread sends nothing, so clear the flag before a call that cleans up, and set it again afterwards.
 *
 * <p>A TTL is rounded up to a millisecond, and {@link Duration#ZERO} means that the value never expires.
 *
 * @param <T> the type of the values
 */
public final class Table<T> {
    private final RawTable raw;
    private final long timeout;
    private final Decoder<T> decoder;

    Table(RawTable raw, long timeout, Decoder<T> decoder) {
        this.raw = raw;
        this.timeout = timeout;
        this.decoder = decoder;
    }

    /** Returns the name of the table. */
    public String name() {
        return raw.name;
    }

    /** Returns a copy that resolves siblings with a function, which receives the distinct concurrent values in a list of its own. */
    public Table<T> withMerge(Function<? super List<T>, ? extends T> merge) {
        return new Table<>(raw, timeout, new Decoder<>(decoder.values(), Objects.requireNonNull(merge, "merge"), false));
    }

    /** Returns a copy in which the most recently written sibling wins. */
    public Table<T> withLatest() {
        return new Table<>(raw, timeout, new Decoder<>(decoder.values(), null, true));
    }

    /**
     * Returns a copy for writing values that were merged from siblings. They may exceed {@link Store#maxEntryBytes}, up to what the key
     * could hold as siblings. Nodes before 0.16.0 apply the ordinary limit.
     */
    public Table<T> withMergedLimit() {
        return new Table<>(raw.withMergedLimit(), timeout, decoder);
    }

    /** Returns a copy with another consistency level. */
    public Table<T> withConsistency(Consistency level) {
        return with(new Quorum(Objects.requireNonNull(level, "level"), raw.quorum.ownersOnly(), raw.quorum.hasStrictReads()));
    }

    /** Returns a copy that says whether only replicas count towards a quorum, and no fallback nodes, whatever the table's setting is. */
    public Table<T> withOwnersOnly(boolean ownersOnly) {
        return with(new Quorum(raw.quorum.level(), ownersOnly, raw.quorum.hasStrictReads()));
    }

    /**
     * Returns a copy that never acts on a {@linkplain Entry#isDegraded degraded} read, as sessions require. Only replicas count for its
     * reads, and a put or a remove fails if its read does. Its writes keep their quorum.
     */
    public Table<T> withStrictReads() {
        return with(new Quorum(raw.quorum.level(), raw.quorum.ownersOnly(), true));
    }

    private Table<T> with(Quorum quorum) {
        return new Table<>(raw.withQuorum(quorum), timeout, decoder);
    }

    /** Returns a copy with another timeout, of at most a minute. In batches and scans, the timeout applies to each request. */
    public Table<T> withTimeout(Duration timeout) {
        return new Table<>(raw, Deadline.checkedTimeout(timeout), decoder);
    }

    /** Returns whether this was a serial (linearizable) table at the store's latest read of it. If there was none, this makes one. */
    public boolean isSerial() {
        learnKind("isSerial");
        return raw.isSerial();
    }

    /** Returns whether this table has the resolver {@code last_write_wins}, in the same way as {@link #isSerial}. */
    public boolean isLastWriteWins() {
        learnKind("isLastWriteWins");
        return raw.client.tables.isLastWriteWins(raw.name);
    }

    private void learnKind(String callName) {
        if (!raw.client.tables.hasBeenRead(raw.name)) {
            call(callName, operation -> raw.readContext(operation.newDeadline(), new byte[] {'?'}));
        }
    }

    /**
     * Reads a key. A missing key is not an error: its entry does not {@linkplain Entry#exists exist}.
     *
     * @throws SiblingsException if the key has siblings, and the table does not say how to merge them
     */
    public Entry<T> get(String key) {
        return call("get", operation -> decoder.entry(raw, key, raw.read(operation.newDeadline(), Keys.toBytes(key))).resolved());
    }

    /**
     * Returns whether a key has a value, without transferring it. Either result shows that the cluster serves reads of this key at the
     * table's consistency level, so this call also suits health checks.
     */
    public boolean exists(String key) {
        return call("exists", operation -> !raw.readContext(operation.newDeadline(), Keys.toBytes(key)).versions.isEmpty());
    }

    /**
     * Reads a key like {@link #get}, and extends the TTL of its value to at least {@code ttl} from now. A touch never brings back a
     * removed value. The entry shows the resulting expiry.
     */
    public Entry<T> touch(String key, Duration ttl) {
        return call("touch", operation -> Touch.run(raw, decoder, operation.newDeadline(), key, ttl));
    }

    /** Replaces the key's current value, even if the key cannot be read. The new value has the table's default TTL. */
    public void put(String key, T value) {
        put(key, value, Expiry.TABLE_DEFAULT);
    }

    /** Replaces the key's current value with one that has this TTL. */
    public void put(String key, T value, Duration ttl) {
        put(key, value, Expiry.after(ttl));
    }

    private void put(String key, T value, Expiry expiry) {
        call("put", operation -> raw.put(operation.newDeadline(), Keys.toBytes(key), decoder.encode(value), expiry));
    }

    /**
     * Writes a value in place of the version that was read, keeps its expiry, and returns the new entry. A concurrent write remains as a
     * sibling. A serial table instead throws {@link RejectedException} with the code {@link ErrorCode#CONFLICT}.
     */
    public Entry<T> save(Entry<?> read, T value) {
        return call("save", operation -> save(operation.newDeadline(), read, value, read.expiry));
    }

    /** Does the same as {@link #save(Entry, Object)}, but sets a new TTL. */
    public Entry<T> save(Entry<?> read, T value, Duration ttl) {
        return call("save", operation -> save(operation.newDeadline(), read, value, Expiry.after(ttl)));
    }

    private Entry<T> save(Deadline deadline, Entry<?> read, T value, Expiry expiry) {
        return written(read.key(), value, raw.save(deadline, keyOf(read), decoder.encode(value), read, expiry));
    }

    /**
     * Writes a value beside the key's current ones, with the expiry of the entry. A later save of {@code read} does not replace it. The
     * nodes reject this call at their limit of siblings, and it suits only tables that keep siblings.
     */
    public void addSibling(Entry<?> read, T value) {
        call("addSibling", operation -> save(operation.newDeadline(), read.withoutVersions(), value, read.expiry));
    }

    /** Does the same as {@link #addSibling(Entry, Object)}, with a TTL. */
    public void addSibling(Entry<?> read, T value, Duration ttl) {
        call("addSibling", operation -> save(operation.newDeadline(), read.withoutVersions(), value, Expiry.after(ttl)));
    }

    /**
     * Saves a value only if the key has not changed since the read, and keeps its expiry. This is an atomic compare-and-set only in a
     * serial table; in other tables, two concurrent calls can both succeed.
     *
     * @return the new entry, or an empty result if the key has changed
     */
    public Optional<Entry<T>> saveIfUnchanged(Entry<?> read, T value) {
        return saveIfUnchanged(read, value, read.expiry);
    }

    /** Does the same as {@link #saveIfUnchanged(Entry, Object)}, but sets a new TTL. */
    public Optional<Entry<T>> saveIfUnchanged(Entry<?> read, T value, Duration ttl) {
        return saveIfUnchanged(read, value, Expiry.after(ttl));
    }

    private Optional<Entry<T>> saveIfUnchanged(Entry<?> read, T value, Expiry expiry) {
        return call("saveIfUnchanged", operation -> {
            RawTable.Written result = raw.saveIfUnchanged(operation.newDeadline(), keyOf(read), decoder.encode(value), read, expiry);
            return result == null ? Optional.empty() : Optional.of(written(read.key(), value, result));
        });
    }

    /**
     * Reads a key, saves the value that {@code change} returns, and keeps the expiry. In a serial table the change is applied exactly
     * once, and <b>the function is called again</b> after each conflict. In other tables concurrent updates leave siblings, and without
     * a merge function the next update continues from the latest one, so the other changes are lost.
     */
    public Entry<T> update(String key, Function<? super Optional<T>, ? extends T> change) {
        return call("update", operation -> update(operation.newDeadline(), key, change, null));
    }

    /** Does the same as {@link #update(String, Function)}, but sets a new TTL. */
    public Entry<T> update(String key, Function<? super Optional<T>, ? extends T> change, Duration ttl) {
        return call("update", operation -> update(operation.newDeadline(), key, change, Expiry.after(ttl)));
    }

    private Entry<T> update(Deadline deadline, String key, Function<? super Optional<T>, ? extends T> change, Expiry expiry) {
        byte[] keyBytes = Keys.toBytes(key);
        try (Contention.Contender contender = raw.client.contention.newContender(raw.name, key, deadline)) {
            while (true) {
                if (raw.isSerial()) {
                    contender.awaitTurn();
                }
                Entry<T> read = decoder.entry(raw, key, raw.read(deadline, keyBytes), true);
                T value = change.apply(read.toOptional());
                try {
                    return save(deadline, read, value, expiry == null ? read.expiry : expiry);
                } catch (RejectedException e) {
                    if (!raw.isConflict(e) && !(e.isAboutTooManySiblings() && !read.exists())) {
                        throw e;
                    }
                }
                contender.backOff();
            }
        }
    }

    /**
     * Stores a value in a serial table only if the key does not exist. Exactly one of several concurrent calls succeeds.
     *
     * @throws KeyTakenException if the key exists
     */
    public Entry<T> create(String key, T value) {
        return create(key, value, Expiry.TABLE_DEFAULT);
    }

    /** Does the same as {@link #create(String, Object)}, with a TTL. */
    public Entry<T> create(String key, T value, Duration ttl) {
        return create(key, value, Expiry.after(ttl));
    }

    private Entry<T> create(String key, T value, Expiry expiry) {
        return call("create",
                operation -> written(key, value, raw.create(operation.newDeadline(), Keys.toBytes(key), decoder.encode(value), expiry)));
    }

    /**
     * Removes the key's current value, and returns whether there was one. The remove is sent even if the key seems to be missing, because
     * a node whose clock is fast reports a live value as expired. If the table then accepts no writes from this client, the result is false.
     */
    public boolean remove(String key) {
        return call("remove", operation -> raw.remove(operation.newDeadline(), Keys.toBytes(key), false));
    }

    /**
     * Removes exactly the version of this entry, and returns whether there was a value. In a serial table, it removes nothing and returns
     * false if the key has changed since.
     */
    public boolean remove(Entry<?> read) {
        return call("remove", operation -> {
            byte[] key = keyOf(read);
            Deadline deadline = operation.newDeadline();
            return read.exists() && raw.removeVersions(deadline, key, read.context);
        });
    }

    /** Atomically adds to the integer under a key of a serial table, and returns the new value. See {@link Increment}. */
    public long increment(String key, long amount) {
        return increment(key, Increment.by(amount)).value();
    }

    /**
     * Applies an increment with bounds or a TTL to a key of a serial table.
     *
     * @throws OutOfBoundsException if the result would be outside the bounds
     * @throws OverflowException if the result would not fit into a {@code long}
     * @throws NotANumberException if the key holds something other than an integer
     */
    public Counted increment(String key, Increment increment) {
        return call("increment", operation -> increment.apply(raw, operation.newDeadline(), Keys.toBytes(key)));
    }

    /** Opens a counter in a CRDT table. This sends no request. */
    public Counter counter(String key) {
        return new Counter(raw, timeout, Keys.toBytes(key));
    }

    /** Reads any number of keys, and returns their entries in the same order. Unresolved siblings fail only in {@link Entry#value}. */
    public List<Entry<T>> getMany(Collection<String> keys) {
        return call("getMany", operation -> {
            List<Entry<T>> entries = new ArrayList<>(keys.size());
            for (Batch.Item item : Batch.getAll(raw, operation, keys)) {
                entries.add(decoder.entry(raw, item.name, item.result));
            }
            return Collections.unmodifiableList(entries);
        });
    }

    /** Writes any number of keys. The batch is not atomic: {@link AshlarException#failedKeys} lists the keys that failed. */
    public void putMany(Map<String, ? extends T> values) {
        putMany(values, Expiry.TABLE_DEFAULT);
    }

    /** Does the same as {@link #putMany(Map)}, with a TTL. */
    public void putMany(Map<String, ? extends T> values, Duration ttl) {
        putMany(values, Expiry.after(ttl));
    }

    private void putMany(Map<String, ? extends T> values, Expiry expiry) {
        call("putMany", operation -> {
            List<Batch.Item> items = new ArrayList<>(values.size());
            values.forEach((key, value) -> items.add(new Batch.Item(key, decoder.encode(value))));
            Batch.putAll(raw, operation, items, expiry);
            return null;
        });
    }

    /** Removes any number of keys, not atomically, and returns how many had a value. It skips the keys that seem to be missing. */
    public long removeMany(Collection<String> keys) {
        return call("removeMany", operation -> new Removal(raw, operation).removeKeys(keys));
    }

    /** Returns the entries whose keys have this prefix. See {@link #scan(Range)}. */
    public Stream<Entry<T>> scan(String prefix) {
        return scan(Range.prefix(prefix));
    }

    /**
     * Returns the entries of a range, which are sorted only within one key group. The stream fetches pages as it is consumed, and need
     * not be closed. Unresolved siblings fail only in {@link Entry#value}.
     */
    public Stream<Entry<T>> scan(Range range) {
        return new Cursor(raw, range, false).stream(timeout).map(this::scanned);
    }

    /** Returns the keys that have this prefix, without transferring their values. */
    public Stream<String> keys(String prefix) {
        return keys(Range.prefix(prefix));
    }

    /** Returns the keys of a range, without transferring their values. */
    public Stream<String> keys(Range range) {
        return new Cursor(raw, range, true).stream(timeout).map(item -> Keys.fromBytes(item.key));
    }

    /**
     * Returns one page of a scan. It has as many entries as the range's {@linkplain Range#limit limit}, or fewer if it is the last.
     *
     * @param after the {@link Page#next} of the previous page, or null for the first page
     */
    public Page<T> page(Range range, String after) {
        return call("page", operation -> {
            Cursor cursor = Cursor.forPage(raw, range, after);
            List<Entry<T>> entries = new ArrayList<>();
            while (cursor.hasMore()) {
                cursor.fetch(operation).forEach(item -> entries.add(scanned(item)));
            }
            return new Page<>(List.copyOf(entries), cursor.token());
        });
    }

    /** Counts the keys of a range. It has to list them all, but does not transfer their values. */
    public long count(Range range) {
        return call("count", operation -> {
            long count = 0;
            for (Cursor cursor = new Cursor(raw, range, true); cursor.hasMore();) {
                count += cursor.fetch(operation).size();
            }
            return count;
        });
    }

    /**
     * Removes the entries of a range, which must have a prefix or a bound, and returns their number. Concurrent writes survive, except in
     * a {@code last_write_wins} table.
     */
    public long removeAll(Range range) {
        return call("removeAll", operation -> new Removal(raw, operation).removeRange(range));
    }

    private <R> R call(String name, Function<Operation, R> body) {
        return raw.call(name, timeout, body);
    }

    private Entry<T> scanned(Response item) {
        return decoder.entry(raw, Keys.fromBytes(item.key), item);
    }

    private Entry<T> written(String key, T value, RawTable.Written result) {
        return Entry.ofWrite(raw, key, value, result);
    }

    /** Returns the key of an entry, after checking that its causal context is valid in this table. */
    private byte[] keyOf(Entry<?> read) {
        if (read.table.client != raw.client || !read.table.name.equals(raw.name)) {
            throw new RejectedException("the entry was not read from the table " + raw.name + " of this store: use put to copy a value");
        }
        return Keys.toBytes(read.key());
    }
}
