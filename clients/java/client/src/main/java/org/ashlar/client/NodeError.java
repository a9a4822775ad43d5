package org.ashlar.client;

/** An error that a node has returned. {@code retryAfter} and {@code epoch} are 0 and {@code timing} is null unless it has reported them. */
record NodeError(ErrorCode code, String reason, String detail, long retryAfter, boolean mayBeApplied, long epoch, Timing timing) {
    /** Whether the node may only have failed to find the table because its cluster metadata is older than this ring. */
    boolean isBehind(Ring ring) {
        return code == ErrorCode.NOT_FOUND && 0 < epoch && epoch < ring.epoch();
    }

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
