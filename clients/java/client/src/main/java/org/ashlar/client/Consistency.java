package org.ashlar.client;

import java.util.List;
import java.util.Locale;

/** A consistency level, which says how many replicas must respond to a request. */
public final class Consistency {
    /** The table's own setting. */
    public static final Consistency DEFAULT = new Consistency("default", 0, 0);
    /** One replica. */
    public static final Consistency ONE = new Consistency("one", Api.LEVEL_ONE, 0);
    /** Two replicas. */
    public static final Consistency TWO = new Consistency("two", Api.LEVEL_TWO, 0);
    /** Three replicas. */
    public static final Consistency THREE = new Consistency("three", Api.LEVEL_THREE, 0);
    /** A majority of the replicas. */
    public static final Consistency QUORUM = new Consistency("quorum", Api.LEVEL_QUORUM, 0);
    /** All replicas. */
    public static final Consistency ALL = new Consistency("all", Api.LEVEL_ALL, 0);
    /** One replica in the coordinator's data centre. */
    public static final Consistency LOCAL_ONE = new Consistency("local_one", Api.LEVEL_LOCAL_ONE, 0);
    /** A majority of the replicas in the coordinator's data centre. */
    public static final Consistency LOCAL_QUORUM = new Consistency("local_quorum", Api.LEVEL_LOCAL_QUORUM, 0);
    /** A majority of the replicas in each data centre. */
    public static final Consistency EACH_QUORUM = new Consistency("each_quorum", Api.LEVEL_EACH_QUORUM, 0);
    /** Any node, even one that only stores a hint. Reads at this level use {@link #ONE}. */
    public static final Consistency ANY = new Consistency("any", Api.LEVEL_ANY, 0);

    private final String name;
    private final int level;
    private final int replicas;

    private Consistency(String name, int level, int replicas) {
        this.name = name;
        this.level = level;
        this.replicas = replicas;
    }

    /** Returns the level at which this number of replicas must respond. */
    public static Consistency replicas(int count) {
        if (count < 1) {
            throw new RejectedException("a consistency level needs at least 1 replica, not " + count);
        }
        return new Consistency(Integer.toString(count), Api.LEVEL_COUNT, count);
    }

    /** Parses a number of replicas, or a name such as {@code local_quorum} or {@code LOCAL-QUORUM}. */
    public static Consistency valueOf(String text) {
        String wanted = text.strip().toLowerCase(Locale.ROOT).replace('-', '_');
        List<Consistency> named = List.of(DEFAULT, ONE, TWO, THREE, QUORUM, ALL, LOCAL_ONE, LOCAL_QUORUM, EACH_QUORUM, ANY);
        for (Consistency candidate : named) {
            if (candidate.name.equals(wanted)) {
                return candidate;
            }
        }
        try {
            return replicas(Integer.parseInt(wanted));
        } catch (NumberFormatException e) {
            throw new RejectedException("'" + text + "' is not a consistency level: use a number of replicas or one of " + named);
        }
    }

    void write(WireWriter out, boolean isWrite) {
        out.i32(Api.CONSISTENCY_LEVEL, this == ANY && !isWrite ? Api.LEVEL_ONE : level);
        if (level == Api.LEVEL_COUNT) {
            out.i32(Api.CONSISTENCY_REPLICAS, replicas);
        }
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Consistency that && name.equals(that.name);
    }

    @Override
    public int hashCode() {
        return name.hashCode();
    }

    @Override
    public String toString() {
        return name;
    }
}
