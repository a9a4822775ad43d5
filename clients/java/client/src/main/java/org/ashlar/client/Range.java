package org.ashlar.client;

import java.util.Arrays;

/** An immutable selection of keys for a scan. Keys are compared by their stored bytes, and an empty bound does not restrict them. */
public final class Range {
    private static final byte[] NONE = {};
    private static final Range ALL = new Range(NONE, NONE, NONE, false, 0);

    final byte[] prefix;
    final byte[] from;
    final byte[] to;
    final boolean isReversed;
    final int limit; // 0 if there is none

    private Range(byte[] prefix, byte[] from, byte[] to, boolean isReversed, int limit) {
        this.prefix = prefix;
        this.from = from;
        this.to = to;
        this.isReversed = isReversed;
        this.limit = limit;
    }

    /** Selects the whole table. */
    public static Range all() {
        return ALL;
    }

    /** Selects the keys with a prefix. If it includes the separator of a key group, only that group's replicas are read. */
    public static Range prefix(String prefix) {
        return new Range(Keys.toBytes(prefix), NONE, NONE, false, 0);
    }

    /** Returns a copy with an inclusive lower bound. */
    public Range from(String key) {
        return new Range(prefix, Keys.toBytes(key), to, isReversed, limit);
    }

    /** Returns a copy with an exclusive upper bound. */
    public Range to(String key) {
        return new Range(prefix, from, Keys.toBytes(key), isReversed, limit);
    }

    /** Returns a copy with the opposite order. The bounds keep their meaning. */
    public Range reversed() {
        return new Range(prefix, from, to, !isReversed, limit);
    }

    /** Returns a copy that selects at most this positive number of keys. */
    public Range limit(int count) {
        if (count < 1) {
            throw new RejectedException("the limit of a range must be positive, not " + count);
        }
        return new Range(prefix, from, to, isReversed, count);
    }

    boolean isWithinBounds(byte[] key) {
        return Arrays.compareUnsigned(key, from) >= 0 && (to.length == 0 || Arrays.compareUnsigned(key, to) < 0);
    }

    /** Returns the prefix, or else the common prefix of the bounds, which may identify a key group. */
    byte[] effectivePrefix() {
        return prefix.length > 0 ? prefix : Arrays.copyOf(from, Math.max(0, Arrays.mismatch(from, to)));
    }
}
