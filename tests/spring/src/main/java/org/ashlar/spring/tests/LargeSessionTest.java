package org.ashlar.spring.tests;

import static org.ashlar.spring.tests.Fixtures.JAVA;
import static org.ashlar.spring.tests.Fixtures.STORE;
import static org.ashlar.spring.tests.Fixtures.inParallel;
import static org.ashlar.spring.tests.Fixtures.randomBytes;
import static org.ashlar.spring.tests.Fixtures.timeLeft;
import static org.ashlar.spring.tests.Fixtures.unique;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.ashlar.client.Ashlar;
import org.ashlar.client.Entry;
import org.ashlar.client.RejectedException;
import org.ashlar.client.Store;
import org.ashlar.client.Table;
import org.ashlar.spring.AshlarSessionRepository;
import org.junit.jupiter.api.Test;
import org.springframework.session.Session;

/** Tests sessions that exceed the nodes' limit of 10 KiB for one value. */
class LargeSessionTest {
    private final String namespace = unique();
    private final Sessions sessions = open(STORE, "sessions");
    private final Table<byte[]> table = STORE.table("sessions").withLatest();
    private final Map<String, Object> expected = new HashMap<>();

    private Sessions open(Store store, String tableName) {
        return Sessions.of(new AshlarSessionRepository(store, tableName, "session-index", namespace, JAVA));
    }

    private Entry<byte[]> stored(String id) {
        return table.get("spring:session:" + namespace + ":" + id);
    }

    private static String incompressible(int bytes) {
        return Base64.getEncoder().encodeToString(randomBytes(bytes));
    }

    private Consumer<Session> setting(String name, Object value) {
        expected.put(name, value);
        return session -> session.setAttribute(name, value);
    }

    /** Stores the writes of several requests as siblings, as if all had read the session at the same moment. */
    private void collide(String id, List<Consumer<Session>> requests) {
        Entry<byte[]> original = stored(id);
        List<byte[]> written = new ArrayList<>();
        for (Consumer<Session> request : requests) {
            sessions.request(id, request);
            written.addAll(stored(id).siblings());
            replace(id, original.siblings());
        }
        replace(id, written);
    }

    private void replace(String id, List<byte[]> siblings) {
        Entry<byte[]> read = stored(id);
        siblings.forEach(sibling -> table.withMergedLimit().save(read, sibling));
    }

    /** Returns a session to which concurrent requests have each added 4,000 bytes. */
    private String mergedFrom(int requests) {
        expected.put(Sessions.USER, "ann");
        String id = sessions.create(expected);
        collide(id, IntStream.range(0, requests).mapToObj(i -> setting("large" + i, incompressible(4000))).toList());
        return id;
    }

    @Test
    void aSessionThatHasMergedBeyondTheLimitAcceptsChangesAndBecomesOneValue() {
        String id = mergedFrom(3);
        for (int i = 0; i < 20; i++) {
            sessions.request(id, setting("item" + i, i));
            assertThat(sessions.attributes(id)).isEqualTo(expected);
            assertThat(stored(id).siblings()).hasSize(1);
        }
        sessions.request(id, session -> session.removeAttribute("large1"));
        expected.remove("large1");
        assertThat(sessions.attributes(id)).isEqualTo(expected);
        assertThat(stored(id).siblings()).hasSize(1);
    }

    @Test
    void aSessionBeyondItsMaximumSizeCannotGrowButCanBeChangedAndLoggedInAndOut() {
        String id = mergedFrom(12);
        assertThatThrownBy(() -> sessions.request(id, session -> session.setAttribute("more", "tea")))
                .isInstanceOf(RejectedException.class)
                .hasMessageContaining("over its maximum of 40960 (4 times limits.entry_bytes): store less in the session");
        sessions.request(id, setting("large0", incompressible(4000)));
        String newId = sessions.request(id, setting("login", incompressible(3000)).andThen(Session::changeSessionId));
        assertThat(sessions.attributes(newId)).isEqualTo(expected);
        assertThat(sessions.repository().findByPrincipalName("ann")).containsOnlyKeys(newId);
        assertThat(sessions.attributes(id)).isNull();
        sessions.repository().deleteById(newId);
        assertThat(sessions.attributes(newId)).isNull();
        assertThat(stored(newId).siblings()).hasSize(1);
    }

