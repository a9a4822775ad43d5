package org.ashlar.tests;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.ashlar.client.Ashlar;
import org.ashlar.client.AshlarException;
import org.ashlar.client.Attempt;
import org.ashlar.client.Entry;
import org.ashlar.client.ErrorCode;
import org.ashlar.client.Increment;
import org.ashlar.client.KeyTakenException;
import org.ashlar.client.Keys;
import org.ashlar.client.OutOfBoundsException;
import org.ashlar.client.Page;
import org.ashlar.client.Range;
import org.ashlar.client.RejectedException;
import org.ashlar.client.SiblingsException;
import org.ashlar.client.Store;
import org.ashlar.client.Table;
import org.ashlar.client.Values;

/**
 * Checks the parts of the API that the shared suite does not reach. tests/process/cases_java.py runs it against a real node, which has
 * the serial table "serial" and the table "grouped" with key groups.
 */
public final class RealNode {
    private static final Duration HOUR = Duration.ofHours(1);

    private RealNode() {}

    /** Throws an AssertionError if a check fails. */
    public static void main(String[] arguments) throws Exception {
        try (Store store = Ashlar.builder().timeout(Duration.ofSeconds(30)).connect()) {
            checkKeysAndValues(store);
            checkSiblings(store.table("default", Values.text()));
            checkKeyGroups(store.table("grouped", Values.text()));
            checkSerialTable(store.table("serial", Values.text()));
            checkInterruptedRemoval(store.table("default", Values.text()));
        }
        for (Thread thread : Thread.getAllStackTraces().keySet()) {
            if (thread.getName().startsWith("ashlar-")) {
                thread.join(5000); // An idle thread would end by itself only after ten seconds.
                expect(false, thread.isAlive());
            }
        }
        for (String nodes : List.of("", "db1:port", "db1:70000", "http://db1", "memory://")) {
            expectFailure(RejectedException.class, () -> Ashlar.connect(nodes));
        }
        Ashlar.connect("::1,[::1],[::1]:7000, db1").close();
    }

    private static void checkKeysAndValues(Store store) {
        Table<byte[]> bytes = store.table("default");
        Table<String> text = store.table("default", Values.text());
        byte[] binary = {'k', 0, (byte) 0xFF, (byte) 0xED, (byte) 0xB2, (byte) 0x80, (byte) 0xC3};
        String unicode = "k" + Character.toString(0x1F375) + Character.toString(0xFFFD);
        bytes.put(Keys.fromBytes(binary), binary);
        text.put(unicode, unicode);
        expect(Set.of(Keys.fromBytes(binary), unicode), Set.copyOf(text.keys("k").toList()));
        expect(true, Arrays.equals(binary, Keys.toBytes(Keys.fromBytes(binary))));
        expect(unicode, text.get(unicode).value());
        expectFailure(RejectedException.class, () -> text.get(Keys.fromBytes(binary)));
        expectFailure(RejectedException.class, () -> text.put(unicode.substring(0, 2), "half a character in the key"));
        expectFailure(RejectedException.class, () -> text.put("half a character in the value", unicode.substring(0, 2)));

        byte[] large = new byte[900_000];
        ThreadLocalRandom.current().nextBytes(large);
        bytes.put("large", large, Duration.ofMillis(3_600_250));
        Entry<byte[]> entry = bytes.get("large");
        expect(true, Arrays.equals(large, entry.value()));
        expect(36_002L, Duration.between(entry.written().orElseThrow(), entry.expires().orElseThrow()).toMillis() / 100);
        expect(true, bytes.touch("large", HOUR.multipliedBy(2)).expires().orElseThrow().isAfter(entry.expires().orElseThrow()));
        expect(List.of(true, false, false), List.of(bytes.exists("large"), bytes.exists("missing"), bytes.isSerial()));
        expectFailure(NoSuchElementException.class, () -> bytes.get("missing").value());
        expectFailure(RejectedException.class, () -> bytes.put("a", large, ChronoUnit.FOREVER.getDuration()));
        expect(ErrorCode.NOT_FOUND, expectFailure(RejectedException.class, () -> store.table("missing").exists("a")).code());
    }

