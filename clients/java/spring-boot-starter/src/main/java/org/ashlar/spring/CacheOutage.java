package org.ashlar.spring;

import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.ashlar.client.AshlarException;
import org.ashlar.client.ErrorCode;
import org.ashlar.client.OutcomeUnknownException;
import org.ashlar.client.Table;
import org.ashlar.client.UnavailableException;

/**
 * A circuit breaker for the caches of one table. After a call has failed, a thread reads a sample of keys until one of them is available.
 * While none is, calls fail at once. An outage of only some keys therefore never affects the others.
 */
final class CacheOutage {
    /** The timeout of the first sample, and of evictions during an outage. */
    static final Duration SHORT_TIMEOUT = Duration.ofMillis(300);
    private static final long PAUSE_MILLIS = 100;

    private final Table<byte[]> table;
    private final AtomicBoolean isProbing = new AtomicBoolean();
    private volatile UnavailableException failure; // that of the latest sample, or null outside an outage
    private volatile boolean isClosed;

    CacheOutage(Table<byte[]> table) {
        this.table = table;
    }

    boolean isOn() {
        return failure != null;
    }

    <R> R failingFast(Supplier<R> call) {
        UnavailableException known = failure;
        if (known != null) {
            throw known;
        }
        try {
            return call.get();
        } catch (UnavailableException | OutcomeUnknownException e) {
            if (e.code() != ErrorCode.NO_SPACE && isProbing.compareAndSet(false, true)) {
                Thread thread = new Thread(this::probe, "ashlar-probe");
                thread.setDaemon(true);
                thread.start();
            }
            throw e;
        }
    }

    private void probe() {
        try {
            // Later samples have the full timeout, so that a cluster that is merely slow ends the outage.
            for (failure = sample(table.withTimeout(SHORT_TIMEOUT)); failure != null && !isClosed; failure = sample(table)) {
                Thread.sleep(PAUSE_MILLIS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            failure = null;
            isProbing.set(false);
        }
    }

    /** Returns null unless all keys of a new sample are unavailable. */
    private static UnavailableException sample(Table<byte[]> table) {
        String prefix = KeyNames.prefix("health", UUID.randomUUID().toString());
        List<String> keys = IntStream.range(0, TableProbe.KEYS).mapToObj(i -> prefix + i).toList();
        try {
            table.getMany(keys);
            return null;
        } catch (UnavailableException e) {
            return e.failedKeys().isEmpty() || e.failedKeys().size() == keys.size() ? e : null;
        } catch (AshlarException e) {
            return null; // A node has responded, or the store is closed.
        }
    }

    void close() {
        isClosed = true;
    }
}
