package org.ashlar.spring;

import static org.ashlar.spring.SessionTable.completeRecordOf;
import static org.ashlar.spring.SessionTable.recordOf;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.ashlar.client.AshlarException;
import org.ashlar.client.Entry;

/**
 * Creates, changes, moves and ends sessions while other requests do the same. The rules are those of docs/clients.md, "Sessions".
 *
 * <p>When a session moves to a new ID, as at a login, the old ID gets an end marker that names the new one. Only requests that were
 * already in progress follow the marker, and they never see the new ID or what was stored under it. A client that knows the old ID
 * therefore cannot reach the logged-in session.
 *
 * <p>Simultaneous moves give a session several new IDs, and a removal must reach them all. A request that removes a field writes first, and
 * then looks for further IDs in the marker. A move adds its ID to the marker first, and then drops the fields that the other new IDs lack.
 * At least one of the two therefore sees the other's write.
 */
final class SessionUpdates {
    private static final int MAX_FOLLOWED_IDS = 32;
    /** The bytes that a change of ID may add to a session that has reached its maximum size, so that its user can still log in. */
    private static final int LOGIN_BYTES = 64 << 10;

    private final SessionTable table;
    private final SaveQueue queue = new SaveQueue();

    SessionUpdates(SessionTable table) {
        this.table = table;
    }

    void create(String id, SessionValues values, Renewal renewal) {
        create(id, values, renewal, 0);
    }

    private void create(String id, SessionValues values, Renewal renewal, long allowedGrowth) {
        Entry<SessionRecord> entry = table.read(id);
        SessionRecord record = recordOf(entry);
        // The session itself may be there already, if an earlier attempt to save it has failed with an unknown outcome.
        if (record.isLive() && !record.values().agreesWith(values, SessionValues.CREATED)) {
            throw new IllegalStateException("the new session's ID is already in use: the SessionIdGenerator must return unique IDs");
        }
        if (!record.hasEnded()) {
            table.write(entry, values, renewal, allowedGrowth);
        }
    }

    /** Applies the changes to the stored session. If it has moved, only the removals reach the new ID, and if it has ended, nothing is written. */
    void update(String id, SessionChanges changes, Renewal renewal) {
        update(id, changes, renewal, 0);
    }

    private void update(String id, SessionChanges changes, Renewal renewal, long allowedGrowth) {
        SessionTable.retrying(() -> {
            Entry<SessionRecord> entry = table.read(id);
            if (table.isLarge(entry)) {
                // Concurrent saves would each leave a large sibling, and the nodes rewrite all siblings for every write.
                queue.runInTurn(id, () -> apply(table.read(id), changes, renewal, allowedGrowth));
            } else {
                apply(entry, changes, renewal, allowedGrowth);
            }
            return entry;
        });
    }

    private void apply(Entry<SessionRecord> entry, SessionChanges changes, Renewal renewal, long allowedGrowth) {
        SessionRecord record = completeRecordOf(entry);
        if (!record.isLive()) {
            forwardRemovals(entry, changes);
            return;
        }
        SessionValues values = changes.applyTo(record.values());
        if (changes.before().equals(changes.after()) && values.equals(record.values())) {
            return; // The request has only assigned values that are still stored.
        }
        table.write(entry, values, renewal, allowedGrowth);
        if (values.agreesWith(record.values(), SessionValues.TIMEOUT) && !changes.hasRemovals()) {
            return;
        }
        // This read merges any concurrent write whose TTL differs from the new one, and reveals a move that has missed the removals.
        Entry<SessionRecord> current;
        try {
            current = table.read(table.idOf(entry));
        } catch (AshlarException e) {
            return; // The write stands, and the next request does the merge.
        }
        forwardRemovals(current, changes);
    }

