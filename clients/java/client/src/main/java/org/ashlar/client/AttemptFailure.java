package org.ashlar.client;

import java.net.SocketTimeoutException;
import java.nio.channels.ClosedChannelException;
import javax.net.ssl.SSLException;

/** The failure of one attempt. It is frequent during an outage and never reaches the application, so it has no stack trace. */
final class AttemptFailure extends Exception {
    private static final long serialVersionUID = 1;
    private static final String NO_RESPONSE = "timed out waiting for a response";

    enum Kind {
        /** The node has returned an error for the request. */
        REFUSED,
        /** The node has returned an error for the handshake. */
        HANDSHAKE_REFUSED,
        /** The connection has failed. */
        BROKEN,
        /** The node has not responded in time. */
        SILENT,
        /** Nothing was sent, and the node is not at fault. */
        NOT_SENT,
        /** Nothing was sent, and the node should be chosen again, for example because the ring has changed. */
        REROUTE
    }

    final Kind kind;
    /** Whether the node may have carried out the request. */
    final boolean mayBeApplied;
    final transient NodeError error; // null unless the node has returned one

    private AttemptFailure(Kind kind, String reason, boolean mayBeApplied, NodeError error) {
        super(reason, null, false, false);
        this.kind = kind;
        this.mayBeApplied = mayBeApplied;
        this.error = error;
    }

    AttemptFailure(Kind kind, String reason) {
        this(kind, reason, false, null);
    }

    static AttemptFailure refused(NodeError error) {
        return new AttemptFailure(Kind.REFUSED, error.detail(), error.mayBeApplied(), error);
    }

    static AttemptFailure handshakeRefused(NodeError error) {
        return new AttemptFailure(Kind.HANDSHAKE_REFUSED, error.detail(), false, error);
    }

    static AttemptFailure of(Exception cause, boolean wasSent) {
        if (cause instanceof SocketTimeoutException) {
            return new AttemptFailure(Kind.SILENT, NO_RESPONSE, wasSent, null);
        }
        String reason = cause.getMessage() == null ? cause.getClass().getSimpleName() : cause.getMessage();
        if (cause instanceof ClosedChannelException) {
            reason = "the connection was closed before a response arrived";
        } else if (cause instanceof SSLException) {
            reason = "TLS failed: " + reason;
        }
        return new AttemptFailure(Kind.BROKEN, reason, wasSent, null);
    }

    ErrorCode code() {
        return error == null ? ErrorCode.NONE : error.code();
    }

    long retryAfter() {
        return error == null ? 0 : error.retryAfter();
    }

    /** Whether a node that was contacted has failed to respond. */
    boolean isUnanswered() {
        return kind == Kind.BROKEN || kind == Kind.SILENT;
    }

    /** Whether the node could not be reached, so that the request was not sent. */
    boolean isUnreached() {
        return isUnanswered() && !mayBeApplied;
    }

    /** Whether the node is healthy but overloaded, and has said when to retry. */
    boolean isThrottled() {
        return kind == Kind.REFUSED && code() == ErrorCode.OVERLOADED && retryAfter() > 0;
    }
}
