package org.ashlar.client;

import java.time.Duration;

/**
 * The time by which some requests of an operation must end.
 *
 * @param isOptional whether these are reads before a write that can do without them, which are not retried for lack of a quorum
 */
record Deadline(Operation operation, long end, boolean isOptional) {
    static final long MIN_ATTEMPT = 250 * Time.MILLISECOND;

    static long checkedTimeout(Duration timeout) {
        if (timeout.isNegative() || timeout.isZero() || timeout.compareTo(Duration.ofMinutes(1)) > 0) {
            throw new RejectedException("a timeout must be positive and at most a minute, not " + timeout);
        }
        return timeout.toNanos();
    }

    /** Returns the time for one attempt of a call with this timeout. */
    static long attemptTime(long timeout) {
        return Math.max(timeout / 4, MIN_ATTEMPT);
    }

    static boolean isInterrupted() {
        return Thread.currentThread().isInterrupted();
    }

    /** Returns the cause for an exception that ends a call: an InterruptedException if the thread is interrupted, or else null. */
    static Throwable interruption() {
        return isInterrupted() ? new InterruptedException() : null;
    }

    /** Returns the deadline for an optional read, which leaves half of the remaining time to the write. */
    Deadline forOptionalRead() {
        return new Deadline(operation, end - remaining() / 2, true);
    }

    long remaining() {
        return end - Time.now();
    }

    /** Whether the call has timed out or been interrupted. */
    boolean isOver() {
        return remaining() <= 0 || isInterrupted();
    }

    /** Returns the time when the wait has passed, or the deadline if that comes first. */
    long after(long wait) {
        return Math.min(Time.now() + wait, end);
    }

    /** Returns the time when an attempt that begins now must end. */
    long endOfAttempt() {
        return after(attemptTime(operation.timeout));
    }
}
