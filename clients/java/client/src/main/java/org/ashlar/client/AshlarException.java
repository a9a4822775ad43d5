package org.ashlar.client;

import java.util.Collections;
import java.util.Locale;
import java.util.Map;

/**
 * The failure of a call. Its subclass says what to do next, and its message never contains a key or a value. If an interrupt has ended
 * the call, the cause is an {@link InterruptedException}.
 */
public abstract sealed class AshlarException extends RuntimeException
        permits OutcomeUnknownException, RejectedException, SiblingsException, UnavailableException {
    private static final long serialVersionUID = 1;

    /** The message without the introduction that a subclass may add. */
    final String detail;
    /** The error code. */
    private final ErrorCode code;
    /** The specific reason, or null or empty if the code says it all. */
    private String specificReason;
    private transient Map<String, AshlarException> failedKeys;

    AshlarException(ErrorCode code, String introduction, String detail, Throwable cause) {
        super(introduction + detail, cause);
        this.code = code;
        this.detail = detail;
    }

    /** Returns the exception for a request that has finally failed. */
    static AshlarException of(ErrorCode code, String reason, boolean mayBeApplied, String detail, Throwable cause) {
        if (mayBeApplied) {
            return new OutcomeUnknownException(code, detail, cause, null).because(reason);
        } else if (code == ErrorCode.NONE || code == ErrorCode.NO_SPACE || code.isTransient()) {
            return new UnavailableException(code, detail, cause).because(reason);
        }
        return (code == ErrorCode.NOT_AUTHORIZED ? new NotAuthorizedException(detail, cause) : new RejectedException(code, detail, cause))
                .because(reason);
    }

    /** Sets the reason of an exception that has not been thrown yet. */
    final AshlarException because(String reason) {
        specificReason = reason;
        return this;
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
            String detail = failed.size() + " of " + total + " keys failed (see failedKeys), for example: " + worst.detail;
            AshlarException summary = of(worst.code, worst.reason(), worst instanceof OutcomeUnknownException, detail, cause);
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
     * Returns the stable name of the cause: one of {@link Reasons}, or else the name of the code in lower case, or the empty string if
     * there is no code. Later releases may add reasons, so handle an unknown one by its code.
     */
    public String reason() {
        if (specificReason != null && !specificReason.isEmpty()) {
            return specificReason;
        }
        return code.number() > 0 ? code.name().toLowerCase(Locale.ROOT) : "";
    }

    /**
     * Returns the keys of a batch that failed, with their exceptions; all other keys succeeded. If the map is empty, this exception
     * applies to the whole call.
     */
    public Map<String, AshlarException> failedKeys() {
        return failedKeys == null ? Map.of() : failedKeys;
    }
}
