package org.ashlar.spring;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The content of a session: its serialized attributes and its metadata. Each is a named field, so that concurrent changes to all of them
 * are merged in the same way. The buffers wrap whole arrays and are never changed; they serve to compare the bytes.
 */
record SessionValues(Map<String, ByteBuffer> fields) {
    static final String CREATED = "created";
    static final String ACCESSED = "accessed";
    static final String TIMEOUT = "timeout";
    /** The hash of the principal's name, if the session has one. */
    static final String USER = "user";
    /** The field of an attribute has this prefix before the attribute's name. */
    static final String ATTRIBUTE = ".";
    /** The fields that every stored session has. Each is a number of milliseconds. */
    static final List<String> REQUIRED = List.of(CREATED, ACCESSED, TIMEOUT);
    static final SessionValues NONE = new SessionValues(Map.of());

    SessionValues {
        fields = Map.copyOf(fields);
    }

    static ByteBuffer encode(long number) {
        return ByteBuffer.allocate(Long.BYTES).putLong(0, number);
    }

    static ByteBuffer encode(String text) {
        return ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8));
    }

    Instant created() {
        return Instant.ofEpochMilli(fields.get(CREATED).getLong(0));
    }

    Instant accessed() {
        return Instant.ofEpochMilli(fields.get(ACCESSED).getLong(0));
    }

    SessionValues accessedAt(Instant time) {
        Map<String, ByteBuffer> changed = new HashMap<>(fields);
        changed.put(ACCESSED, encode(time.toEpochMilli()));
        return new SessionValues(changed);
    }

    /** Returns the timeout, which is negative if the session never expires. */
    Duration timeout() {
        return Duration.ofMillis(fields.get(TIMEOUT).getLong(0));
    }

    /**
     * Returns the TTL, which is zero if the session never expires. It is a quarter longer than the timeout, as after a touch, so that most
     * requests need not extend it.
     */
    Duration ttl() {
        return timeout().isNegative() ? Duration.ZERO : timeout().plus(timeout().dividedBy(4));
    }

    /** Returns the hash of the principal's name, or null. */
    String user() {
        return has(USER) ? new String(fields.get(USER).array(), StandardCharsets.UTF_8) : null;
    }

    /** Returns the approximate size before compression. */
    long bytes() {
        return fields.entrySet().stream().mapToLong(field -> field.getKey().length() + field.getValue().capacity()).sum();
    }

    /** Returns the fields that the other session has too, with whatever value. */
    SessionValues alsoIn(SessionValues other) {
        Map<String, ByteBuffer> common = new HashMap<>(fields);
        common.keySet().retainAll(other.fields.keySet());
        return new SessionValues(common);
    }

    boolean has(String name) {
        return fields.containsKey(name);
    }

    /** Returns whether both have this field, with the same value. */
    boolean agreesWith(SessionValues other, String name) {
        return has(name) && fields.get(name).equals(other.fields.get(name));
    }
}
