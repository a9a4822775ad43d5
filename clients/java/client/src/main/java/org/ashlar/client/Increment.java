package org.ashlar.client;

import java.time.Duration;

/**
 * An immutable description of an atomic increment in a serial table, such as {@code Increment.by(1).max(100).ttl(minute)}.
 *
 * <p>A missing key counts as 0. Concurrent increments never conflict, and a retry counts once. The value is stored as decimal text.
 */
public final class Increment {
    private final long amount;
    private final Long min;
    private final Long max;
    private final Expiry expiry;

    private Increment(long amount, Long min, Long max, Expiry expiry) {
        if (min != null && max != null && min > max) {
            throw new RejectedException("the minimum (" + min + ") must not be greater than the maximum (" + max + ")");
        }
        this.amount = amount;
        this.min = min;
        this.max = max;
        this.expiry = expiry;
    }

    /** Returns an increment by this amount, which may be negative. */
    public static Increment by(long amount) {
        return new Increment(amount, null, null, Expiry.TABLE_DEFAULT);
    }

    /** Returns a copy with an inclusive lower bound on the result. */
    public Increment min(long bound) {
        return new Increment(amount, bound, max, expiry);
    }

    /** Returns a copy with an inclusive upper bound on the result. */
    public Increment max(long bound) {
        return new Increment(amount, min, bound, expiry);
    }

    /** Returns a copy that sets a TTL if the key has no expiry yet. It does so even if the increment is out of bounds. */
    public Increment ttl(Duration ttl) {
        return new Increment(amount, min, max, Expiry.after(ttl));
    }

    Counted apply(RawTable table, Deadline deadline, byte[] key) {
        table.requireSerial(deadline, "increment", key);
        Request request = table.request(Method.INCREMENT, key);
        request.fields = (out, hello) -> write(out);
        request.trailer = out -> out.flag(Api.INCREMENT_REQUEST_ADDS_TTL, expiry.ttlMillis() > 0);
        return resultOf(table.client.send(deadline, request));
    }

    private void write(WireWriter out) {
        out.i64(Api.INCREMENT_REQUEST_AMOUNT, amount);
        if (min != null) {
            out.i64(Api.INCREMENT_REQUEST_MIN, min);
        }
        if (max != null) {
            out.i64(Api.INCREMENT_REQUEST_MAX, max);
        }
        expiry.writeSeconds(out, Api.INCREMENT_REQUEST_TTL_S);
        expiry.writeMillis(out, Api.INCREMENT_REQUEST_TTL_MS);
    }

    private Counted resultOf(Response response) {
        String refused = "the increment was not applied, because ";
        Counted counted = response.counted();
        return switch (response.outcome) {
            case Api.INCREMENT_APPLIED -> counted;
            case Api.INCREMENT_OUT_OF_BOUNDS -> throw new OutOfBoundsException(refused + "the result would be "
                    + (max == null || min != null && counted.value() + amount < min ? "below the minimum of " + min : "above the maximum of " + max),
                    counted);
            case Api.INCREMENT_OVERFLOW -> throw new OverflowException(refused + "the result would not fit into 64 bits");
            case Api.INCREMENT_NOT_A_NUMBER -> throw new NotANumberException(refused + "the key's value is not a 64-bit decimal integer");
            default -> throw new RejectedException(refused + "of an outcome that this library does not know (" + response.outcome + ")");
        };
    }
}
