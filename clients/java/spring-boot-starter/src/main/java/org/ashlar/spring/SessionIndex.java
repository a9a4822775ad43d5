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
        this.table = table.withLatest();
    }

    /** Ensures that the session is listed for longer than its TTL from now. */
    void add(String id, SessionValues values) {
        if (values.user() == null) {
            return;
        }
        String key = prefix(values.user()) + id;
        if (values.ttl().isZero()) {
            Entry<byte[]> entry = table.get(key);
            if (!entry.exists() || entry.expires().isPresent()) {
                table.save(entry, EMPTY, Duration.ZERO);
            }
            return;
        }
        Duration ttl = values.ttl().plus(SessionTable.MARGIN);
        Instant needed = Instant.now().plus(ttl).minus(SessionTable.MARGIN.dividedBy(2));
        Entry<byte[]> entry = table.touch(key, ttl);
        if (entry.expires().filter(needed::isBefore).isEmpty()) {
            table.save(entry, EMPTY, ttl);
        }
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
