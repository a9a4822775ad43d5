package org.ashlar.spring;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.ashlar.client.AshlarException;
import org.ashlar.client.Entry;
import org.ashlar.client.ErrorCode;
import org.ashlar.client.RejectedException;
import org.ashlar.client.Table;
import org.ashlar.client.UnavailableException;

/** Reads and writes the record of one session ID at a time, and keeps the index in step. {@link SessionUpdates} combines these steps. */
final class SessionTable {
    /** The time by which an end marker or an index entry outlives its session, so that it also outlasts a write that is in progress. */
    static final Duration MARGIN = Duration.ofMinutes(2);
    /** The TTL of an end marker for a session that could not be read, and whose timeout is therefore unknown. */
    private static final Duration BLIND_MARKER_TTL = Duration.ofDays(1);
    private static final int MAX_ATTEMPTS = 10;

    private final Table<SessionRecord> table;
    private final String prefix;
    private final SessionIndex index; // null if there is no index table

    SessionTable(Table<SessionRecord> table, String prefix, SessionIndex index) {
        this.table = table.withMerge(SessionRecord::merge);
        this.prefix = prefix;
        this.index = index;
    }

    /** Only siblings let an end marker win over a concurrent write, and a serial table rejects touches. */
    static void requireDefaultResolver(Table<?> table) {
        if (table.isSerial() || table.isLastWriteWins()) {
            throw new IllegalStateException("sessions need a table with the default resolver, and " + table.name()
                    + " has another one: create one with `ashlar table create NAME`");
        }
    }

    static SessionRecord recordOf(Entry<SessionRecord> entry) {
        return entry.orElse(SessionRecord.ABSENT);
    }

    /** Runs a read and a write that depends on it, and repeats both if a burst of concurrent writes has reached the limit of siblings. */
    static <T> T retrying(Supplier<T> readAndWrite) {
        for (int attempt = 1;; attempt++) {
            try {
                return readAndWrite.get();
            } catch (RejectedException e) {
                if (attempt == MAX_ATTEMPTS || !Rejections.hasTooManySiblings(e)) {
                    throw e;
                }
            }
        }
    }

    String idOf(Entry<SessionRecord> entry) {
        return entry.key().substring(prefix.length());
    }

    Entry<SessionRecord> read(String id) {
        return reconcile(get(id));
    }

    private Entry<SessionRecord> get(String id) {
        return checkResolver(table.get(prefix + id));
    }

    /** Every read reveals the resolver, so this costs no request, and notices a table that was created again with another one. */
    private Entry<SessionRecord> checkResolver(Entry<SessionRecord> read) {
        requireDefaultResolver(table);
        return read;
    }

    /** Returns the IDs of all sessions in the table that may belong to this user. */
    Stream<String> scanFor(String user) {
        return table.scan(prefix).filter(entry -> user.equals(recordOf(entry).values().user())).map(this::idOf);
    }

    /**
     * Replaces siblings that would give a different result once some of them have expired. A live sibling must not outlast an end marker,
     * and one with an old timeout must not outlast the change of that timeout.
     */
    private Entry<SessionRecord> reconcile(Entry<SessionRecord> entry) {
        if (entry.siblings().size() < 2) {
            return entry;
        }
        try {
            if (entry.value().hasEnded()) {
                return table.save(entry, entry.value());
            }
            long timeouts = entry.siblings().stream().filter(SessionRecord::isLive).map(sibling -> sibling.values().timeout()).distinct().count();
            return timeouts > 1 ? write(entry, entry.value().values(), Renewal.FROM_NOW) : entry;
        } catch (AshlarException e) {
            return entry; // The read is valid anyway, and the next one repeats the write.
        }
    }