    /** Applies the removals to all sessions that an ID has moved to, and follows its marker again until that reveals no further one. */
    private void forwardRemovals(Entry<SessionRecord> marker, SessionChanges changes) {
        Set<String> done = new HashSet<>();
        for (Entry<SessionRecord> latest = marker; changes.hasRemovals() && done.size() < MAX_FOLLOWED_IDS; latest = table.read(table.idOf(marker))) {
            List<Entry<SessionRecord>> found = successors(recordOf(latest), null);
            found.removeIf(successor -> !done.add(successor.key()));
            if (found.isEmpty()) {
                return;
            }
            for (Entry<SessionRecord> successor : found) {
                SessionValues current = recordOf(successor).values();
                SessionValues values = changes.applyRemovalsTo(current);
                if (!values.equals(current)) {
                    table.write(successor, values, Renewal.NONE, 0);
                }
            }
        }
    }

    /**
     * Stores the session under a new ID, with the changes of this and of concurrent requests, and then ends the old ID. If the session has
     * been logged out or has expired, the new one gets only the attributes that this request has added.
     */
    void move(String oldId, String newId, SessionChanges changes, Renewal renewal) {
        SessionRecord old = completeRecordOf(table.read(oldId));
        // If another request has already moved the session, as when a login is sent twice, this one continues with what it knows.
        SessionValues inherited = old.isLive() ? old.values()
                : successors(old, null).stream().findFirst().map(entry -> changes.knownPartOf(recordOf(entry).values())).orElse(SessionValues.NONE);
        SessionValues stored = changes.applyTo(inherited);
        create(newId, stored, renewal, inherited.bytes() + LOGIN_BYTES);

        List<SessionRecord> seen = new ArrayList<>(table.markEnded(oldId, SessionRecord.movedTo(newId)));
        SessionRecord marker = SessionRecord.merge(seen);
        if (marker.state() == SessionRecord.State.LOGGED_OUT) {
            inherited = SessionValues.NONE;
        } else if (old.isLive()) {
            seen.add(old);
            inherited = SessionRecord.merge(seen.stream().filter(SessionRecord::isLive).toList()).values();
        }
        SessionChanges missed = new SessionChanges(stored, changes.applyTo(inherited), Set.of()); // what others did under the old ID
        for (Entry<SessionRecord> other : successors(marker, newId)) {
            inherited = inherited.alsoIn(recordOf(other).values());
        }
        SessionValues corrected = changes.applyTo(inherited); // It differs if another request wrote or logged out during the move.
        if (!corrected.equals(stored)) {
            update(newId, new SessionChanges(stored, corrected, Set.of()), Renewal.FROM_NOW, Long.MAX_VALUE);
        }
        for (SessionChanges removals : List.of(changes, missed)) {
            if (removals.hasRemovals()) {
                forwardRemovals(table.read(oldId), removals);
            }
        }
    }

    /** Ends a session, even if another request has just moved it to a new ID. */
    void end(String id) {
        List<String> ids = new ArrayList<>(List.of(id));
        for (int i = 0; i < ids.size() && i < MAX_FOLLOWED_IDS; i++) {
            addSuccessors(SessionRecord.merge(table.markEnded(ids.get(i), SessionRecord.LOGGED_OUT)), ids);
        }
    }

    /** Returns the entries at which the moves of a session end, whether or not they are still live. {@code ignoredId} may be null. */
    private List<Entry<SessionRecord>> successors(SessionRecord marker, String ignoredId) {
        List<Entry<SessionRecord>> found = new ArrayList<>();
        List<String> ids = new ArrayList<>(marker.state() == SessionRecord.State.MOVED ? marker.successors() : List.of());
        ids.remove(ignoredId);
        for (int i = 0; i < ids.size() && i < MAX_FOLLOWED_IDS; i++) {
            Entry<SessionRecord> entry = table.read(ids.get(i));
            if (recordOf(entry).state() == SessionRecord.State.MOVED) {
                addSuccessors(entry.value(), ids);
            } else {
                found.add(entry);
            }
        }
        return found;
    }

    private static void addSuccessors(SessionRecord marker, List<String> ids) {
        marker.successors().stream().filter(id -> !ids.contains(id)).forEach(ids::add);
    }
}
