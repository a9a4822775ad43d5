package org.ashlar.spring;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * What one request has done to a session.
 *
 * @param before the session as the request loaded it
 * @param after the session as the request sees it now
 * @param assigned the fields that count as changed even if they have the value that the request loaded
 */
record SessionChanges(SessionValues before, SessionValues after, Set<String> assigned) {
    /**
     * Applies the changes to the stored session, which other requests may have changed. A field that one of them has removed is not
     * written again, because the removal may have been a logout.
     */
    SessionValues applyTo(SessionValues current) {
        Map<String, ByteBuffer> fields = new HashMap<>(current.fields());
        fields.keySet().removeIf(this::removes);
        after.fields().forEach((name, value) -> {
            if (!before.has(name) || current.has(name) && changes(name)) {
                fields.put(name, value);
            }
        });
        SessionValues.REQUIRED.forEach(name -> fields.putIfAbsent(name, after.fields().get(name)));
        return new SessionValues(fields);
    }

    /** Applies only the removals, and only to fields that still have the value that the request loaded. */
    SessionValues applyRemovalsTo(SessionValues current) {
        Map<String, ByteBuffer> fields = new HashMap<>(current.fields());
        fields.keySet().removeIf(name -> removes(name) && before.agreesWith(current, name));
        return new SessionValues(fields);
    }

    /** Returns the fields of another session that the request either knows already or will overwrite. */
    SessionValues knownPartOf(SessionValues other) {
        Map<String, ByteBuffer> fields = new HashMap<>(other.fields());
        fields.keySet().removeIf(name -> !before.agreesWith(other, name) && !changes(name));
        return new SessionValues(fields);
    }

    boolean hasRemovals() {
        return before.fields().keySet().stream().anyMatch(this::removes);
    }

    private boolean removes(String name) {
        return before.has(name) && !after.has(name);
    }

    private boolean changes(String name) {
        return after.has(name) && (assigned.contains(name) || !after.agreesWith(before, name));
    }
}
