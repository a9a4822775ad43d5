package org.ashlar.spring.tests;

import static org.ashlar.spring.tests.Fixtures.JAVA;
import static org.ashlar.spring.tests.Fixtures.STORE;
import static org.ashlar.spring.tests.Fixtures.randomBytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.ashlar.client.Ashlar;
import org.ashlar.client.Store;
import org.ashlar.client.UnavailableException;
import org.ashlar.spring.AshlarSessionRepository;
import org.junit.jupiter.api.Test;
import org.springframework.session.Session;

/** Tests saves in several parts that other saves overtake. With two large attributes, the first two writes are parts and the third is the head. */
class OvertakenSaveTest {
    private final String namespace = Fixtures.unique();
    private final Sessions sessions = open(STORE, namespace);
    private final Sessions fast = FastClock.open(STORE, namespace);
    private final String id = sessions.create(Map.of("cart", "tea"));

    private static Sessions open(Store store, String namespace) {
        return Sessions.of(new AshlarSessionRepository(store, "sessions", null, namespace, JAVA));
    }

    static void setLargeAttributes(Session session) {
        List.of("first", "second").forEach(name -> session.setAttribute(name, randomBytes(6000)));
    }

    /** Runs a request. Each action runs in another thread, while the save waits after the write with that number. */
    static void saveWithPauses(String namespace, String id, Consumer<Session> change, Map<Integer, Runnable> actions) {
        AtomicInteger writes = new AtomicInteger();
        AtomicInteger completed = new AtomicInteger();
        try (Store store = Ashlar.builder().nodes(Fixtures.NODE).timeout(Duration.ofMinutes(1)).onCall(attempt -> {
            if (attempt.call().equals("put") && !attempt.failed() && actions.containsKey(writes.incrementAndGet())) {
                CompletableFuture.runAsync(actions.get(writes.get())).join();
                completed.incrementAndGet();
            }
        }).connect()) {
            open(store, namespace).request(id, change);
        }
        assertThat(completed).hasValue(actions.size());
    }

    private Runnable saving(Sessions instance, int times) {
        return () -> IntStream.range(0, times).forEach(i -> instance.request(id, session -> session.setAttribute("other", Fixtures.unique())));
    }

    @Test
    void aLargeSaveSurvivesASaveWithAFastClockAfterAnyOfItsWrites() {
        for (int write = 1; write <= 5; write++) {
            sessions.request(id, session -> List.of("first", "second", "other").forEach(session::removeAttribute));
            saveWithPauses(namespace, id, OvertakenSaveTest::setLargeAttributes, Map.of(write, saving(fast, 1)));
            assertThat(sessions.attributes(id)).containsOnlyKeys("cart", "first", "second", "other");
        }
    }

    @Test
    void theSessionStaysUsableDuringALongPauseOfALargeSaveWhichThenTakesEffect() {
        saveWithPauses(namespace, id, OvertakenSaveTest::setLargeAttributes, Map.of(1, saving(fast, 1), 3, saving(sessions, 60)));
        assertThat(sessions.attributes(id)).containsOnlyKeys("cart", "first", "second", "other");
    }

    @Test
    void anOvertakenSaveThatFailsAfterItsHeadChangesNothingAndItsSiblingsAreDropped() {
        Thread saver = Thread.currentThread();
        assertThatThrownBy(() -> saveWithPauses(namespace, id, OvertakenSaveTest::setLargeAttributes, Map.of(1, saving(fast, 1), 3, saver::interrupt)))
                .isInstanceOf(UnavailableException.class);
        Thread.interrupted();
        assertThat(sessions.attributes(id)).containsOnlyKeys("cart", "other");
        saving(sessions, 60).run();
        assertThat(STORE.table("sessions").withLatest().get("spring:session:" + namespace + ":" + id).siblings()).hasSize(1);
    }

    @Test
    void aSmallSaveSurvivesTheRemovalOfItsPartsAttributeAndOfThatTombstone() {
        sessions.request(id, OvertakenSaveTest::setLargeAttributes);
        saveWithPauses(namespace, id, session -> session.setAttribute("cart", "milk"), Map.of(2, () -> {
            sessions.request(id, session -> session.removeAttribute("first"));
            saving(fast, 1).run();
        }));
        assertThat(sessions.attributes(id)).containsOnlyKeys("cart", "second", "other").containsEntry("cart", "milk");
    }

    @Test
    void noOrderOfSavesWithAFastClockLosesAChange() {
        Sessions slow = open(Interleaving.STORE, namespace);
        List<Sessions> others = List.of(FastClock.open(Interleaving.STORE, namespace), open(Interleaving.STORE, namespace));
        for (int seed = 0; seed < 60; seed++) {
            String shared = sessions.create(Map.of());
            Interleaving.run(seed, () -> slow.request(shared, OvertakenSaveTest::setLargeAttributes),
                    () -> addTwoAttributes(others.get(0), shared), () -> addTwoAttributes(others.get(1), shared));
            assertThat(sessions.attributes(shared)).as("seed %d", seed).hasSize(6);
        }
    }

    private static void addTwoAttributes(Sessions instance, String id) {
        for (int i = 0; i < 2; i++) {
            instance.request(id, session -> {
                assertThat(session.getAttributeNames().contains("first")).isEqualTo(session.getAttributeNames().contains("second"));
                session.setAttribute(Fixtures.unique(), 1);
            });
        }
    }
}
