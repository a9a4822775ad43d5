package org.ashlar.client;

import java.util.Collections;
import java.util.Map;

/**
 * The failure of a call. Its subclass says what to do next, and its message never contains a key or a value. If an interrupt has ended
 * the call, the cause is an {@link InterruptedException}.
 */
public abstract sealed class AshlarException extends RuntimeException
        permits OutcomeUnknownException, RejectedException, SiblingsException, UnavailableException {
    private static final long serialVersionUID = 1;

    /** The message without the introduction that a subclass may add. */
    final String reason;
    /** The error code. */
    private final ErrorCode code;
    private transient Map<String, AshlarException> failedKeys;

    AshlarException(ErrorCode code, String introduction, String reason, Throwable cause) {
        super(introduction + reason, cause);
        this.code = code;
        this.reason = reason;
    }

    /** Returns the exception for a request that has finally failed. */
    static AshlarException of(ErrorCode code, boolean mayBeApplied, String reason, Throwable cause) {
        if (mayBeApplied) {
            return new OutcomeUnknownException(code, reason, cause, null);
        } else if (code == ErrorCode.NONE || code == ErrorCode.NO_SPACE || code.isTransient()) {
            return new UnavailableException(code, reason, cause);
        }
        return code == ErrorCode.NOT_AUTHORIZED ? new NotAuthorizedException(reason, cause) : new RejectedException(code, reason, cause);
    }

    /** Throws one exception for all failed keys of a batch, if there are any. It has the class of the most serious failure. */
    static void throwIfAny(Map<String, AshlarException> failed, int total) {
        AshlarException worst = null;
        Throwable cause = null;
        for (AshlarException failure : failed.values()) {
            worst = worst == null || failure.severity() > worst.severity() ? failure : worst;
            cause = cause == null ? failure.getCause() : cause;
        }
        if (worst != null) {
            String reason = failed.size() + " of " + total + " keys failed (see failedKeys), for example: " + worst.reason;
            AshlarException summary = of(worst.code, worst instanceof OutcomeUnknownException, reason, cause);
            summary.failedKeys = Collections.unmodifiableMap(failed);
            throw summary;
        }
    }

    private int severity() {
        if (this instanceof RejectedException) {
            return this instanceof NotAuthorizedException ? 1 : 0;
        }
        return this instanceof OutcomeUnknownException ? 3 : 2;
    }

    /** Returns the error code, which is {@link ErrorCode#NONE} if no node responded. */
    public ErrorCode code() {
        return code;
    }

    /**
     * Returns the keys of a batch that failed, with their exceptions; all other keys succeeded. If the map is empty, this exception
     * applies to the whole call.
     */
    public Map<String, AshlarException> failedKeys() {
        return failedKeys == null ? Map.of() : failedKeys;
    }
}
