package org.ashlar.client;

import java.time.Duration;
import java.util.Optional;

/** The result of an {@link Increment} would be outside its bounds, so the value has not changed. */
public final class OutOfBoundsException extends RejectedException {
    private static final long serialVersionUID = 1;

    /** The key's current value. */
    private final long value;
    /** The key's remaining TTL, or null. */
    private final Duration expiresIn;

    OutOfBoundsException(String detail, Counted current) {
        super(ErrorCode.CONFLICT, detail, null);
        because("out_of_bounds");
        value = current.value();
        expiresIn = current.expiresIn().orElse(null);
    }

    /** Returns the key's current value. */
    public long value() {
        return value;
    }

    /** Returns the key's remaining TTL, which a rate limiter needs for {@code Retry-After}. */
    public Optional<Duration> expiresIn() {
        return Optional.ofNullable(expiresIn);
    }
}
