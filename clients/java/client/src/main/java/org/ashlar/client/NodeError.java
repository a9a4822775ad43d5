package org.ashlar.client;

/** An error that a node has returned. {@code retryAfter} is 0 and {@code timing} is null unless the node has reported them. */
record NodeError(ErrorCode code, String detail, long retryAfter, boolean mayBeApplied, Timing timing) {
    /** Only the text distinguishes this from a missing permission. */
    boolean isAboutRevokedCertificate() {
        return code == ErrorCode.NOT_AUTHORIZED && detail.contains(" been revoked");
    }
}
