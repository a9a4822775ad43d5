package org.ashlar.client;

/** The request was refused and nothing was written. Retrying it unchanged will not help. */
public sealed class RejectedException extends AshlarException
        permits KeyTakenException, NotANumberException, NotAuthorizedException, OutOfBoundsException, OverflowException {
    private static final long serialVersionUID = 1;

    /** Creates an exception with the code {@link ErrorCode#INVALID_REQUEST}, for a library that builds on this one and has limits of its own. */
    public RejectedException(String reason) {
        this(ErrorCode.INVALID_REQUEST, reason, null);
    }

    RejectedException(ErrorCode code, String reason, Throwable cause) {
        super(code, "", reason, cause);
    }

    /** Whether others have added too many siblings since the read. The write can then succeed after a new read. */
    boolean isAboutTooManySiblings() {
        return code() == ErrorCode.INVALID_REQUEST && reason.contains(" siblings");
    }
}
