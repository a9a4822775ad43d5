package org.ashlar.spring.tests;

import static org.ashlar.spring.tests.Fixtures.HOUR;
import static org.ashlar.spring.tests.Fixtures.JAVA;
import static org.ashlar.spring.tests.Fixtures.STORE;
import static org.ashlar.spring.tests.Fixtures.inParallel;
import static org.ashlar.spring.tests.Fixtures.randomBytes;
import static org.ashlar.spring.tests.Fixtures.unique;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.sql.Time;
import java.time.Duration;
import java.util.Arrays;
import java.util.Date;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.ashlar.client.Ashlar;
import org.ashlar.client.Consistency;
import org.ashlar.client.Entry;
import org.ashlar.client.RejectedException;
import org.ashlar.client.Store;
import org.ashlar.client.Table;
import org.ashlar.client.UnavailableException;
import org.ashlar.spring.AshlarCacheManager;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.springframework.cache.Cache;
import org.springframework.cache.interceptor.SimpleKey;

class CacheTest {
    record Pair(Object first, Object second) {}

    private final String namespace = unique();
    private final AshlarCacheManager manager = new AshlarCacheManager(STORE, "cache", namespace, JAVA, name -> HOUR);
    private final Cache cache = manager.getCache("prices");
    private final Table<byte[]> table = STORE.table("cache").withLatest();
    private final String teaKey = "spring:cache:" + namespace + ":prices:tea";

    @AfterEach
    void closeManager() {
        manager.close();
    }

    @Test
    void valuesAndNullsAreCachedAndEvicted() {
        cache.put("tea", 3);
        cache.put("milk", null);
        assertThat(cache.get("tea", Integer.class)).isEqualTo(3);
        assertThat(cache.get("milk", () -> "loaded")).isNull();
        assertThat(cache.putIfAbsent("milk", 1).get()).isNull();
        assertThat(cache.evictIfPresent("tea")).isTrue();
        assertThat(cache.evictIfPresent("tea")).isFalse();
        assertThat(cache.get("tea")).isNull();
    }

    @Test
    void clearRemovesOnlyItsOwnValues() {
        try (AshlarCacheManager other = new AshlarCacheManager(STORE, "cache", namespace + ":prices", JAVA, name -> null)) {
            List<Cache> neighbours = List.of(manager.getCache("prices:old"), manager.getCache("prices2"), other.getCache("prices"));
            neighbours.forEach(neighbour -> neighbour.put("tea", 1));
            IntStream.range(0, 30).forEach(key -> cache.put(key, key));
            assertThat(cache.invalidate()).isTrue();
            assertThat(cache.invalidate()).isFalse();
            assertThat(cache.get(7)).isNull();
            assertThat(neighbours).allMatch(neighbour -> neighbour.get("tea") != null);
        }
    }

    @Test
    void differentKeysNeverShareAValue() {
        List<Object> keys = List.of(new SimpleKey("a, b", "c"), new SimpleKey("a", "b, c"), new SimpleKey("a", null), new SimpleKey("a", "null"),
                SimpleKey.EMPTY, List.of(""), "[]", "", new Pair("a, second=b", "c"), new Pair("a", "b, second=c"), new int[] {1, 2}, new int[] {12},
                new Date(1), new Date(2), Map.of("a", 1), Map.of("a", 2), "x".repeat(20_000) + 1, "x".repeat(20_000) + 2, "\ud800", "\ud801",
                ByteBuffer.wrap(new byte[] {1}), ByteBuffer.wrap(new byte[] {2}), new SimpleKey("a", "b"), List.of("a", "b"), Set.of("a", "b"),
                List.of(), Optional.empty(), Map.entry("a=b", "c"), Map.entry("a", "b=c"), new Time(1000), new Time(86_401_000));
        keys.forEach(key -> cache.put(key, keys.indexOf(key)));
        keys.forEach(key -> assertThat(cache.get(key, Integer.class)).isEqualTo(keys.indexOf(key)));
    }

    @Test
    void equalSetsAreTheSameKey() {
        cache.put(new LinkedHashSet<>(List.of("a", "b")), 1);
        assertThat(cache.get(new LinkedHashSet<>(List.of("b", "a")), Integer.class)).isEqualTo(1);
    }

    @Test
    void aKeyWithOnlyTheDefaultToStringIsRejected() {
        Object part = new Object();
        for (Object key : List.of(part, new SimpleKey("a", part), new Pair("a", part), Optional.of(part), Map.of("a", part))) {
            assertThatThrownBy(() -> cache.get(key)).isInstanceOf(IllegalArgumentException.class).hasMessageContaining("toString");
        }
    }

    @Test
    void anUnreadableValueIsAMissAndCanBeReplaced() {
        for (byte[] data : List.of(new byte[0], new byte[] {1, 2, 3}, new byte[] {2, 2, 3}, new byte[] {'x'})) {
            table.put(teaKey, data);
            assertThat(cache.get("tea")).isNull();
            assertThat(cache.putIfAbsent("tea", 3)).isNull();
            assertThat(cache.get("tea", Integer.class)).isEqualTo(3);
        }
    }

