package org.ashlar.spring;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.ashlar.client.AshlarException;
import org.ashlar.client.Entry;
import org.ashlar.client.ErrorCode;
import org.ashlar.client.OutcomeUnknownException;
import org.ashlar.client.Reasons;
import org.ashlar.client.RejectedException;
import org.ashlar.client.Table;
import org.ashlar.client.UnavailableException;

/** Reads and writes the record of one session ID at a time, and keeps the index in step. {@link SessionUpdates} combines these steps. */
final class SessionTable {
    /** The time by which an end marker or an index entry outlives its session, so that it also outlasts a write that is in progress. */
    static final Duration MARGIN = Duration.ofMinutes(2);
    /** The TTL of an end marker for a session that could not be read, and whose timeout is therefore unknown. */
    private static final Duration BLIND_MARKER_TTL = Duration.ofDays(1);
    private static final int MAX_ATTEMPTS = 20;
    private static final Set<String> OVERTAKEN = Set.of(Reasons.TOO_MANY_SIBLINGS, Reasons.SIBLINGS_TOO_LARGE, Reasons.OUTCOME_UNKNOWN);
    /** A session may grow to this many times the nodes' limit for one value. Only concurrent writes and logins take it further. */
    private static final int GROWTH_FACTOR = 4;
    /** Beyond this size, a few concurrent saves would reach the nodes' limit for all siblings of a key. */
    private static final int MAX_GROWN_BYTES = 1 << 20;
    private static final long MAX_PAUSE_FOR_PARTS_MILLIS = 512;
    private static final String REMEDY = ": store less in the session, or raise limits.entry_bytes on the nodes";

    private final Table<SessionRecord> table;
    private final String prefix;
    private final SessionIndex index; // null if there is no index table
    private final IntSupplier entryLimit;

    SessionTable(Table<SessionRecord> table, String prefix, SessionIndex index, IntSupplier entryLimit) {
        // A degraded read could miss an end marker, and so bring a session back after its logout.
        this.table = table.withMerge(SessionRecord::merge).withStrictReads();
        this.prefix = prefix;
        this.index = index;
        this.entryLimit = entryLimit;
    }

    /** Only siblings let an end marker win over a concurrent write, and a serial table rejects touches. */
    static void requireDefaultResolver(Table<?> table) {
        if (table.isSerial() || table.isLastWriteWins()) {
            throw new IllegalStateException("sessions need a table with the default resolver, and " + table.name()
                    + " has another one: create one with `ashlar table create NAME`");
        }
    }

    /** A single sibling is not passed to the merge, and may be a part that a failed save has left. */
    static SessionRecord recordOf(Entry<SessionRecord> entry) {
        return entry.toOptional().filter(record -> !SessionParts.isPart(record)).orElse(SessionRecord.ABSENT);
    }

    boolean isLarge(Entry<SessionRecord> entry) {
        return recordOf(entry).values().bytes() > entryLimit.getAsInt();
    }

    /** Runs a read and a write that depends on it, and repeats both if the write fails because many others have overtaken it. */
    static <T> T retrying(Supplier<T> readAndWrite) {
        for (int attempt = 1;; attempt++) {
            try {
                return readAndWrite.get();
            } catch (RejectedException | OutcomeUnknownException e) {
                if (attempt == MAX_ATTEMPTS || !OVERTAKEN.contains(e.reason())) {
                    throw e;
                }
            }
        }
    }

    String idOf(Entry<SessionRecord> entry) {
        return entry.key().substring(prefix.length());
    }

    /** Reads a session. If an earlier starter has divided it and some parts are missing, this waits for them for about a second. */
    Entry<SessionRecord> read(String id) {
        Entry<SessionRecord> entry = get(id);
        for (long pause = 1; recordOf(entry).isIncomplete() && pause <= MAX_PAUSE_FOR_PARTS_MILLIS; pause *= 2) {
            LockSupport.parkNanos(Duration.ofMillis(pause).toNanos());
            entry = get(id);
        }
        return reconcile(entry);
    }

    /** Returns the record of an entry that a write builds on. Without one of its parts, the write would lose that part's attributes. */
    static SessionRecord completeRecordOf(Entry<SessionRecord> entry) {
        if (recordOf(entry).isIncomplete()) {
            throw new IllegalStateException("the session was not saved, because it is stored in several parts and one of them is missing");
        }
        return recordOf(entry);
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
        if (entry.siblings().size() < 2 || entry.value().isIncomplete()) {
            return entry;
        }
        try {
            if (entry.value().hasEnded()) {
                return replaceWithMarker(entry, entry.value());
            }
            if (timeoutsOf(entry).size() < 2) {
                return entry;
            }
            write(entry, entry.value().values(), Renewal.FROM_NOW, 0);
            Entry<SessionRecord> merged = get(idOf(entry));
            return recordOf(merged).isIncomplete() ? entry : merged;
        } catch (AshlarException e) {
            return entry; // The read is valid anyway, and the next one repeats the write.
        }
    }

