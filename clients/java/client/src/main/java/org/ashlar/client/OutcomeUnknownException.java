package org.ashlar.client;

import java.util.Optional;
import java.util.function.Supplier;

/** The write may have been applied, or may still be. In a serial table, call {@link #settle}; otherwise read the key or write it again. */
public final class OutcomeUnknownException extends AshlarException {
    private static final long serialVersionUID = 1;

    private final transient Supplier<Response> settler; // null if the write cannot be settled

    OutcomeUnknownException(ErrorCode code, String detail, Throwable cause, Supplier<Response> settler) {
        super(code, "the write may or may not have been applied: ", detail, cause);
        this.settler = settler;
    }

    /** Creates the exception for an increment of a counter that was stored, after the read of its sum has failed. */
    OutcomeUnknownException(AshlarException read) {
        super(read.code(), "", "the increment was stored and must not be repeated, but reading the sum failed: " + read.detail, read.getCause());
        settler = null;
        because(read.reason());
    }

    /** Returns whether the write can be settled, which is the case for a single-key write to a serial table. */
    public boolean canSettle() {
        return settler != null;
    }

    /**
     * Asks the cluster for the outcome. If an interrupt has ended the write, clear the thread's interrupt flag first.
     *
     * @return true if the write was applied, and false if it was not and never will be
     * @throws OutcomeUnknownException if the outcome still cannot be determined
     * @throws RejectedException if the write {@linkplain #canSettle cannot be settled}
     */
    public boolean settle() {
        return askCluster().flag;
    }

    /** Settles an {@link Increment} like {@link #settle}, and returns its result if it was applied. */
    public Optional<Counted> settleIncrement() {
        Response response = askCluster();
        if (response.flag && response.sum == null) {
            throw new OutcomeUnknownException(code(), "it was applied, but the node did not report the result of an increment", null, settler);
        }
        return response.flag ? Optional.of(response.counted()) : Optional.empty();
    }

    private Response askCluster() {
        if (settler == null) {
            throw new RejectedException(ErrorCode.UNSUPPORTED,
                    "only a single-key write to a serial table can be settled: read the key instead", null);
        }
        try {
            return settler.get();
        } catch (AshlarException e) {
            throw new OutcomeUnknownException(e.code(), "settling it failed: " + e.detail, e.getCause(), settler).because(e.reason());
        }
    }
}
