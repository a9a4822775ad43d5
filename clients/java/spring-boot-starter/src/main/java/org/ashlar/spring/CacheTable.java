package org.ashlar.spring;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Optional;
import org.ashlar.client.AshlarException;
import org.ashlar.client.Entry;
import org.ashlar.client.ErrorCode;
import org.ashlar.client.OutcomeUnknownException;
import org.ashlar.client.Range;
import org.ashlar.client.RejectedException;
import org.ashlar.client.Table;
import org.ashlar.client.UnavailableException;
import org.springframework.cache.support.NullValue;

/** Stores the values of one cache. In its results, null is a miss, and {@link NullValue#INSTANCE} is a cached null. */
final class CacheTable {
    private static final byte[] NULL = {0};
    private static final int MAX_ATTEMPTS = 10;

    private final LevelFallback level;
    private final String prefix;
    private final Duration ttl; // null for the table's default
    private final AshlarSerializer serializer;
    private final RepeatedWarning unreadable;
    private final RepeatedWarning notStored;

    CacheTable(Table<byte[]> table, String prefix, Duration ttl, AshlarSerializer serializer) {
        level = new LevelFallback(table);
        this.prefix = prefix;
        this.ttl = ttl;
        this.serializer = serializer;
        unreadable = new RepeatedWarning("A cached value under " + prefix + " cannot be read, and counts as a miss");
        notStored = new RepeatedWarning("A value was not cached under " + prefix);
    }

    Table<byte[]> table() {
        return level.table();
    }

    private Entry<byte[]> read(String key) {
        return level.call(table -> table.get(prefix + key));
    }

    Object get(String key) {
        Entry<byte[]> entry = read(key);
        if (entry.siblings().size() > 1) {
            evictIfOlderValueCouldReappear(entry);
        }
        return decode(entry);
    }

    /** The latest sibling wins, so an older one would reappear if it had a later expiry. */
    private void evictIfOlderValueCouldReappear(Entry<byte[]> entry) {
        try {
            // With a merge function, an entry has the expiry of its longest-lived sibling.
            Entry<byte[]> merged = table().withMerge(siblings -> siblings.get(0)).get(entry.key());
            if (merged.expires().orElse(Instant.MAX).isAfter(entry.expires().orElse(Instant.MAX))) {
                table().remove(entry);
            }
        } catch (AshlarException e) {
            // The value that was read is valid anyway, and the next read repeats this check.
        }
    }

    /** Stores a value. If it cannot be serialized or there is no room for it, the previous value is removed, because it is out of date. */
    void put(String key, Object value) {
        byte[] data;
        try {
            data = encode(value);
        } catch (RuntimeException e) {
            remove(key);
            throw e;
        }
        try {
            level.call(table -> {
                if (ttl == null) {
                    table.put(prefix + key, data);
                } else {
                    table.put(prefix + key, data, ttl);
                }
                return null;
            });
        } catch (RejectedException e) {
            if (e.code() != ErrorCode.INVALID_REQUEST) {
                throw e;
            }
            notStored.log(e.getMessage());
            remove(key);
        } catch (UnavailableException e) {
            if (e.code() == ErrorCode.NO_SPACE) {
                remove(key);
            }
            throw e;
        }
    }

    /** Returns the existing value, or null if this call has stored its own. */
    Object putIfAbsent(String key, Object value) {
        byte[] data = encode(value);
        for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
            Entry<byte[]> entry = read(key);
            Object existing = decode(entry);
            if (existing != null || saveIfUnchanged(entry, data)) {
                return existing;
            }
        }
        throw new IllegalStateException("a key under " + prefix + " was written and removed " + MAX_ATTEMPTS + " times during putIfAbsent: try again");
    }

    private boolean saveIfUnchanged(Entry<byte[]> entry, byte[] data) {
        try {
            Optional<?> saved = ttl == null ? table().saveIfUnchanged(entry, data) : table().saveIfUnchanged(entry, data, ttl);
            return saved.isPresent();
        } catch (OutcomeUnknownException e) {
            return e.canSettle() ? e.settle() : table().get(entry.key()).siblings().stream().anyMatch(sibling -> Arrays.equals(sibling, data));
        }
    }

    boolean remove(String key) {
        try {
            return level.call(table -> table.remove(prefix + key));
        } catch (RejectedException e) {
            if (table().exists(prefix + key)) {
                throw e;
            }
            return false; // A read-only table refuses even the remove of a missing key.
        }
    }

    boolean removeAll() {
        return level.call(table -> table.removeAll(Range.prefix(prefix))) > 0;
    }

    private byte[] encode(Object value) {
        try {
            return value == null || value instanceof NullValue ? NULL : Compression.pack(serializer.serialize(value));
        } catch (IOException e) {
            throw new IllegalArgumentException("cannot serialize a " + value.getClass().getName() + " for the cache: " + e, e);
        }
    }

    private Object decode(Entry<byte[]> entry) {
        if (!entry.exists()) {
            return null;
        }
        try {
            return Arrays.equals(entry.value(), NULL) ? NullValue.INSTANCE : serializer.deserialize(Compression.unpack(entry.value()));
        } catch (IOException | ClassNotFoundException | RuntimeException | LinkageError e) {
            unreadable.log(e);
            return null;
        }
    }
}
