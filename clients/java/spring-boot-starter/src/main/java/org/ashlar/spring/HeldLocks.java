package org.ashlar.spring;

import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.concurrent.TimeUnit;
import org.ashlar.client.Store;

/** The locks that a store holds. They are found by the store, because a provider inside a {@code KeepAliveLockProvider} is no bean. */
final class HeldLocks {
    private static final Map<Store, HeldLocks> BY_STORE = Collections.synchronizedMap(new WeakHashMap<>());
    /** Keeps the arithmetic on nanoseconds from overflowing. */
    private static final Duration LONGEST = Duration.ofDays(365);

    /** For each holder, the {@code System.nanoTime()} at which its lock expires. */
    private final Map<String, Long> ends = new HashMap<>();

    static HeldLocks of(Store store) {
        return BY_STORE.computeIfAbsent(store, any -> new HeldLocks());
    }

    synchronized void add(String holder, Duration ttl) {
        dropExpired();
        ends.put(holder, System.nanoTime() + (ttl.compareTo(LONGEST) < 0 ? ttl : LONGEST).toNanos());
    }

    synchronized void remove(String holder) {
        ends.remove(holder);
        notifyAll();
    }

    /** Waits until all locks have been released or have expired, and returns false if the time is over first. */
    synchronized boolean awaitNone(Duration timeout) throws InterruptedException {
        long end = System.nanoTime() + timeout.toNanos();
        for (dropExpired(); !ends.isEmpty(); dropExpired()) {
            long now = System.nanoTime();
            if (now - end >= 0) {
                return false;
            }
            TimeUnit.NANOSECONDS.timedWait(this, ends.values().stream().mapToLong(expiry -> expiry - now).reduce(end - now, Math::min));
        }
        return true;
    }

    private void dropExpired() {
        ends.values().removeIf(expiry -> System.nanoTime() - expiry >= 0);
    }
}
