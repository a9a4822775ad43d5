package org.ashlar.client;

import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;

/** One call of the public API, which may send several requests, possibly from several threads. */
final class Operation {
    final long timeout;
    final String traceparent; // null if there is none
    private final Client client;
    private final AtomicReference<Timing> slowest = new AtomicReference<>();

    Operation(Client client, long timeout, String traceparent) {
        this.client = client;
        this.timeout = timeout;
        this.traceparent = traceparent;
    }

    /** Starts the timeout, for the whole call or for one part of a batch or a scan. */
    Deadline newDeadline() {
        if (client.background.isClosed()) {
            throw new RejectedException("the store was closed");
        }
        return new Deadline(this, Time.now() + timeout, false);
    }

    void recordTiming(Timing timing) {
        if (timing != null) {
            slowest.accumulateAndGet(timing, (old, added) -> old == null || added.duration().compareTo(old.duration()) > 0 ? added : old);
        }
    }

    Optional<Timing> slowestTiming() {
        return Optional.ofNullable(slowest.get());
    }
}
