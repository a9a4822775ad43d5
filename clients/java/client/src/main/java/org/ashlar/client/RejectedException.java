package org.ashlar.client;

/** The request was refused and nothing was written. Retrying it unchanged will not help. */
public sealed class RejectedException extends AshlarException
        permits KeyTakenException, NotANumberException, NotAuthorizedException, OutOfBoundsException, OverflowException {
    private static final long serialVersionUID = 1;

    /** Creates an exception with the code {@link ErrorCode#INVALID_REQUEST}, for a library that builds on this one and has limits of its own. */
    public RejectedException(String detail) {
        this(ErrorCode.INVALID_REQUEST, detail, null);
    }

    /** Does the same as {@link #RejectedException(String)}, with one of the {@link Reasons}. */
    public RejectedException(String detail, String reason) {
        this(detail);
        because(reason);
    }

    RejectedException(ErrorCode code, String detail, Throwable cause) {
        super(code, "", detail, cause);
    }

    /** Whether others have added too many siblings since the read. The write can then succeed after a new read. */
    boolean isAboutTooManySiblings() {
        return reason().equals(Reasons.TOO_MANY_SIBLINGS) || reason().equals(Reasons.SIBLINGS_TOO_LARGE);
    }
}
