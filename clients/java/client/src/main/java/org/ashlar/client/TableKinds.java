package org.ashlar.client;

import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** What the store has learnt about tables, which decides how their writes are sent and whether they can be retried. */
final class TableKinds {
    /** How long writes skip the read of the causal context after that read was denied. */
    private static final long UNREADABLE_TIME = 60 * Time.SECOND;

    /** The first API version in which a node never lets a marked retry replace a newer write, with the exception below. */
    private static final int CHECKS_RETRIES_SINCE = 12;
    /** Before this API version, a retried remove with a context could delete a newer write in a last_write_wins table. */
    private static final int CHECKS_REMOVES_SINCE = 13;

    private final Map<String, Boolean> lastWriteWins = new ConcurrentHashMap<>(); // It has each table that has been read.
    private final Set<String> serial = ConcurrentHashMap.newKeySet();
    private final Map<String, Long> unreadableUntil = new ConcurrentHashMap<>();

    boolean hasBeenRead(String table) {
        return lastWriteWins.containsKey(table);
    }

    /** This may be wrongly false until the table has been read. */
    boolean isSerial(String table) {
        return serial.contains(table);
    }

    /** This may be wrongly false until the table has been read. */
    boolean isLastWriteWins(String table) {
        return lastWriteWins.getOrDefault(table, false);
    }

    void recordRead(String table, Response read) {
        if (read.isSerial != isSerial(table)) {
            if (read.isSerial) {
                serial.add(table);
            } else {
                serial.remove(table);
            }
        }
        Boolean known = lastWriteWins.get(table);
        if (known == null || known != read.isLastWriteWins) { // The table may have been dropped and created again.
            lastWriteWins.put(table, read.isLastWriteWins);
        }
    }

    /** A table that is known only from a read is kept, because it may be too new to be in either ring. */
    void adoptRing(RingResponse before, RingResponse now) {
        Set<String> current = new HashSet<>();
        for (RingResponse.TableInfo table : now.tables) {
            if (table.isSerial()) {
                current.add(table.name());
            }
        }
        serial.addAll(current);
        for (RingResponse.TableInfo table : before.tables) {
            if (table.isSerial() && !current.contains(table.name())) {
                serial.remove(table.name());
            }
        }
    }

    boolean isUnreadable(String table) {
        Long until = unreadableUntil.get(table);
        return until != null && Time.now() < until;
    }

    void recordDeniedRead(String table) {
        unreadableUntil.put(table, Time.now() + UNREADABLE_TIME);
    }

    /** The client may later be granted both permissions at once, so its next write reads first again. */
    void recordDeniedWrite(String table) {
        unreadableUntil.remove(table);
    }

    /** Returns why a write that may have been applied must not be retried, or null if a retry is safe. */
    String retryHazard(Request write, Ring ring) {
        if (isSerial(write.table)) {
            return null; // A serial table never applies a write twice.
        }
        // A causal context protects later writes only in a table that is known to keep siblings.
        boolean reliesOnNodes = write.overwrites || !write.isCrdtOperation && lastWriteWins.getOrDefault(write.table, true);
        int since = write.method == Method.REMOVE && !write.overwrites ? CHECKS_REMOVES_SINCE : CHECKS_RETRIES_SINCE;
        return reliesOnNodes && ring.anyNode(node -> node.apiVersion < since)
                ? "it was not retried, because at a node of an older release a retry could overwrite a newer value" : null;
    }
}
