package org.ashlar.client;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** A counter in a CRDT table. Any replica accepts additions, even during a network partition, and none of them is lost. */
public final class Counter {
    // The header of a CRDT operation, followed by one step that increments the top-level counter.
    private static final byte[] INCREMENT = {(byte) 0xCD, 'c', 'r', 'd', 't', 1, 1, 0, 1};

    private final RawTable table;
    private final long timeout;
    private final byte[] key;

    Counter(RawTable table, long timeout, byte[] key) {
        this.table = table;
        this.timeout = timeout;
        this.key = key;
    }

    /**
     * Adds an amount, which may be negative, and returns the sum as far as the responding replicas know it.
     *
     * @throws OutcomeUnknownException also if the amount was stored but the sum cannot be read; it must not be added again
     */
    public long add(long amount) {
        return table.call("add", timeout, operation -> {
            Deadline deadline = operation.newDeadline();
            byte[] encoded = encode(amount);
            Request request = table.request(Method.PUT, key);
            request.isCrdtOperation = true;
            request.fields = (out, hello) -> {
                out.bytes(Api.PUT_REQUEST_VALUE, encoded);
                Expiry.NEVER.writeSeconds(out, Api.PUT_REQUEST_TTL_S);
            };
            request.trailer = out -> out.flag(Api.PUT_REQUEST_OPERATION, true);
            Long sum = table.client.send(deadline, request).wholeSum();
            try {
                return sum != null ? sum : read(deadline);
            } catch (AshlarException e) {
                throw new OutcomeUnknownException(e);
            }
        });
    }

    /** Returns the sum, which is 0 for a missing key. */
    public long value() {
        return table.call("value", timeout, operation -> read(operation.newDeadline()));
    }

    private long read(Deadline deadline) {
        List<Version> versions = table.read(deadline, key).versions;
        if (versions.isEmpty()) {
            return 0;
        }
        Version version = versions.get(0);
        if (versions.size() == 1 && version.kind().equals("counter")) {
            try {
                return Long.parseLong(new String(version.value(), StandardCharsets.US_ASCII));
            } catch (NumberFormatException e) {
                throw notACounter();
            }
        }
        throw notACounter();
    }

    private static RejectedException notACounter() {
        return new RejectedException(ErrorCode.CONFLICT, "the key does not hold a CRDT counter with a 64-bit sum", null);
    }

    private static byte[] encode(long amount) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.writeBytes(INCREMENT);
        long zigzag = amount << 1 ^ amount >> 63;
        for (; zigzag >>> 7 != 0; zigzag >>>= 7) {
            out.write((int) zigzag | 0x80);
        }
        out.write((int) zigzag);
        return out.toByteArray();
    }
}
