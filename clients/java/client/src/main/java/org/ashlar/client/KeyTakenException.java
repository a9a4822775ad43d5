package org.ashlar.client;

/** The key of a {@link Table#create} already exists. */
public final class KeyTakenException extends RejectedException {
    private static final long serialVersionUID = 1;

    KeyTakenException() {
        super(ErrorCode.CONFLICT, "the key already exists, so nothing was written", null);
    }
}
