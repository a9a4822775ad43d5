package org.ashlar.spring;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.ashlar.client.AshlarException;
import org.ashlar.client.ErrorCode;
import org.ashlar.client.RejectedException;

/**
 * Distinguishes the reasons for which a node rejects a well-formed request as invalid. All have the same error code. If the response to
 * an earlier attempt was lost, the rejection arrives as an {@link org.ashlar.client.OutcomeUnknownException}.
 */
final class Rejections {
    private static final Pattern ENTRY_LIMIT = Pattern.compile("limit of (\\d{1,9}) \\(limits\\.entry_bytes\\)");

    private Rejections() {}

    /** Returns whether concurrent writers have reached the limit of siblings. The write can then succeed after a new read. */
    static boolean hasTooManySiblings(RejectedException rejection) {
        return rejection.code() == ErrorCode.INVALID_REQUEST && rejection.getMessage().contains("limits.siblings_refuse");
    }

    /** Returns whether a key has no room for another sibling, because of their number or their total size. */
    static boolean isCrowded(AshlarException rejection) {
        return rejection.code() == ErrorCode.INVALID_REQUEST && rejection.getMessage().contains(" siblings");
    }

    /** Returns the limit for a key and its value in bytes, or 0 if the rejection has another reason than that limit. */
    static int exceededEntryLimit(AshlarException rejection) {
        Matcher limit = ENTRY_LIMIT.matcher(rejection.getMessage());
        return rejection.code() == ErrorCode.INVALID_REQUEST && limit.find() ? Integer.parseInt(limit.group(1)) : 0;
    }

    /** Returns whether a serial table has refused the request's consistency level. */
    static boolean needsMajority(RejectedException rejection) {
        return rejection.code() == ErrorCode.INVALID_REQUEST && rejection.getMessage().contains("every request needs a majority");
    }
}
