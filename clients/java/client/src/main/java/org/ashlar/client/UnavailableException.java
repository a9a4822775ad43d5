package org.ashlar.client;

/** Nothing was written. The same call may succeed later. */
public final class UnavailableException extends AshlarException {
    private static final long serialVersionUID = 1;

    UnavailableException(ErrorCode code, String detail, Throwable cause) {
        super(code, "", detail, cause);
    }
}
