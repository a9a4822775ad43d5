package org.ashlar.spring.tests;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import org.ashlar.client.Ashlar;
import org.ashlar.client.Entry;
import org.ashlar.client.Store;
import org.ashlar.spring.AshlarSerializer;

/** The node that tests/process/cases_spring.py has started, and helpers that several test classes share. */
final class Fixtures {
    static final String NODE = System.getProperty("test.node");
    static final Store STORE = Ashlar.builder().nodes(NODE).timeout(Duration.ofSeconds(60)).connect();
    static final AshlarSerializer JAVA = AshlarSerializer.java(Fixtures.class.getClassLoader(), null);
    static final Duration HOUR = Duration.ofHours(1);
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    private Fixtures() {}

    static String unique() {
        return UUID.randomUUID().toString();
    }

    /** Runs {@code ashlar table} with these arguments. */
    static void manageTable(String arguments) {
        ProcessBuilder builder = new ProcessBuilder(System.getProperty("test.cli"), "table").redirectErrorStream(true);
        builder.command().addAll(List.of(arguments.split(" ")));
        builder.environment().putAll(Map.of("ASHLAR_ENDPOINTS", NODE, "ASHLAR_ADMIN", System.getProperty("test.admin"), "ASHLAR_TIMEOUT", "60s"));
        try {
            Process process = builder.start();
            String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            if (process.waitFor() != 0) {
                throw new AssertionError(output);
            }
        } catch (IOException | InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    /** Connects to the node, and runs the action that {@code next} holds, once, after the next request has returned. */
    static Store connectWithHook(AtomicReference<Runnable> next) {
        return Ashlar.builder().nodes(NODE).timeout(Duration.ofSeconds(60))
                .onCall(attempt -> Optional.ofNullable(next.getAndSet(null)).ifPresent(Runnable::run)).connect();
    }

    /** Returns bytes that cannot be compressed. */
    static byte[] randomBytes(int count) {
        byte[] bytes = new byte[count];
        new Random().nextBytes(bytes);
        return bytes;
    }

    static Duration timeLeft(Entry<?> entry) {
        return Duration.between(Instant.now(), entry.expires().orElseThrow());
    }

    static void waitUntil(BooleanSupplier condition) throws InterruptedException {
        Instant end = Instant.now().plus(PATIENCE);
        while (!condition.getAsBoolean()) {
            if (Instant.now().isAfter(end)) {
                throw new AssertionError("the condition did not become true within " + PATIENCE);
            }
            Thread.sleep(10);
        }
    }

    /** Starts the tasks together, each in its own thread, and returns their results. */
    static <T> List<T> inParallel(int count, IntFunction<T> task) {
        CyclicBarrier start = new CyclicBarrier(count);
        List<CompletableFuture<T>> results = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            int number = i;
            CompletableFuture<T> result = new CompletableFuture<>();
            results.add(result.orTimeout(PATIENCE.toSeconds(), TimeUnit.SECONDS));
            new Thread(() -> {
                try {
                    start.await();
                    result.complete(task.apply(number));
                } catch (Exception | AssertionError e) {
                    result.completeExceptionally(e);
                }
            }).start();
        }
        return results.stream().map(CompletableFuture::join).toList();
    }

    static void race(Runnable... tasks) {
        inParallel(tasks.length, number -> {
            tasks[number].run();
            return null;
        });
    }
}