    /** Replaces the versions that were read. A session that is too large is tried again without its tombstones. */
    Entry<SessionRecord> write(Entry<SessionRecord> read, SessionValues values, Renewal renewal) {
        addToIndex(idOf(read), values);
        SessionRecord record = recordOf(read).withValues(values, SessionRecord.TOMBSTONE_BYTES);
        try {
            return save(read, record, renewal);
        } catch (RejectedException e) {
            if (!Rejections.isTooLarge(e) || record.fields().size() == values.fields().size()) {
                throw e;
            }
            return save(read, recordOf(read).withValues(values, 0), renewal);
        }
    }

    private Entry<SessionRecord> save(Entry<SessionRecord> read, SessionRecord record, Renewal renewal) {
        SessionValues values = record.values();
        if (renewal == Renewal.NONE && read.exists()) {
            return table.save(read, record);
        }
        if (renewal == Renewal.FROM_LAST_ACCESS && !values.ttl().isZero()) {
            long remaining = Duration.between(Instant.now(), values.accessed().plus(values.timeout())).toMillis();
            return table.save(read, record, Duration.ofMillis(Math.max(1, remaining)));
        }
        return table.save(read, record, values.ttl());
    }

    /**
     * Restarts the timeout of a session without rewriting it. The node decides by its own clock whether that needs a write.
     * {@code loaded} is the session as the request has seen it.
     */
    Entry<SessionRecord> touch(String id, SessionValues loaded) {
        Instant listedUntil = addToIndex(id, loaded);
        Entry<SessionRecord> touched = checkResolver(table.touch(prefix + id, loaded.timeout()));
        if (recordOf(touched).isLive() && touched.expires().filter(listedUntil::isBefore).isPresent()) {
            index.rewrite(id, loaded); // A touch that reaches too few replicas does not fail, but only reports the old expiry.
        }
        Entry<SessionRecord> entry = reconcile(touched);
        SessionValues current = recordOf(entry).values();
        boolean isAsLoaded = current.agreesWith(loaded, SessionValues.TIMEOUT) && Objects.equals(current.user(), loaded.user());
        // If another request has changed the timeout or the user, the touch has set the wrong TTL or extended the wrong index entry.
        return isAsLoaded || !recordOf(entry).isLive() ? entry : write(entry, current, Renewal.FROM_NOW);
    }

    /**
     * Replaces a session with an end marker, or merges the marker into an earlier one. Returns all records that the ID had just before and
     * just after. Of two requests that end a session at the same time, at least one therefore sees the other's marker.
     */
    List<SessionRecord> markEnded(String id, SessionRecord marker) {
        List<SessionRecord> seen = new ArrayList<>();
        boolean isWritten = retrying(() -> {
            Entry<SessionRecord> entry = get(id);
            SessionRecord record = recordOf(entry);
            seen.addAll(entry.siblings());
            if (record.isLive()) {
                Duration ttl = record.values().ttl();
                table.save(entry, marker, ttl.isZero() ? ttl : ttl.plus(MARGIN));
            } else if (record.hasEnded()) {
                table.save(entry, SessionRecord.merge(List.of(record, marker)));
            } else if (!entry.exists()) {
                markMissingAsEnded(entry, marker);
            }
            return record.isLive() || record.hasEnded() || !entry.exists();
        });
        if (isWritten) {
            Entry<SessionRecord> entry = get(id);
            seen.addAll(entry.siblings());
            reconcile(entry);
        }
        return seen;
    }

    /** A node whose clock is fast reports a live session as expired. The read's context covers it anyway, so the marker replaces it. */
    private void markMissingAsEnded(Entry<SessionRecord> read, SessionRecord marker) {
        try {
            table.save(read, marker, BLIND_MARKER_TTL);
        } catch (UnavailableException e) {
            if (e.code() != ErrorCode.NO_SPACE) {
                throw e;
            }
            table.remove(read.key()); // A table at its quota accepts no new key, but that must not prevent a logout.
        }
    }

    /** Returns the result of {@link SessionIndex#add}. */
    private Instant addToIndex(String id, SessionValues values) {
        return index == null ? Instant.MAX : retrying(() -> index.add(id, values));
    }
}
