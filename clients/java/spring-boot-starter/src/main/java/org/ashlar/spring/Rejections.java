package org.ashlar.spring;

import org.ashlar.client.AshlarException;
import org.ashlar.client.ErrorCode;
import org.ashlar.client.RejectedException;

/**
 * Distinguishes the reasons for which a node rejects a well-formed request as invalid. All have the same error code. If the response to
 * an earlier attempt was lost, the rejection arrives as an {@link org.ashlar.client.OutcomeUnknownException}.
 */
final class Rejections {
    private Rejections() {}

    /** Returns whether concurrent writers have reached the limit of siblings. The write can then succeed after a new read. */
    static boolean hasTooManySiblings(RejectedException rejection) {
        return rejection.code() == ErrorCode.INVALID_REQUEST && rejection.getMessage().contains("limits.siblings_refuse");
    }

    /** Returns whether a key has no room for another sibling, because of their number or their total size. */
    static boolean isCrowded(AshlarException rejection) {
        return rejection.code() == ErrorCode.INVALID_REQUEST && rejection.getMessage().contains(" siblings");
    }

    /** Returns whether a serial table has refused the request's consistency level. */
    static boolean needsMajority(RejectedException rejection) {
        return rejection.code() == ErrorCode.INVALID_REQUEST && rejection.getMessage().contains("every request needs a majority");
    }
}
