package org.ashlar.client;

import java.time.Instant;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;

/**
 * An immutable result of a read or a write: a key, its value if it has one, and a hidden causal context. The context lets
 * {@link Table#save}, {@link Table#saveIfUnchanged} and {@link Table#remove(Entry)} refer to exactly this version.
 *
 * @param <T> the type of the value
 */
public final class Entry<T> {
    final RawTable table;
    final byte[] context;
    final Expiry expiry;
    private final String key;
    private final T value; // null if the key is missing or its siblings are unresolved
    private final List<T> siblings;
    private final int versions;
    private final long writtenMicros;
    private final boolean isDegraded;

    Entry(RawTable table, String key, byte[] context, T value, List<T> siblings, int versions, long writtenMicros, Expiry expiry,
            boolean isDegraded) {
        this.table = table;
        this.key = key;
        this.context = context;
        this.value = value;
        this.siblings = siblings;
        this.versions = versions;
        this.writtenMicros = writtenMicros;
        this.expiry = expiry;
        this.isDegraded = isDegraded;
    }

    static <T> Entry<T> ofWrite(RawTable table, String key, T value, RawTable.Written result) {
        return new Entry<>(table, key, result.context(), value, List.of(value), 1, result.micros(), result.expiry(), false);
    }

    /** Returns the key. */
    public String key() {
        return key;
    }

    /** Returns whether the key has a value. */
    public boolean exists() {
        return !siblings.isEmpty();
    }

    /**
     * Returns the value.
     *
     * @throws NoSuchElementException if the key has no value
     * @throws SiblingsException if the key has siblings, and the table does not say how to merge them
     */
    public T value() {
        if (!exists()) {
            throw new NoSuchElementException("the key has no value: check exists(), or use orElse()");
        }
        return resolved().value;
    }

    /** Returns the value, or {@code other} if the key has none. */
    public T orElse(T other) {
        return exists() ? value() : other;
    }

    /** Returns the value, or an empty result if the key has none. */
    public Optional<T> toOptional() {
        return Optional.ofNullable(orElse(null));
    }

    /** Returns the distinct values that were read. There are several after concurrent writes, and none for a missing key. */
    public List<T> siblings() {
        return siblings;
    }

    /** Returns the number of versions that were read. Unlike {@link #siblings}, it counts equal values separately. */
    public int versions() {
        return versions;
    }

    /**
     * Returns whether fallback nodes made up the quorum of the read, which may then have missed an acknowledged write or removal. With
     * {@link Table#withOwnersOnly}, such a read fails instead.
     */
    public boolean isDegraded() {
        return isDegraded;
    }

    /** Returns when the value was written. The time is from a node's clock, except after a write to a table that is not serial. */
    public Optional<Instant> written() {
        return exists() ? Optional.of(Time.instant(writtenMicros)) : Optional.empty();
    }

    /** Returns when the value expires. It is empty without a TTL, and after a write that used the table's default TTL. */
    public Optional<Instant> expires() {
        return expiry.endMicros() > 0 ? Optional.of(Time.instant(expiry.endMicros())) : Optional.empty();
    }

    /** Returns an entry with the same key and expiry, whose causal context covers no version. */
    Entry<T> withoutVersions() {
        return new Entry<>(table, key, Response.EMPTY, null, List.of(), 0, 0, expiry, false);
    }

    /** Returns this entry, unless it has unresolved siblings. */
    Entry<T> resolved() {
        if (value == null && exists()) {
            throw new SiblingsException(this);
        }
        return this;
    }

    /** Describes the entry without its key or value, which may be confidential. */
    @Override
    public String toString() {
        return "Entry[table=" + table.name + ", values=" + siblings.size() + "]";
    }
}
