package org.ashlar.spring;

import static org.ashlar.spring.SessionTable.recordOf;

import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.WeakHashMap;
import org.ashlar.client.AshlarException;
import org.ashlar.client.Entry;
import org.ashlar.client.Store;
import org.ashlar.spring.AshlarSession.Saved;
import org.springframework.session.FindByIndexNameSessionRepository;
import org.springframework.session.MapSession;
import org.springframework.session.PrincipalNameIndexResolver;
import org.springframework.session.SessionIdGenerator;
import org.springframework.session.UuidSessionIdGenerator;
import org.springframework.util.Assert;

/**
 * Stores Spring Session's sessions in a table with the default resolver. Concurrent requests keep each other's changes to different
 * attributes, and a session that has ended never comes back. It publishes no session events.
 */
public final class AshlarSessionRepository implements FindByIndexNameSessionRepository<AshlarSession> {
    private final String prefix;
    private final AshlarSerializer serializer;
    private final SessionIndex index; // null if there is no index table
    private final SessionTable table;
    private final SessionUpdates updates;
    private final PrincipalNameIndexResolver<AshlarSession> principals = new PrincipalNameIndexResolver<>();
    // Maps each new ID that has not been saved yet to the session's stored ID, so that a logout in the same request ends the stored
    // session. A key is the string that the session holds, so the entry disappears with the session.
    private final Map<String, String> unsavedIds = Collections.synchronizedMap(new WeakHashMap<>());
    // Has each ID for which no save has begun, and whether it has been deleted. Such an ID needs no end marker, which an anonymous client
    // could otherwise leave with each request to a page that creates and invalidates a session.
    private final Map<String, Boolean> unwrittenIds = Collections.synchronizedMap(new WeakHashMap<>());
    private final ListedIds listedIds = new ListedIds();
    private final RepeatedWarning unreadable = new RepeatedWarning("A stored session cannot be read, and counts as missing");
    private final RepeatedWarning notExtended = new RepeatedWarning("The lifetime of a session was not extended, which the next request repeats");
    private final RepeatedWarning noIndex = new RepeatedWarning("Finding the sessions of a user scans the whole table");
    private volatile Duration defaultTimeout = MapSession.DEFAULT_MAX_INACTIVE_INTERVAL;
    private volatile SessionIdGenerator idGenerator = UuidSessionIdGenerator.getInstance();

    /**
     * Creates a repository. This sends no request.
     *
     * @param indexTable a table with the group separator {@code /}, or null to find a user's sessions by scanning all sessions
     * @param namespace repositories share sessions only if they have the same namespace
     */
    public AshlarSessionRepository(Store store, String table, String indexTable, String namespace, AshlarSerializer serializer) {
        Assert.hasText(table, "the name of the session table must not be empty");
        Assert.isTrue(indexTable == null || !indexTable.isBlank(), "the name of the session index table must not be empty");
        this.serializer = Objects.requireNonNull(serializer, "serializer");
        prefix = KeyNames.prefix("session", namespace);
        index = indexTable == null ? null : new SessionIndex(store.table(indexTable));
        this.table = new SessionTable(store.table(table, new SessionFormat(unreadable)), prefix, index, store::maxEntryBytes);
        updates = new SessionUpdates(this.table);
    }

    /** Sets the timeout of new sessions, which is 30 minutes by default. A negative one means that they never expire. */
    public void setDefaultMaxInactiveInterval(Duration timeout) {
        Assert.isTrue(!timeout.isZero(), "a session timeout of 0 would end every session at once: use -1 for sessions that never expire");
        defaultTimeout = timeout;
    }

    /** Sets the source of session IDs, which must be unique and have at most 250 characters. The default is random UUIDs. */
    public void setSessionIdGenerator(SessionIdGenerator generator) {
        idGenerator = Objects.requireNonNull(generator, "generator");
    }

    @Override
    public AshlarSession createSession() {
        return new AshlarSession(newIdFor(null), defaultTimeout, this::newIdFor, this::extend);
    }

    private String newIdFor(String storedId) {
        String id = idGenerator.generate();
        Assert.state(KeyNames.isStorable(id), "the SessionIdGenerator must return valid Unicode text of at most 250 characters");
        unwrittenIds.put(id, false);
        if (storedId != null) {
            unsavedIds.put(id, storedId);
        }
        return id;
    }