    private static Set<Duration> timeoutsOf(Entry<SessionRecord> entry) {
        return SessionParts.committed(entry.siblings()).stream().filter(SessionRecord::isLive)
                .map(sibling -> sibling.values().timeout()).collect(Collectors.toSet());
    }

    /** Replaces the siblings of a session that has ended. After a move their tombstones stay, because that move may not have seen them yet. */
    private Entry<SessionRecord> replaceWithMarker(Entry<SessionRecord> read, SessionRecord marker) {
        Optional<SessionRecord> tombstones = SessionParts.tombstonesOf(read.siblings()).filter(any -> marker.state() == SessionRecord.State.MOVED);
        if (tombstones.isPresent() && Set.of(marker, tombstones.get()).equals(Set.copyOf(read.siblings()))) {
            return read;
        }
        try {
            tombstones.ifPresent(part -> table.addSibling(read, part));
        } catch (RejectedException e) {
            // The key has no room for them, and the marker matters more.
        }
        return table.save(read, marker);
    }

    /**
     * Replaces the versions that were read, with one write. A session that exceeds the nodes' limit is stored without its tombstones if
     * that is enough, and otherwise as a merged value.
     *
     * @param allowedGrowth the bytes by which the session may grow even if it has reached its maximum size
     */
    void write(Entry<SessionRecord> read, SessionValues values, Renewal renewal, long allowedGrowth) {
        SessionRecord stored = completeRecordOf(read);
        int limit = entryLimit.getAsInt();
        int room = limit - read.key().getBytes(StandardCharsets.UTF_8).length;
        SessionRecord record = stored.withValues(values, SessionRecord.TOMBSTONE_BYTES);
        Table<SessionRecord> target = table;
        String objection = null;
        if (SessionFormat.storedBytes(record) > room) {
            SessionRecord lean = stored.withValues(values, 0);
            int leanBytes = SessionFormat.storedBytes(lean);
            if (leanBytes <= room) {
                record = lean;
            } else if (values.bytes() - stored.values().bytes() > allowedGrowth && leanBytes > maxBytes(limit)) {
                objection = "it would take " + leanBytes + " bytes, over its maximum of " + maxBytes(limit) + " ("
                        + (GROWTH_FACTOR * limit <= MAX_GROWN_BYTES ? GROWTH_FACTOR + " times" : "the larger of 1 MiB and") + " limits.entry_bytes)";
            } else if (hasOversizedChange(stored.values(), values, room)) {
                objection = "one of its attributes does not fit into " + limit + " bytes (limits.entry_bytes)";
            } else {
                target = table.withMergedLimit();
            }
        }
        addToIndex(idOf(read), values);
        Duration ttl = ttlFor(read, values, renewal);
        try { // Even after an objection the node decides, because its own limit may be higher than the lowest one.
            if (ttl == null) {
                target.save(read, record);
            } else {
                target.save(read, record, ttl);
            }
        } catch (RejectedException e) {
            boolean isExplained = objection != null && e.reason().equals(Reasons.ENTRY_TOO_LARGE);
            throw isExplained ? new RejectedException("the session was not saved, because " + objection + REMEDY, e.reason()) : e;
        }
    }

    private static int maxBytes(int entryLimit) {
        return Math.max(entryLimit, Math.min(GROWTH_FACTOR * entryLimit, MAX_GROWN_BYTES));
    }

    private static boolean hasOversizedChange(SessionValues stored, SessionValues values, int room) {
        return values.fields().keySet().stream().filter(name -> !values.agreesWith(stored, name)).anyMatch(name -> SessionFormat.storedBytes(
                SessionRecord.ABSENT.withValues(new SessionValues(Map.of(name, values.fields().get(name))), 0)) > room);
    }

    /** Returns the TTL for a write, or null if the session keeps its expiry. */
    private static Duration ttlFor(Entry<SessionRecord> read, SessionValues values, Renewal renewal) {
        if (renewal == Renewal.NONE && recordOf(read).isLive()) {
            return null;
        }
        if (renewal == Renewal.FROM_LAST_ACCESS && !values.ttl().isZero()) {
            return Duration.ofMillis(Math.max(1, Duration.between(Instant.now(), values.accessed().plus(values.timeout())).toMillis()));
        }
        return values.ttl();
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
        if (!isAsLoaded && recordOf(entry).isLive() && !recordOf(entry).isIncomplete()) {
            write(entry, current, Renewal.FROM_NOW, 0);
        }
        return entry;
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
                replaceWithMarker(entry, SessionRecord.merge(List.of(record, marker)));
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
        } catch (RejectedException e) {
            // The session seems to be missing anyway, so a read-only table or a missing permission does not fail the logout.
            if (OVERTAKEN.contains(e.reason()) || e.code() != ErrorCode.INVALID_REQUEST && e.code() != ErrorCode.NOT_AUTHORIZED) {
                throw e;
            }
        }
    }

    /** Returns the result of {@link SessionIndex#add}. */
    private Instant addToIndex(String id, SessionValues values) {
        return index == null ? Instant.MAX : retrying(() -> index.add(id, values));
    }
}
