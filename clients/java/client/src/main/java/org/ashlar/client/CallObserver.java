package org.ashlar.client;

import java.util.Optional;

/** A hook that sees each call of a table once, however many requests and attempts it takes. It runs in the caller's thread. */
@FunctionalInterface
public interface CallObserver {
    /**
     * Is called at the start of a call. If it throws, the call is not made.
     *
     * @param call the name of the method, such as {@code putMany}; each page of a scan is one {@code scan}
     * @param table the name of the table
     * @return the receiver of the call's outcome, or null
     */
    Completion begin(String call, String table);

    /** Receives the outcome of one call. */
    @FunctionalInterface
    interface Completion {
        /**
         * Is called when the call has ended. An exception is only logged, because a write may have been applied by then.
         *
         * @param failure the exception that the call throws, if any
         * @param timing the timing of the call's slowest request for which a node reported one
         */
        void end(Optional<Throwable> failure, Optional<Timing> timing);
    }
}
