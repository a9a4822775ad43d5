package org.ashlar.spring;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.ashlar.client.AshlarException;
import org.ashlar.client.Entry;
import org.ashlar.client.ErrorCode;
import org.ashlar.client.OutcomeUnknownException;
import org.ashlar.client.Range;
import org.ashlar.client.Reasons;
import org.ashlar.client.RejectedException;
import org.ashlar.client.Table;
import org.ashlar.client.UnavailableException;
import org.springframework.cache.support.NullValue;

/** Stores the values of one cache. In its results, null is a miss, and {@link NullValue#INSTANCE} is a cached null. */
final class CacheTable {
    private static final byte[] NULL = {0};
    private static final int MAX_ATTEMPTS = 10;
    /** The reasons for which a table has no room for a value or takes no writes, besides the code {@code NO_SPACE}. */
    private static final Set<String> REFUSALS = Set.of(Reasons.ENTRY_TOO_LARGE, Reasons.REQUEST_TOO_LARGE, Reasons.TOO_MANY_SIBLINGS,
            Reasons.SIBLINGS_TOO_LARGE, Reasons.BLIND_PUT, Reasons.READ_ONLY, Reasons.MIRROR_TARGET);
    /** A node accepts no longer TTL. A cache that asks for one means that its values never expire. */
    private static final Duration LONGEST_TTL = Duration.ofSeconds(3_200_000_000L);

    private final LevelFallback level;
    private final CacheOutage outage;
    private final String prefix;
    private final Duration ttl; // null for the table's default
    private final AshlarSerializer serializer;
    private final RepeatedWarning unreadable;
    private final RepeatedWarning notStored;

    CacheTable(Table<byte[]> table, CacheOutage outage, String prefix, Duration ttl, AshlarSerializer serializer) {
        level = new LevelFallback(table);
        this.outage = outage;
        this.prefix = prefix;
        this.ttl = ttl != null && ttl.compareTo(LONGEST_TTL) > 0 ? Duration.ZERO : ttl;
        this.serializer = serializer;
        unreadable = new RepeatedWarning("A cached value under " + prefix + " cannot be read, and counts as a miss");
        notStored = new RepeatedWarning("A value was not cached under " + prefix);
    }

    Table<byte[]> table() {
        return level.table();
    }

    private <R> R call(Function<Table<byte[]>, R> call) {
        return outage.failingFast(() -> level.call(call));
    }

    /** An eviction is tried even during an outage, which may just have ended, because a lost one leaves an old value. */
    private <R> R evict(Function<Table<byte[]>, R> call) {
        return outage.isOn() ? level.call(table -> call.apply(table.withTimeout(CacheOutage.SHORT_TIMEOUT))) : call(call);
    }

    private Entry<byte[]> read(String key) {
        return call(table -> table.get(prefix + key));
    }

    Object get(String key) {
        Entry<byte[]> entry = read(key);
        if (entry.versions() > 1) {
            replaceSiblings(entry);
        }
        return decode(entry);
    }

    /** Keeps only the latest sibling, so that later reads do not transfer them all. If an older one would outlive it, the key is removed. */
    private void replaceSiblings(Entry<byte[]> entry) {
        try {
            // With a merge function, an entry has the expiry of its longest-lived sibling.
            Entry<byte[]> merged = table().withMerge(siblings -> siblings.get(0)).get(entry.key());
            if (merged.expires().orElse(Instant.MAX).isAfter(entry.expires().orElse(Instant.MAX))) {
                table().remove(entry);
            } else {
                table().saveIfUnchanged(entry, entry.value());
            }
        } catch (AshlarException e) {
            // The value that was read is valid anyway, and the next read repeats this check.
        }
    }

    /** Returns whether the value was stored. If it cannot be serialized or is refused, the previous one is removed, because it is out of date. */
    boolean put(String key, Object value) {
        byte[] data;
        try {
            data = encode(value);
        } catch (RuntimeException e) {
            remove(key);
            throw e;
        }
        try {
            return call(table -> {
                if (ttl == null) {
                    table.put(prefix + key, data);
                } else {
                    table.put(prefix + key, data, ttl);
                }
                return true;
            });
        } catch (RejectedException | UnavailableException e) {
            if (e.code() != ErrorCode.NO_SPACE && !REFUSALS.contains(e.reason())) {
                throw e;
            }
            notStored.log(e.getMessage());
            remove(key);
            return false;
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
            return evict(table -> table.remove(prefix + key));
        } catch (RejectedException e) {
            if (table().exists(prefix + key)) {
                throw e;
            }
            return false; // A read-only table refuses even the remove of a missing key.
        }
    }

    boolean removeAll() {
        return evict(table -> table.removeAll(Range.prefix(prefix))) > 0;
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
