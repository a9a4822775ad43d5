package org.ashlar.spring.tests;

import static org.ashlar.spring.tests.Fixtures.HOUR;
import static org.ashlar.spring.tests.Fixtures.NODE;
import static org.ashlar.spring.tests.Fixtures.STORE;
import static org.ashlar.spring.tests.Fixtures.timeLeft;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.LockException;
import org.ashlar.client.Ashlar;
import org.ashlar.client.Consistency;
import org.ashlar.client.Store;
import org.ashlar.client.Table;
import org.ashlar.spring.AshlarLockProvider;
import org.junit.jupiter.api.Test;

class LockTest {
    private final String name = Fixtures.unique();
    private final AshlarLockProvider provider = new AshlarLockProvider(STORE, "locks");
    private final Table<byte[]> table = STORE.table("locks");

    private LockConfiguration lasting(Duration atMost, Duration atLeast) {
        return new LockConfiguration(Instant.now(), name, atMost, atLeast);
    }

    private Optional<SimpleLock> lock() {
        return provider.lock(lasting(HOUR, Duration.ZERO));
    }

    private void expireLock() throws InterruptedException {
        table.put(name, table.get(name).value(), Duration.ofMillis(1));
        Fixtures.waitUntil(() -> !table.exists(name));
    }

    @Test
    void oneOfManyCallersGetsTheLockAndUnlockingFreesIt() {
        assertThat(Fixtures.inParallel(16, i -> lock()).stream().flatMap(Optional::stream)).singleElement().satisfies(SimpleLock::unlock);
        assertThat(lock()).isPresent();
    }

    @Test
    void extendingLengthensTheLockAndUnlockingShortensItToItsMinimum() {
        SimpleLock extended = lock().orElseThrow().extend(Duration.ofDays(2), Duration.ofHours(5)).orElseThrow();
        assertThat(timeLeft(table.get(name))).isGreaterThan(Duration.ofDays(1));
        extended.unlock();
        assertThat(timeLeft(table.get(name))).isBetween(Duration.ofHours(4), Duration.ofHours(6));
        assertThat(lock()).isEmpty();
    }

    @Test
    void aHolderWhoseLockHasExpiredCannotReleaseOrExtendTheNextOne() throws InterruptedException {
        provider.lock(lasting(Duration.ZERO, Duration.ZERO));
        Fixtures.waitUntil(() -> !table.exists(name));
        SimpleLock first = lock().orElseThrow();
        expireLock();
        SimpleLock second = lock().orElseThrow();
        expireLock();
        assertThat(lock()).isPresent();
        first.unlock();
        assertThat(second.extend(Duration.ofDays(2), Duration.ZERO)).isEmpty();
        assertThat(timeLeft(table.get(name))).isLessThan(Duration.ofHours(2));
    }

    @Test
    void anInterruptedThreadReleasesItsLockAndStaysInterrupted() {
        SimpleLock lock = lock().orElseThrow();
        Thread.currentThread().interrupt();
        lock.unlock();
        assertThat(Thread.interrupted()).isTrue();
        assertThat(table.exists(name)).isFalse();
    }

    @Test
    void anAcquisitionWithAnUnknownOutcomeIsSettled() throws IOException {
        try (Relay relay = new Relay(NODE);
                Store store = Ashlar.builder().nodes(relay.address()).addresses(Map.of(NODE, relay.address())).timeout(Duration.ofMinutes(1)).connect()) {
            assertThat(store.table("locks").isSerial()).isTrue(); // The only request with the lock's name is then the write.
            relay.dropResponseTo(name, Thread.currentThread()::interrupt);
            Optional<SimpleLock> lock = new AshlarLockProvider(store, "locks").lock(lasting(HOUR, Duration.ZERO));
            assertThat(Thread.interrupted()).isTrue();
            assertThat(lock()).isEmpty();
            lock.orElseThrow().unlock();
            assertThat(lock()).isPresent();
        }
    }

    @Test
    void theStoresConsistencyLevelDoesNotApplyToLocks() {
        try (Store store = Ashlar.builder().nodes(NODE).consistency(Consistency.ONE).timeout(Duration.ofMinutes(1)).connect()) {
            assertThat(new AshlarLockProvider(store, "locks").lock(lasting(HOUR, Duration.ZERO))).isPresent();
        }
    }

    @Test
    void aTableThatIsNotSerialGrantsNoLock() {
        assertThatThrownBy(() -> new AshlarLockProvider(STORE, "cache").lock(lasting(HOUR, Duration.ZERO)))
                .isInstanceOf(LockException.class).hasMessageContaining("--resolver serial");
    }

    @Test
    void aLockThatHasExpiredBeforeItsWriteReturnsIsNotGranted() {
        AtomicReference<Runnable> afterNextRequest = new AtomicReference<>();
        try (Store store = Fixtures.connectWithHook(afterNextRequest)) {
            assertThat(store.table("locks").isSerial()).isTrue(); // The next request is then the write.
            afterNextRequest.set(() -> new CompletableFuture<>().completeOnTimeout("", 1100, TimeUnit.MILLISECONDS).join());
            assertThat(new AshlarLockProvider(store, "locks").lock(lasting(Duration.ofSeconds(1), Duration.ZERO))).isEmpty();
        }
    }

    @Test
    void anExtensionOutlastsAnOutageThatIsLongerThanTheStoresTimeout() throws IOException {
        AtomicInteger failedCalls = new AtomicInteger();
        try (Relay relay = new Relay(NODE);
                Store store = Ashlar.builder().nodes(relay.address()).addresses(Map.of(NODE, relay.address())).timeout(Duration.ofSeconds(2))
                        .around((call, tableName) -> (failure, timing) -> {
                            if (failure.isPresent() && failedCalls.incrementAndGet() == 2) {
                                relay.dropAllResponses(false);
                            }
                        }).connect()) {
            assertThat(store.table("locks").withTimeout(Duration.ofMinutes(1)).isSerial()).isTrue();
            SimpleLock lock = new AshlarLockProvider(store, "locks").lock(lasting(HOUR, Duration.ZERO)).orElseThrow();
            failedCalls.set(0);
            relay.dropAllResponses(true);
            SimpleLock extended = lock.extend(Duration.ofDays(2), Duration.ZERO).orElseThrow();
            assertThat(failedCalls).hasValueGreaterThan(1);
            assertThat(timeLeft(table.get(name))).isGreaterThan(Duration.ofDays(1));
            extended.unlock();
            assertThat(lock()).isPresent();
        }
    }
}
