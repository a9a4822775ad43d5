package org.ashlar.client;

import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/** Calls the application's hooks, each of which may be null. A failing hook is logged, and does not change the result of a call. */
record Hooks(Consumer<Attempt> onCall, Supplier<String> trace, CallObserver around, Log log) {
    void report(Attempt attempt) {
        try {
            onCall.accept(attempt);
        } catch (Exception | LinkageError | AssertionError e) {
            logFailure("onCall", e);
        }
    }

    String traceparent() {
        try {
            return trace == null ? null : trace.get();
        } catch (Exception | LinkageError | AssertionError e) {
            logFailure("trace", e);
            return null;
        }
    }

    /** Runs one call of the public API. */
    <R> R observe(Client client, String name, String table, long timeout, Function<Operation, R> body) {
        CallObserver.Completion completion = around == null ? null : around.begin(name, table);
        Operation operation = new Operation(client, timeout, traceparent());
        if (completion == null) {
            return body.apply(operation);
        }
        Throwable failure = null;
        try {
            return body.apply(operation);
        } catch (Throwable e) {
            failure = e;
            throw e;
        } finally {
            try {
                completion.end(Optional.ofNullable(failure), operation.slowestTiming());
            } catch (Exception | LinkageError | AssertionError e) {
                logFailure("around", e);
            }
        }
    }

    private void logFailure(String hook, Throwable failure) {
        log.warn("hook " + hook, "the " + hook + " hook failed, and the call continued without it", failure);
    }
}
