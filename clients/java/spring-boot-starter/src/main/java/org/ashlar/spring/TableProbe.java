package org.ashlar.spring;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.ashlar.client.AshlarException;
import org.ashlar.client.Entry;
import org.ashlar.client.ErrorCode;
import org.ashlar.client.OutcomeUnknownException;
import org.ashlar.client.Table;
import org.ashlar.client.UnavailableException;
import org.springframework.beans.factory.ListableBeanFactory;

/** Checks that a table can serve its role: it reads a sample of keys, checks the resolver, and writes one key that is available. */
final class TableProbe {
    static final int KEYS = 32;
    private static final int MAX_WRITES = 3;
    private static final Duration TTL = Duration.ofMinutes(1);

    enum Role {
        SESSIONS("sessionTable"), SESSION_INDEX("sessionIndexTable"), CACHE("cacheTable"), LOCKS("lockTable");

        final String detail;

        Role(String detail) {
            this.detail = detail;
        }

        /** Returns whether {@code spring.cache.type} has replaced the cache, whose table then need not exist. */
        boolean isSwitchedOff(ListableBeanFactory beans) {
            return this == CACHE && beans.getBeanNamesForType(AshlarCacheAutoConfiguration.class).length == 0;
        }

        /** Returns the name of the table, or null if none is configured. */
        String tableIn(AshlarProperties properties) {
            return switch (this) {
                case SESSIONS -> properties.session().table();
                case SESSION_INDEX -> properties.session().indexTable();
                case CACHE -> properties.cache().table();
                case LOCKS -> properties.lock().table();
            };
        }
    }

    private final LevelFallback level;
    private final Role role;

    TableProbe(Table<byte[]> table, Role role) {
        boolean isForSessions = role == Role.SESSIONS || role == Role.SESSION_INDEX;
        level = new LevelFallback(isForSessions ? table.withLatest().withStrictReads() : table.withLatest());
        this.role = role;
    }

    /** Returns how many of the sampled keys are unavailable, or throws if the table cannot serve its role at all. */
    int run() {
        // The keys are new each time, because a table at its quota still accepts writes to existing ones.
        String prefix = KeyNames.prefix("health", UUID.randomUUID().toString());
        List<String> keys = new ArrayList<>(IntStream.range(0, KEYS).mapToObj(i -> prefix + i).toList());
        try {
            level.call(table -> table.getMany(keys)); // One batch uses up far less of the store's retry budget than single reads would.
        } catch (UnavailableException e) {
            if (!keys.removeAll(e.failedKeys().keySet()) || keys.isEmpty()) {
                throw e;
            }
        }
        AshlarException failure = null;
        for (String key : keys.subList(0, Math.min(MAX_WRITES, keys.size()))) { // A write may need more replicas than a read.
            try {
                return level.call(table -> {
                    checkAndWrite(table, key);
                    return KEYS - keys.size();
                });
            } catch (UnavailableException | OutcomeUnknownException e) {
                if (e.code() == ErrorCode.NO_SPACE) {
                    throw e;
                }
                failure = e;
            }
        }
        throw failure;
    }

    private void checkAndWrite(Table<byte[]> table, String key) {
        Entry<byte[]> missing = table.get(key); // This also reveals the table's current resolver.
        if (role == Role.SESSIONS) {
            SessionTable.requireDefaultResolver(table);
        } else if (role == Role.LOCKS && !table.isSerial()) {
            throw new IllegalStateException("locks need a serial table, and " + table.name()
                    + " is not one: create one with `ashlar table create NAME --resolver serial`");
        }
        if (role == Role.SESSIONS || role == Role.SESSION_INDEX) {
            table.touch(key, TTL); // Both depend on touches, which serial and CRDT tables reject.
        }
        table.remove(table.save(missing, new byte[1], TTL));
    }
}