    @Test
    void concurrentRequestsOfAHundredInstancesLoseNoAttribute() {
        String id = mergedFrom(3);
        List<Session> requests = IntStream.range(0, 100).mapToObj(i -> sessions.begin(id)).toList();
        List<Consumer<Session>> changes = IntStream.range(0, 100).mapToObj(i -> setting("item" + i, i)).toList();
        inParallel(requests.size(), i -> open(STORE, "sessions").finish(requests.get(i), changes.get(i)));
        assertThat(sessions.attributes(id)).isEqualTo(expected);
    }

    @Test
    void concurrentRequestsInOneProcessDoNotEachLeaveASibling() {
        String id = sessions.request(mergedFrom(3), setting("cart", "tea"));
        List<Session> requests = IntStream.range(0, 20).mapToObj(i -> sessions.begin(id)).toList();
        List<Consumer<Session>> changes = IntStream.range(0, 20).mapToObj(i -> setting("item" + i, i)).toList();
        inParallel(requests.size(), i -> sessions.finish(requests.get(i), changes.get(i)));
        assertThat(sessions.attributes(id)).isEqualTo(expected);
        assertThat(stored(id).siblings()).hasSize(1);
    }

    @Test
    void aSaveSucceedsIfItsResponseIsLost() throws IOException {
        String id = mergedFrom(3);
        try (Relay relay = new Relay(Fixtures.NODE);
                Store store = Ashlar.builder().nodes(relay.address()).addresses(Map.of(Fixtures.NODE, relay.address()))
                        .timeout(Duration.ofMinutes(1)).connect()) {
            Sessions relayed = Sessions.of(new AshlarSessionRepository(store, "sessions", null, namespace, JAVA));
            Session session = relayed.begin(id);
            AtomicInteger lost = new AtomicInteger();
            relay.dropResponseTo("put", () -> {
                lost.incrementAndGet();
                relay.closeConnections();
            });
            relayed.finish(session, setting("cart", "tea"));
            assertThat(lost).hasValue(1);
        }
        assertThat(sessions.attributes(id)).isEqualTo(expected);
    }

    @Test
    void aRemovalReachesTheNewIdIfTheSessionMovesBetweenTheReadAndTheWrite() {
        for (int largeAttributes : new int[] {1, 4}) {
            String id = mergedFrom(largeAttributes);
            AtomicReference<Runnable> afterNextRequest = new AtomicReference<>();
            AtomicReference<String> newId = new AtomicReference<>();
            try (Store store = Fixtures.connectWithHook(afterNextRequest)) {
                Sessions hooked = open(store, "sessions");
                Session session = hooked.begin(id);
                afterNextRequest.set(() -> newId.set(sessions.request(id, Session::changeSessionId)));
                hooked.finish(session, one -> one.removeAttribute("large0"));
            }
            expected.remove("large0");
            assertThat(sessions.attributes(newId.get())).isEqualTo(expected);
        }
    }

    @Test
    void aSessionAtTheLimitOfSiblingsAcceptsAChange() {
        String id = mergedFrom(3);
        collide(id, IntStream.range(0, 101).mapToObj(i -> setting("item" + i, i)).toList());
        assertThat(stored(id).siblings()).hasSizeGreaterThan(100);
        sessions.request(id, setting("cart", "tea"));
        assertThat(sessions.attributes(id)).isEqualTo(expected);
        assertThat(stored(id).siblings()).hasSize(1);
    }

    /** Sets attributes that together exceed the limit. */
    private static Consumer<Session> largeChange(String prefix) {
        List<String> values = IntStream.range(0, 3).mapToObj(i -> incompressible(6000)).toList();
        return session -> IntStream.range(0, values.size()).forEach(i -> session.setAttribute(prefix + i, values.get(i)));
    }

