package org.ashlar.tests;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.ashlar.client.AshlarException;
import org.ashlar.client.Keys;
import org.ashlar.client.NotAuthorizedException;
import org.ashlar.client.OutOfBoundsException;
import org.ashlar.client.OutcomeUnknownException;
import org.ashlar.client.SiblingsException;

/** The shared suite's test program. It reads one command per line and replies with one line; see tests/clients/README.md. */
public final class Program {
    private static final int THREADS = 64;
    private static volatile Session session;

    private Program() {}

    /** Runs the commands on standard input, and then returns without closing the store. */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line; (line = input.readLine()) != null;) {
            System.out.println(Json.write(new StringBuilder(), reply(new Command((Map<?, ?>) Json.parse(line)))));
        }
    }

    private static Object reply(Command command) throws InterruptedException {
        Thread.sleep(command.number("after_ms"));
        Thread canceller = command.has("cancel_ms") ? interruptAfter(command.number("cancel_ms")) : null;
        try {
            if (command.flag("given_up")) {
                Thread.currentThread().interrupt();
            }
            return Collections.singletonMap("ok", run(command));
        } catch (UnsupportedOperationException e) {
            return Map.of("skipped", e.getMessage());
        } catch (Session.OwnException e) {
            return Map.of("error", "own", "detail", "the program's own error");
        } catch (AshlarException e) {
            return describe(e);
        } finally {
            while (canceller != null && canceller.isAlive()) {
                canceller.interrupt();
                Thread.yield();
            }
            Thread.interrupted();
        }
    }

    private static Object run(Command command) throws InterruptedException {
        if (command.has("busy_ms")) {
            throw new UnsupportedOperationException("a blocking call has its thread to itself");
        } else if (command.text("do").equals("connect")) {
            session = new Session(command);
            return null;
        }
        return command.text("do").equals("many") ? runConcurrently(command.list("calls")) : session.run(command);
    }

    private static Thread interruptAfter(long millis) {
        Thread caller = Thread.currentThread();
        Thread canceller = new Thread(() -> {
            try {
                Thread.sleep(millis);
                caller.interrupt();
            } catch (InterruptedException e) {
                // The call has ended first.
            }
        });
        canceller.start();
        return canceller;
    }

    private static List<Object> runConcurrently(List<?> calls) throws InterruptedException {
        Object[] replies = new Object[calls.size()];
        ExecutorService threads = Executors.newFixedThreadPool(THREADS);
        for (int i = 0; i < replies.length; i++) {
            int index = i;
            threads.execute(() -> {
                try {
                    replies[index] = reply(new Command((Map<?, ?>) calls.get(index)));
                } catch (InterruptedException | RuntimeException e) {
                    replies[index] = Map.of("error", "unexpected", "detail", e.toString());
                }
            });
        }
        threads.shutdown();
        threads.awaitTermination(1, TimeUnit.HOURS);
        return Arrays.asList(replies);
    }

    private static Object describe(AshlarException failure) {
        Map<String, Object> reply = new HashMap<>(Map.of("error", kindOf(failure), "detail", failure.getMessage()));
        reply.put("code", failure.code().number());
        reply.put("failed", failure.failedKeys().keySet().stream().map(Keys::toBytes).toList());
        reply.put("reason", failure.reason());
        Map<String, Object> reasons = new HashMap<>();
        failure.failedKeys().forEach((key, why) -> reasons.put(key, why.reason()));
        reply.put("reasons", reasons);
        reply.put("not_authorized", failure instanceof NotAuthorizedException);
        if (failure instanceof OutcomeUnknownException unknown) {
            session.lastUnknown = unknown;
        } else if (failure instanceof OutOfBoundsException outOfBounds) {
            reply.put("value", Long.toString(outOfBounds.value()));
        } else if (failure instanceof SiblingsException siblings) {
            reply.put("values", siblings.entry().siblings());
        }
        return reply;
    }

    private static String kindOf(AshlarException failure) {
        if (failure.getCause() instanceof InterruptedException) {
            return Thread.currentThread().isInterrupted() ? "cancelled" : "the interrupt flag was cleared";
        }
        return switch (failure.getClass().getSimpleName()) {
            case "KeyTakenException" -> "key_taken";
            case "OutOfBoundsException" -> "out_of_bounds";
            case "OverflowException" -> "overflow";
            case "NotANumberException" -> "not_a_number";
            case "UnavailableException" -> "unavailable";
            case "OutcomeUnknownException" -> "outcome_unknown";
            case "SiblingsException" -> "siblings";
            default -> "rejected";
        };
    }
}
