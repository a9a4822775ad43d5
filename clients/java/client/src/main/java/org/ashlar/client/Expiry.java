package org.ashlar.client;

import java.time.Duration;
import java.util.Objects;

/**
 * When a value expires: after a TTL if {@code ttlMillis} is positive, and otherwise at {@code endMicros} since 1970. Two values of
 * {@code endMicros} are special, those of {@link #TABLE_DEFAULT} and {@link #NEVER}.
 */
record Expiry(long ttlMillis, long endMicros) {
    static final Expiry TABLE_DEFAULT = new Expiry(0, 0);
    static final Expiry NEVER = new Expiry(0, -1);
    private static final long MAX_SECONDS = Long.MAX_VALUE / 4_000_000; // This keeps all arithmetic in microseconds from overflowing.

    static Expiry after(Duration ttl) {
        if (Objects.requireNonNull(ttl, "ttl").isNegative() || ttl.getSeconds() > MAX_SECONDS) {
            throw new RejectedException("a TTL must be positive and at most " + MAX_SECONDS + " seconds, or zero for no expiry, not " + ttl);
        }
        return ttl.isZero() ? NEVER : new Expiry(ttl.plusNanos(Time.MILLISECOND - 1).toMillis(), 0);
    }

    /** Returns the expiry of a stored version, for which 0 means never. */
    static Expiry at(long endMicros) {
        return endMicros > 0 ? new Expiry(0, endMicros) : NEVER;
    }

    /** Returns the expiry of a value that is written now. */
    Expiry fromNow() {
        return ttlMillis > 0 ? at(Time.epochMicros() + ttlMillis * 1000) : this;
    }

    /** Returns the TTL or the remaining time, rounded up to at least a second. */
    long ttlSeconds() {
        return ttlMillis > 0 ? (ttlMillis + 999) / 1000 : Math.max(1, (endMicros - Time.epochMicros() - 1) / 1_000_000 + 1);
    }

    /** Whether the node has rejected this expiry as past, or a serial table the request ID as too old. */
    boolean mayExplain(RejectedException rejection) {
        return endMicros > 0 && (rejection.reason().equals(Reasons.ALREADY_EXPIRED) || rejection.reason().equals(Reasons.REQUEST_ID_TOO_OLD));
    }

    /**
     * Returns the TTL with which to repeat a write that {@link #mayExplain} has matched. It is a second if the expiry has passed. The
     * rejection may have had another cause, such as an old request ID, so a value that has more time left keeps it.
     */
    Expiry remainder() {
        return new Expiry(ttlSeconds() * 1000, 0);
    }

    /** Writes the field {@code ttl_s}. It accompanies the two more exact fields. */
    void writeSeconds(WireWriter out, int id) {
        if (this != TABLE_DEFAULT) {
            out.i64(id, this == NEVER ? 0 : ttlSeconds());
        }
    }

    void writeMillis(WireWriter out, int id) {
        if (ttlMillis % 1000 != 0) {
            out.i64(id, ttlMillis);
        }
    }

    void writeEnd(WireWriter out, int id) {
        if (endMicros > 0) {
            out.i64(id, endMicros);
        }
    }
}
