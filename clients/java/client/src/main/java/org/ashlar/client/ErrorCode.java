package org.ashlar.client;

/** The error codes of the API. */
public enum ErrorCode {
    /** No node returned a code. */
    NONE(0),
    /** The request is malformed or exceeds a limit. */
    INVALID_REQUEST(Api.ERROR_INVALID_REQUEST),
    /** Too few replicas are up. */
    UNAVAILABLE(Api.ERROR_UNAVAILABLE),
    /** Too few replicas responded in time. */
    TIMED_OUT(Api.ERROR_TIMED_OUT),
    /** The node is overloaded, or the table is at its rate limit. */
    OVERLOADED(Api.ERROR_OVERLOADED),
    /** A permission or a certificate is missing. */
    NOT_AUTHORIZED(Api.ERROR_NOT_AUTHORIZED),
    /** A disk is full, or the table is at its quota. */
    NO_SPACE(Api.ERROR_NO_SPACE),
    /** A disk has failed. */
    IO(Api.ERROR_IO),
    /** Stored data is damaged. */
    CORRUPT(Api.ERROR_CORRUPT),
    /** The condition of a write does not hold. */
    CONFLICT(Api.ERROR_CONFLICT),
    /** The table or the node does not support the request. */
    UNSUPPORTED(Api.ERROR_UNSUPPORTED),
    /** The table does not exist. */
    NOT_FOUND(Api.ERROR_NOT_FOUND),
    /** The node is shutting down. */
    CLOSED(Api.ERROR_CLOSED),
    /** The node returned a code that this library does not know. */
    OTHER(-1);

    private final int number;

    ErrorCode(int number) {
        this.number = number;
    }

    /** Returns the number of the code in the Thrift API, or 0 for {@link #NONE} and -1 for {@link #OTHER}. */
    public int number() {
        return number;
    }

    static ErrorCode of(int number) {
        for (ErrorCode code : values()) {
            if (code.number == number) {
                return code;
            }
        }
        return OTHER;
    }

    /** Whether too few replicas have responded. */
    boolean lacksQuorum() {
        return this == UNAVAILABLE || this == TIMED_OUT;
    }

    /** Whether a retry should follow a pause. */
    boolean needsPause() {
        return lacksQuorum() || this == OVERLOADED;
    }

    /** Whether the error concerns only one node, so that another can be tried at once. */
    boolean isNodeFault() {
        return this == IO || this == CORRUPT || this == CLOSED;
    }

    boolean isTransient() {
        return needsPause() || isNodeFault();
    }
}
