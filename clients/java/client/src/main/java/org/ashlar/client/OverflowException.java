package org.ashlar.client;

/** The result of an {@link Increment} would not fit into a {@code long}, so the value has not changed. */
public final class OverflowException extends RejectedException {
    private static final long serialVersionUID = 1;

    OverflowException(String detail) {
        super(detail, "overflow");
    }
}
