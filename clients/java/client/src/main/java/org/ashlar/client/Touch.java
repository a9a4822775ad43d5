package org.ashlar.client;

import java.time.Duration;

/** Reads a key and extends its TTL. */
final class Touch {
    private Touch() {}

    static <T> Entry<T> run(RawTable table, Decoder<T> decoder, Deadline deadline, String key, Duration ttl) {
        if (ttl.isZero() || ttl.isNegative()) {
            throw new RejectedException("the TTL of a touch must be positive, not " + ttl);
        }
        Expiry asked = Expiry.after(ttl);
        Request request = table.request(Method.GET, Keys.toBytes(key));
        request.trailer = out -> {
            asked.writeSeconds(out, Api.GET_REQUEST_TOUCH_S);
            asked.writeMillis(out, Api.GET_REQUEST_TOUCH_MS);
        };
        return decoder.entry(table, key, table.sendRead(deadline, request)).resolved();
    }
}