    @Test
    void aSaveStartsAgainIfConcurrentSavesHaveLeftNoRoomForIt() {
        String id = mergedFrom(3);
        AtomicReference<Runnable> afterNextRequest = new AtomicReference<>();
        try (Store store = Fixtures.connectWithHook(afterNextRequest)) {
            Sessions hooked = open(store, "sessions");
            Session session = hooked.begin(id);
            Entry<byte[]> read = stored(id);
            Runnable fill = () -> List.of(1_000_000, 100_000, 10_000, 1000).forEach(bytes -> assertThatThrownBy(() -> IntStream.range(0, 20)
                    .forEach(i -> table.withMergedLimit().addSibling(read, new byte[bytes]))).isInstanceOf(RejectedException.class));
            afterNextRequest.set(() -> afterNextRequest.set(fill)); // The save reads again once it is its turn.
            hooked.finish(session, setting("cart", incompressible(4000)));
        }
        assertThat(sessions.attributes(id)).isEqualTo(expected);
        assertThat(stored(id).versions()).isEqualTo(1);
    }

    @Test
    void concurrentSavesOfLargeChangesBecomeVisibleAsAWholeAndLoseNothing() {
        for (int seed = 0; seed < 40; seed++) {
            String id = sessions.create(Map.of());
            // Each request has its own repository, because the saves of one repository would take turns.
            Function<Consumer<Session>, Runnable> request = change -> () -> open(Interleaving.STORE, "sessions").request(id, change);
            Interleaving.run(seed, request.apply(largeChange("first")), request.apply(largeChange("second")), request.apply(session -> {
                assertThat(session.getAttributeNames().size()).isIn(0, 3, 6);
                session.setAttribute("cart", "tea");
            }));
            assertThat(sessions.attributes(id).keySet()).as("seed %d", seed).hasSize(7);
        }
    }

    @Test
    void eachSaveIsOneWrite() {
        AtomicInteger writes = new AtomicInteger();
        try (Store store = Ashlar.builder().nodes(Fixtures.NODE).timeout(Duration.ofMinutes(1))
                .onCall(attempt -> writes.addAndGet(attempt.call().equals("put") ? 1 : 0)).connect()) {
            Sessions counted = open(store, "sessions");
            String id = counted.request(counted.create(Map.of()), largeChange("large"));
            assertThat(counted.attributes(counted.request(id, session -> session.setAttribute("cart", "tea")))).hasSize(4);
        }
        assertThat(writes).hasValue(3);
    }

    @Test
    void aDroppedTombstoneStillKeepsItsAttributeRemovedAndRemovesNoOther() {
        String name = "a name that is too long for a tombstone".repeat(40);
        String id = sessions.request(mergedFrom(3), session -> session.setAttribute(name, 1));
        collide(id, List.of(session -> session.removeAttribute(name), setting("cart", "tea")));
        assertThat(sessions.attributes(id)).isEqualTo(expected);
        assertThat(sessions.attributes(sessions.request(id, setting("cart", "milk")))).isEqualTo(expected);
    }

    @Test
    void aSessionOfManySmallAttributesAcceptsChangesAfterManyRemovals() {
        IntStream.range(0, 700).forEach(i -> expected.put(unique(), i));
        String id = sessions.create(expected);
        List<String> removed = expected.keySet().stream().limit(50).toList();
        removed.forEach(expected::remove);
        sessions.request(id, session -> removed.forEach(session::removeAttribute));
        assertThat(sessions.attributes(sessions.request(id, setting("cart", "tea")))).isEqualTo(expected);
    }

    @Test
    void aLargeSessionKeepsItsExpiryWhenAnotherUserChangesTheSession() {
        String id = sessions.request(mergedFrom(3), session -> session.setMaxInactiveInterval(Duration.ofDays(1)));
        Entry<byte[]> read = stored(id);
        read.siblings().forEach(part -> table.withMergedLimit().save(read, part, Duration.ofMinutes(20)));
        sessions.finish(sessions.repository().findById(id), setting("expired", true));
        assertThat(sessions.attributes(id)).isEqualTo(expected);
        assertThat(timeLeft(table.withMerge(siblings -> siblings.get(0)).get(read.key()))).isLessThan(Duration.ofMinutes(21));
    }

    @Test
    void aTableWithVectorClocksKeepsALargeSession() {
        Sessions withClocks = open(STORE, "clocks");
        String id = withClocks.create(Map.of());
        for (int i = 0; i < 6; i++) {
            assertThat(withClocks.attributes(withClocks.request(id, setting("large" + i, incompressible(4000))))).isEqualTo(expected);
        }
        withClocks.request(id, setting("large0", incompressible(6000)).andThen(setting("large1", incompressible(6000))));
        assertThat(withClocks.attributes(id)).isEqualTo(expected);
    }
}