    private static void checkSiblings(Table<String> table) {
        Entry<String> missing = table.get("cup");
        table.save(missing, "tea");
        table.save(missing, "milk");
        Entry<String> scanned = table.scan("cup").findFirst().orElseThrow();
        expect(Set.of("tea", "milk"), Set.copyOf(scanned.siblings()));
        expectFailure(SiblingsException.class, scanned::value);
        table.save(expectFailure(SiblingsException.class, () -> table.get("cup")).entry(), "both");
        expect("both", table.get("cup").value());
    }

    private static void checkKeyGroups(Table<String> table) {
        Map<String, String> values = new TreeMap<>();
        for (int i = 1000; i < 2200; i++) {
            values.put("ann/" + i, "value " + i);
        }
        table.putMany(values);
        table.put("bob/1000", "kept");
        List<String> keys = List.copyOf(values.keySet());
        expect(List.copyOf(values.values()), table.scan("ann/").map(Entry::value).toList());
        Range newest = Range.prefix("ann/").reversed().limit(2);
        Page<String> second = table.page(newest, table.page(newest, null).next().orElseThrow());
        expect(List.of("ann/2197", "ann/2196"), second.entries().stream().map(Entry::key).toList());
        expect(100L, table.removeMany(keys.subList(0, 100)));
        expect(1100L, table.removeAll(Range.prefix("ann/")));
        expect(List.of("bob/1000"), table.keys(Range.all()).toList());
    }

    private static void checkSerialTable(Table<String> table) throws Exception {
        expect(true, table.isSerial());
        Entry<String> first = table.create("seat", "ann", HOUR);
        expectFailure(KeyTakenException.class, () -> table.create("seat", "bob"));
        Entry<String> second = table.saveIfUnchanged(first, "cat").orElseThrow();
        expect(true, table.get("seat").expires().isPresent());
        expect(List.of(false, false, true), List.of(table.saveIfUnchanged(first, "dan").isPresent(), table.remove(first), table.remove(second)));

        Increment limited = Increment.by(2).max(3).ttl(HOUR);
        expect(true, table.increment("used", limited).expiresIn().isPresent());
        OutOfBoundsException refusal = expectFailure(OutOfBoundsException.class, () -> table.increment("used", limited));
        expect(List.of(2L, true), List.of(refusal.value(), refusal.expiresIn().isPresent()));

        ExecutorService threads = Executors.newFixedThreadPool(8);
        try {
            Callable<Entry<String>> append = () -> table.update("tally", tally -> tally.orElse("") + "I");
            for (Future<Entry<String>> result : threads.invokeAll(Collections.nCopies(40, append))) {
                result.get();
            }
        } finally {
            threads.shutdown();
        }
        expect("I".repeat(40), table.get("tally").value());
    }

    /** A removal is interrupted while several threads work on it. Each key that it does not report as failed must be gone. */
    private static void checkInterruptedRemoval(Table<String> table) {
        Map<String, String> values = new TreeMap<>();
        for (int i = 0; i < 300; i++) {
            values.put("doomed-" + i, "tea");
        }
        table.putMany(values);
        Thread caller = Thread.currentThread();
        AtomicInteger removes = new AtomicInteger();
        Consumer<Attempt> interrupter = attempt -> {
            if (attempt.call().equals("remove") && removes.incrementAndGet() == 30) {
                caller.interrupt();
            }
        };
        try (Store store = Ashlar.builder().timeout(Duration.ofSeconds(30)).onCall(interrupter).connect()) {
            AshlarException failure = expectFailure(AshlarException.class, () -> store.table(table.name()).removeMany(values.keySet()));
            expect(List.of(true, true), List.of(Thread.interrupted(), failure.getCause() instanceof InterruptedException));
            expect(true, failure.failedKeys().keySet().containsAll(table.keys("doomed-").toList()));
            expect(true, failure.failedKeys().size() <= 270);
        }
    }

    private static void expect(Object expected, Object actual) {
        if (!expected.equals(actual)) {
            throw new AssertionError("expected " + expected + ", but got " + actual);
        }
    }

    private static <E extends RuntimeException> E expectFailure(Class<E> type, Runnable call) {
        try {
            call.run();
        } catch (RuntimeException e) {
            if (type.isInstance(e)) {
                return type.cast(e);
            }
            throw e;
        }
        throw new AssertionError("expected " + type.getSimpleName());
    }
}