    @Test
    void aLargeValueIsCompressedAndOneThatIsTooLargeEvictsTheOldOne() {
        cache.put("tea", "green ".repeat(50_000));
        assertThat(cache.get("tea", String.class)).hasSize(300_000);
        cache.put("tea", randomBytes(11_000));
        assertThat(cache.get("tea")).isNull();
        assertThat(cache.get("tea", () -> randomBytes(11_000))).hasSize(11_000);
        assertThatThrownBy(() -> cache.putIfAbsent("tea", randomBytes(11_000))).isInstanceOf(RejectedException.class);
    }

    @Test
    void valuesNeverExpireIfTheirTtlExceedsTheLongestOne() {
        try (var lasting = new AshlarCacheManager(STORE, "cache", namespace, JAVA, name -> Duration.ofSeconds(99_999_999_999L))) {
            lasting.getCache("prices").put("tea", 3);
        }
        assertThat(cache.get("tea", Integer.class)).isEqualTo(3);
        assertThat(table.get(teaKey).expires()).isEmpty();
    }

    @Test
    void anOlderSiblingCannotReappearAfterTheLatestHasExpired() {
        Entry<byte[]> missing = table.get(teaKey);
        cache.put("milk", "new");
        cache.put("tea", "old");
        table.save(missing, table.get(teaKey.replace(":tea", ":milk")).value(), Duration.ofMinutes(10));
        assertThat(cache.get("tea", String.class)).isEqualTo("new");
        assertThat(table.get(teaKey).exists()).isFalse();
    }

    @Test
    void aHitReplacesTheSiblingsThatConcurrentFillsHaveLeft() {
        for (List<String> values : List.of(List.of("green", "black", "white"), List.of("green", "green", "green"))) {
            cache.evict("tea");
            Entry<byte[]> missing = table.get(teaKey);
            for (String value : values) {
                cache.put("milk", value);
                table.save(missing, table.get(teaKey.replace(":tea", ":milk")).value(), HOUR);
            }
            assertThat(table.get(teaKey).versions()).isEqualTo(3);
            assertThat(cache.get("tea", String.class)).isEqualTo(values.get(2));
            assertThat(table.get(teaKey).versions()).isEqualTo(1);
            assertThat(Fixtures.timeLeft(table.get(teaKey))).isBetween(Duration.ofMinutes(50), HOUR);
            assertThat(cache.get("tea", String.class)).isEqualTo(values.get(2));
        }
    }

    @Test
    void aTableAtItsQuotaCachesNothingNewAndFailsNoCall() throws InterruptedException {
        String name = "t" + namespace.substring(0, 8);
        Fixtures.manageTable("create " + name + " --quota-bytes 1KiB");
        try (AshlarCacheManager small = new AshlarCacheManager(STORE, name, namespace, JAVA, any -> HOUR)) {
            Cache full = small.getCache("prices");
            full.put("tea", 1);
            Fixtures.waitUntil(() -> {
                String key = unique();
                full.put(key, randomBytes(5000));
                return full.get(key) == null;
            });
            assertThat(full.get("milk", () -> "loaded")).isEqualTo("loaded");
            full.put("tea", randomBytes(5000));
            assertThat(full.get("tea")).isNull();
        }
    }

    @Test
    void anInvalidRequestOfAnotherKindIsAnError() {
        try (Store tooStrict = Ashlar.builder().nodes(Fixtures.NODE).timeout(Duration.ofSeconds(60)).consistency(Consistency.EACH_QUORUM).connect();
                AshlarCacheManager refused = new AshlarCacheManager(tooStrict, "cache", namespace, JAVA, any -> HOUR)) {
            assertThatThrownBy(() -> refused.getCache("prices").put("tea", 1)).isInstanceOf(RejectedException.class);
        }
    }

    @Test
    void whileTheClusterIsSilentReadsAndPutsSendNothingButEvictionsAreTried() throws IOException, InterruptedException {
        List<String> calls = new CopyOnWriteArrayList<>();
        try (Relay relay = new Relay(Fixtures.NODE);
                Store store = Ashlar.builder().nodes(relay.address()).addresses(Map.of(Fixtures.NODE, relay.address())).around((call, tableName) -> {
                    calls.add(call);
                    return (failure, timing) -> {};
                }).connect();
                AshlarCacheManager relayed = new AshlarCacheManager(store, "cache", namespace, JAVA, name -> HOUR)) {
            Cache prices = relayed.getCache("prices");
            cache.put("tea", 3);
            relay.dropAllResponses(true);
            assertThatThrownBy(() -> prices.get("tea")).isInstanceOf(UnavailableException.class);
            Fixtures.waitUntil(() -> calls.stream().filter("getMany"::equals).count() > 1);
            calls.clear();
            assertThatThrownBy(() -> prices.get("tea")).isInstanceOf(UnavailableException.class);
            assertThatThrownBy(() -> prices.put("tea", 4)).isInstanceOf(UnavailableException.class);
            assertThatThrownBy(() -> prices.evict("milk")).isInstanceOf(UnavailableException.class);
            assertThat(calls).filteredOn(call -> !call.equals("getMany")).containsExactly("remove");
            relay.dropAllResponses(false);
            Fixtures.waitUntil(() -> catchThrowable(() -> assertThat(prices.get("tea", Integer.class)).isEqualTo(3)) == null);
        }
    }

