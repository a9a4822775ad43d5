package org.ashlar.spring;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.ashlar.client.Entry;
import org.ashlar.client.Table;

/**
 * Lists the sessions of each user, with one key {@code HASH-OF-USER/SESSION-ID} for each. A key is written or extended before its session,
 * and outlives it. The index may thus list sessions that have ended, but it lacks none that is live.
 */
final class SessionIndex {
    private static final byte[] EMPTY = {};

    private final Table<byte[]> table;

    SessionIndex(Table<byte[]> table) {
        this.table = table.withLatest().withStrictReads();
    }

    /**
     * Lists the session for longer than its TTL from now. If the key was only touched, this returns its expiry by the node's clock, and
     * otherwise {@link Instant#MAX}.
     */
    Instant add(String id, SessionValues values) {
        if (values.user() == null) {
            return Instant.MAX;
        }
        String key = prefix(values.user()) + id;
        Duration ttl = ttlOf(values);
        Entry<byte[]> entry = ttl.isZero() ? table.get(key) : table.touch(key, ttl);
        if (entry.exists() && entry.expires().isEmpty() == ttl.isZero()) {
            return entry.expires().orElse(Instant.MAX);
        }
        table.save(entry, EMPTY, ttl);
        return Instant.MAX;
    }

    /** Does the same as {@link #add}, but always writes the key. */
    void rewrite(String id, SessionValues values) {
        table.put(prefix(values.user()) + id, EMPTY, ttlOf(values));
    }

    private static Duration ttlOf(SessionValues values) {
        return values.ttl().isZero() ? Duration.ZERO : values.ttl().plus(SessionTable.MARGIN);
    }

    List<String> sessionIds(String user) {
        return table.keys(prefix(user)).map(key -> key.substring(prefix(user).length())).toList();
    }

    void remove(String user, String id) {
        table.remove(prefix(user) + id);
    }

    private static String prefix(String user) {
        return user + "/";
    }
}
