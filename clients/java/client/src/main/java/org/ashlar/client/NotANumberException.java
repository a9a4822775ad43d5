package org.ashlar.client;

/** The key of an {@link Increment} holds something other than a 64-bit decimal integer, so the value has not changed. */
public final class NotANumberException extends RejectedException {
    private static final long serialVersionUID = 1;

    NotANumberException(String detail) {
        super(detail, "not_a_number");
    }
}