    @Test
    void concurrentLoadsShareOneCall() {
        AtomicInteger calls = new AtomicInteger();
        assertThat(inParallel(16, i -> cache.get("tea", () -> {
            Thread.sleep(50);
            return calls.incrementAndGet();
        }))).containsOnly(1);
    }

    @Test
    void aFailedLoadIsReportedAndNotCached() {
        assertThatThrownBy(() -> cache.get("tea", () -> {
            throw new IOException("no tea");
        })).isInstanceOf(Cache.ValueRetrievalException.class).hasCauseInstanceOf(IOException.class);
        assertThat(cache.get("tea", () -> cache.get("tea", () -> "loaded by a nested call"))).isEqualTo("loaded by a nested call");
    }

    @Test
    void aValueThatWasEvictedDuringItsLoadIsNotStored() {
        assertThat(cache.get("tea", () -> {
            cache.evict("tea");
            return "out of date";
        })).isEqualTo("out of date");
        assertThat(cache.get("tea")).isNull();
    }

    @Test
    void retrieveDistinguishesAMissFromACachedNull() {
        assertThat(cache.retrieve("tea").join()).isNull();
        assertThat(cache.retrieve("tea", () -> CompletableFuture.<Object>completedFuture(null)).join()).isNull();
        assertThat(((Cache.ValueWrapper) cache.retrieve("tea").join()).get()).isNull();
    }

    @Test
    void concurrentRetrievalsShareOneLoadWhichOneCallerCannotCancel() {
        AtomicInteger calls = new AtomicInteger();
        CompletableFuture<String> load = new CompletableFuture<>();
        List<CompletableFuture<String>> results = IntStream.range(0, 100).mapToObj(i -> cache.retrieve("tea", () -> {
            calls.incrementAndGet();
            return load;
        })).toList();
        results.get(0).cancel(true);
        load.complete("green");
        assertThat(results.stream().skip(1).map(CompletableFuture::join)).containsOnly("green");
        assertThat(calls).hasValue(1);
    }

    @Test
    void aFailedRetrievalIsReportedAndNotCached() {
        assertThatThrownBy(() -> cache.retrieve("tea", () -> {
            throw new ArithmeticException();
        }).join()).hasCauseInstanceOf(ArithmeticException.class);
        assertThat(cache.retrieve("tea", () -> CompletableFuture.completedFuture("green")).join()).isEqualTo("green");
    }

    @Test
    void putIfAbsentHasOneWinnerInASerialTable() {
        try (AshlarCacheManager serial = new AshlarCacheManager(STORE, "locks", namespace, JAVA, name -> HOUR)) {
            List<Cache.ValueWrapper> results = inParallel(16, i -> serial.getCache("seats").putIfAbsent("12A", i));
            assertThat(results).filteredOn(Objects::isNull).hasSize(1);
            assertThat(serial.getCache("seats").get("12A", Integer.class)).isEqualTo(results.indexOf(null));
        }
    }

    @Test
    void aValueThatWasEvictedWhileItWasBeingStoredIsRemoved() {
        AtomicReference<Runnable> afterNextRequest = new AtomicReference<>();
        try (Store store = Fixtures.connectWithHook(afterNextRequest);
                AshlarCacheManager hooked = new AshlarCacheManager(store, "cache", namespace, JAVA, name -> HOUR)) {
            Cache prices = hooked.getCache("prices");
            prices.get("tea", () -> {
                afterNextRequest.set(() -> CompletableFuture.runAsync(() -> prices.evict("tea")).join()); // That request is the put's read.
                return "out of date";
            });
            assertThat(prices.get("tea")).isNull();
        }
    }

    @Test
    void thoseWhoWaitForAnInterruptedLoaderLoadAgain() throws Exception {
        FutureTask<String> waiter = new FutureTask<>(() -> cache.get("tea", () -> "green"));
        Thread thread = new Thread(waiter);
        assertThatThrownBy(() -> cache.get("tea", () -> {
            thread.start();
            Fixtures.waitUntil(() -> Arrays.stream(thread.getStackTrace())
                    .anyMatch(frame -> frame.getClassName().endsWith(".AshlarCache") && frame.getMethodName().equals("await")));
            throw new InterruptedException();
        })).hasCauseInstanceOf(InterruptedException.class);
        assertThat(Thread.interrupted()).isTrue();
        assertThat(waiter.get()).isEqualTo("green");
    }

    @Test
    void anUnserializableValueEvictsTheOldOne() {
        cache.put("tea", 3);
        assertThatThrownBy(() -> cache.put("tea", new Object())).hasMessageContaining("cannot serialize");
        assertThat(cache.get("tea")).isNull();
    }
}
