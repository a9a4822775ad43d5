package org.ashlar.client;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.ThreadLocalRandom;

/** The library's clocks. Durations and points in time are in nanoseconds unless their names say otherwise. */
final class Time {
    static final long MILLISECOND = 1_000_000;
    static final long SECOND = 1000 * MILLISECOND;
    private static final long ORIGIN = System.nanoTime() - 1;

    private Time() {}

    /** Returns the monotonic time. It is always positive, so 0 can stand for "never". */
    static long now() {
        return System.nanoTime() - ORIGIN;
    }

    static long epochMicros() {
        Instant now = Instant.now();
        return now.getEpochSecond() * 1_000_000 + now.getNano() / 1000;
    }

    static Instant instant(long epochMicros) {
        return Instant.EPOCH.plus(epochMicros, ChronoUnit.MICROS);
    }

    /** Returns a random duration below a positive limit. */
    static long jitter(long limit) {
        return ThreadLocalRandom.current().nextLong(limit);
    }
}
