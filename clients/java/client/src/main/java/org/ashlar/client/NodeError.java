package org.ashlar.client;

/** An error that a node has returned. {@code retryAfter} is 0 and {@code timing} is null unless the node has reported them. */
record NodeError(ErrorCode code, String reason, String detail, long retryAfter, boolean mayBeApplied, Timing timing) {
    /** Derives the reason for an error from a node before 0.16.0, which sends none. No other method may look at a message. */
    static String reasonOfOlderNode(ErrorCode code, String detail, boolean mayBeApplied) {
        if (code != ErrorCode.INVALID_REQUEST) {
            return code == ErrorCode.NOT_AUTHORIZED && detail.contains(" been revoked") ? Reasons.REVOKED : "";
        }
        return mayBeApplied ? Reasons.OUTCOME_UNKNOWN
                : detail.contains("limits.siblings_refuse") ? Reasons.TOO_MANY_SIBLINGS
                : detail.contains("blind puts") ? Reasons.BLIND_PUT
                : detail.contains(" siblings") ? Reasons.SIBLINGS_TOO_LARGE
                : detail.contains("limits.entry_bytes") ? Reasons.ENTRY_TOO_LARGE
                : detail.contains("expires_us") ? Reasons.ALREADY_EXPIRED
                : detail.contains("every request needs a majority") ? Reasons.QUORUM_REQUIRED
                : detail.contains("is read-only") ? Reasons.READ_ONLY
                : detail.contains("is a mirror target") ? Reasons.MIRROR_TARGET
                : detail.contains("with a new") ? Reasons.REQUEST_ID_TOO_OLD : "";
    }
}
