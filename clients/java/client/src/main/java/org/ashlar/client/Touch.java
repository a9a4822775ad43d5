package org.ashlar.client;

import java.time.Duration;

/** Reads a key and extends its TTL. */
final class Touch {
    /** The first API version in which a read can extend a TTL. A cluster with an older member ignores touches. */
    static final int SINCE_API_VERSION = 7;
    private static final double SPARE = 1.25; // Nodes extend a TTL by this factor, and so does the emulation.
    private static final int MAX_WRITES = 3;

    private Touch() {}

    static <T> Entry<T> run(RawTable table, Decoder<T> decoder, Deadline deadline, String key, Duration ttl) {
        if (ttl.isZero() || ttl.isNegative()) {
            throw new RejectedException("the TTL of a touch must be positive, not " + ttl);
        }
        Expiry asked = Expiry.after(ttl);
        byte[] keyBytes = Keys.toBytes(key);
        for (int writes = 1;; writes++) {
            // The touch has worked if the value expires no earlier than this. The margin allows for clock skew.
            long wanted = asked.fromNow().endMicros() - Math.min(asked.ttlMillis() * 100, 1_000_000);
            Request request = table.request(Method.GET, keyBytes);
            request.trailer = out -> {
                asked.writeSeconds(out, Api.GET_REQUEST_TOUCH_S);
                asked.writeMillis(out, Api.GET_REQUEST_TOUCH_MS);
            };
            Response read = table.sendRead(deadline, request);
            Entry<T> entry = decoder.entry(table, key, read).resolved();
            long end = entry.expiry.endMicros();
            if (end <= 0 || end >= wanted || !table.client.mayIgnoreTouches()) {
                return entry;
            }
            // A conditional write is only a fallback for old clusters, because it could undo a concurrent remove.
            byte[] data = entry.siblings().size() > 1 ? decoder.encode(entry.value()) : read.versions.get(0).value();
            Expiry extended = Expiry.after(Duration.ofSeconds((long) Math.ceil(SPARE * asked.ttlSeconds())));
            try {
                RawTable.Written result = table.saveIfUnchanged(deadline, keyBytes, data, entry, extended);
                if (result != null) {
                    return Entry.ofWrite(table, key, entry.value(), result);
                } else if (writes == MAX_WRITES) {
                    return entry;
                }
            } catch (UnavailableException | OutcomeUnknownException e) {
                if (e.getCause() instanceof InterruptedException) {
                    throw e;
                }
                return entry; // The read is valid anyway, and its expiry shows that the TTL was not extended.
            }
        }
    }
}