    @Override
    public void save(AshlarSession session) {
        Saved saved = session.saved();
        String id = session.getId();
        unwrittenIds.remove(id, false); // From here on, the ID remains only if it has been deleted.
        if (unwrittenIds.containsKey(id) || session.isExpiredOnPurpose()) {
            if (saved.id() != null) {
                updates.end(saved.id());
            }
            return;
        }
        SessionValues values = session.serialize(serializer, () -> userHash(principals.resolveIndexValueFor(session)));
        SessionChanges changes = new SessionChanges(saved.values(), values, session.assignedFields());
        if (saved.id() == null) {
            updates.create(id, values, session.renewal());
        } else if (!id.equals(saved.id())) {
            updates.move(saved.id(), id, changes, session.renewal());
            unsavedIds.remove(id);
        } else if (!values.equals(saved.values())) {
            updates.update(id, changes, session.renewal());
        } else {
            if (!changes.assigned().isEmpty()) {
                updates.update(id, changes, session.renewal());
            }
            if (session.needsExtension()) {
                extend(saved);
            }
        }
        session.markSaved(new Saved(id, values));
    }

    /** Ensures that a stored session has its whole timeout left. A failure does not fail the request, and only makes this return false. */
    private boolean extend(Saved saved) {
        try {
            if (!saved.values().timeout().isNegative()) {
                SessionTable.retrying(() -> table.touch(saved.id(), saved.values()));
            }
            return true;
        } catch (AshlarException e) {
            notExtended.log(e);
            return false;
        }
    }

    @Override
    public AshlarSession findById(String id) {
        Entry<SessionRecord> entry = id != null && KeyNames.isStorable(id) ? table.read(id) : null;
        if (entry == null || !recordOf(entry).isLive()) {
            return null;
        }
        AshlarSession session = sessionOf(id, entry);
        // An unreadable session stays stored, because during a rolling upgrade other instances can still read it.
        return isReadable(session, entry) || listedIds.isListed(id) ? session : null;
    }

    private AshlarSession sessionOf(String id, Entry<SessionRecord> entry) {
        return new AshlarSession(new Saved(id, entry.value().values()), entry.expires().orElse(null), serializer, this::newIdFor, this::extend);
    }

    private boolean isReadable(AshlarSession session, Entry<SessionRecord> entry) {
        Object failure = entry.value().isIncomplete() ? "it is stored in several parts, and one of them is missing" : session.readFailure();
        if (failure != null) {
            unreadable.log(failure);
        }
        return failure == null;
    }

    /** Stores the present as the session's access time, to within a second. A failure does not fail the request. */
    void recordAccess(String id) {
        try {
            Entry<SessionRecord> entry = table.read(id);
            SessionRecord record = recordOf(entry);
            Instant now = Instant.now();
            if (record.isLive() && !record.isIncomplete() && record.values().accessed().isBefore(now.minusSeconds(1))) {
                table.write(entry, record.values().accessedAt(now), Renewal.FROM_NOW, 0);
            }
        } catch (AshlarException e) {
            notExtended.log(e);
        }
    }

    @Override
    public void deleteById(String id) {
        if (id == null || !KeyNames.isStorable(id)) {
            return;
        }
        String storedId = unsavedIds.get(id);
        if (storedId != null) {
            updates.end(storedId);
        }
        if (unwrittenIds.replace(id, true) == null) {
            updates.end(id);
        }
    }

    /** Returns all live sessions of a user, so that they can be ended. Attributes that cannot be deserialized are left out. */
    @Override
    public Map<String, AshlarSession> findByIndexNameAndIndexValue(String indexName, String indexValue) {
        Map<String, AshlarSession> found = new HashMap<>();
        if (!PRINCIPAL_NAME_INDEX_NAME.equals(indexName) || indexValue == null) {
            return found;
        }
        String user = userHash(indexValue);
        for (String id : candidateIds(user)) {
            Entry<SessionRecord> entry = table.read(id);
            if (user.equals(recordOf(entry).values().user())) {
                String listed = listedIds.list(id);
                found.put(listed, sessionOf(listed, entry));
            } else if (index != null && recordOf(entry).hasEnded()) {
                index.remove(user, id); // A session that is merely missing stays listed, because it may be about to be written.
            }
        }
        return found;
    }

    private List<String> candidateIds(String user) {
        if (index != null) {
            return index.sessionIds(user);
        }
        noIndex.log("set ashlar.session.index-table to a table that was created with `--group-by /`");
        return table.scanFor(user).toList();
    }

    private String userHash(String principal) {
        return principal == null ? null : KeyNames.hash(prefix + principal);
    }
}
