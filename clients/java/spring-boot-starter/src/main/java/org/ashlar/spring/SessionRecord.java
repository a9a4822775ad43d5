package org.ashlar.spring;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * What is stored under a session's ID: a live session, or an end marker that keeps requests in progress from bringing the session back.
 *
 * <p>Each field has its own timestamp, so that concurrent requests keep each other's changes, and a removed field leaves a tombstone.
 *
 * @param floor the newest timestamp of a tombstone that was dropped early; a missing field counts as removed at that time
 * @param successors the new IDs that the session has moved to; there are several if requests moved it at the same moment
 */
record SessionRecord(State state, Map<String, Field> fields, long floor, List<String> successors) {
    /** When siblings are merged, the state that is listed last wins. */
    enum State { ABSENT, LIVE, MOVED, LOGGED_OUT }

    /** A value with the time of its change in microseconds. A tombstone has the value null. */
    record Field(long timestamp, ByteBuffer value) {}

    /** Stands for a missing key, and for a value that is not a session. */
    static final SessionRecord ABSENT = new SessionRecord(State.ABSENT, Map.of(), 0, List.of());
    static final SessionRecord LOGGED_OUT = new SessionRecord(State.LOGGED_OUT, Map.of(), 0, List.of());
    /** Stands for a field that another sibling holds (see {@link SessionParts}). It is a tombstone that loses against every real change. */
    static final Field PLACEHOLDER = new Field(1, null);
    static final int TOMBSTONE_BYTES = 1024;
    static final int MAX_SUCCESSORS = 16;
    private static final int TOMBSTONE_OVERHEAD = 14;
    private static final long TOMBSTONE_MICROS = Duration.ofHours(1).toNanos() / 1000;
    private static final Comparator<Field> BY_TIME =
            Comparator.comparingLong(Field::timestamp).thenComparing(Field::value, Comparator.nullsLast(Comparator.naturalOrder()));

    static SessionRecord movedTo(String id) {
        return new SessionRecord(State.MOVED, Map.of(), 0, List.of(id));
    }

    boolean isLive() {
        return state == State.LIVE;
    }

    /** Returns whether the session is stored in parts, of which this record lacks some. */
    boolean isIncomplete() {
        return fields.containsValue(PLACEHOLDER);
    }

    boolean hasEnded() {
        return state == State.MOVED || state == State.LOGGED_OUT;
    }

    SessionValues values() {
        Map<String, ByteBuffer> values = new HashMap<>();
        fields.forEach((name, field) -> {
            if (field.value() != null) {
                values.put(name, field.value());
            }
        });
        return new SessionValues(values);
    }

    /** Merges siblings. An end marker wins over a live session, and among live sessions the latest change of each field wins. */
    static SessionRecord merge(List<SessionRecord> all) {
        List<SessionRecord> siblings = SessionParts.committed(all);
        State state = siblings.stream().map(SessionRecord::state).max(Comparator.naturalOrder()).orElse(State.ABSENT);
        if (state != State.LIVE) {
            // A logout keeps the successors, because the request that logs out may still have to find them.
            return new SessionRecord(state, Map.of(), 0,
                    siblings.stream().flatMap(sibling -> sibling.successors.stream()).distinct().sorted().limit(MAX_SUCCESSORS).toList());
        }
        Map<String, Field> fields = new TreeMap<>();
        List<SessionRecord> withFloor = siblings.stream().filter(sibling -> sibling.floor > 0).toList();
        for (SessionRecord sibling : siblings) {
            sibling.fields.forEach((name, field) -> {
                if (withFloor.stream().noneMatch(other -> !other.fields.containsKey(name) && field.timestamp() <= other.floor)) {
                    fields.merge(name, field, (first, second) -> BY_TIME.compare(first, second) >= 0 ? first : second);
                }
            });
        }
        if (fields.containsValue(PLACEHOLDER) && SessionParts.hasWholeSession(siblings)) {
            // A slow save's head can name an attribute that has been removed since, and whose tombstone is gone too.
            fields.values().removeIf(PLACEHOLDER::equals);
        }
        return new SessionRecord(state, fields, siblings.stream().mapToLong(SessionRecord::floor).max().orElse(0), List.of());
    }

    /** Returns a live record with these values, and with the newest tombstones that fit into {@code tombstoneBytes}. */
    SessionRecord withValues(SessionValues values, int tombstoneBytes) {
        // The timestamp must be later than all those in the record, even if the clocks of other machines are ahead.
        long latest = fields.values().stream().mapToLong(Field::timestamp).reduce(floor, Math::max);
        long now = Math.max(System.currentTimeMillis() * 1000, latest + 1);
        Map<String, Field> changed = new TreeMap<>(fields);
        changed.keySet().removeIf(name -> name.startsWith(SessionParts.LABEL));
        changed.values().removeIf(field -> field.value() == null && now - field.timestamp() > TOMBSTONE_MICROS);
        changed.replaceAll((name, field) -> field.value() != null && !values.has(name) ? new Field(now, null) : field);
        values.fields().forEach((name, value) -> changed.merge(name, new Field(now, value), (old, fresh) -> value.equals(old.value()) ? old : fresh));

        List<String> tombstones = changed.keySet().stream().filter(name -> !values.has(name))
                .sorted(Comparator.comparing(changed::get, BY_TIME).reversed()).toList();
        long newFloor = floor;
        int room = tombstoneBytes;
        for (String name : tombstones) {
            room -= name.length() + TOMBSTONE_OVERHEAD;
            if (room < 0) {
                newFloor = Math.max(newFloor, fields.get(name).timestamp());
                changed.remove(name);
            }
        }
        return new SessionRecord(State.LIVE, changed, newFloor, List.of());
    }
}
