package org.ashlar.spring.tests;

import static org.ashlar.spring.tests.Fixtures.JAVA;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.ashlar.client.Store;
import org.ashlar.spring.AshlarSessionRepository;
import org.junit.jupiter.api.Test;
import org.springframework.session.Session;

/** Tests that logouts and removals survive changes of a session's ID, in many orders of their requests. */
class SessionMoveTest {
    private static final int SEEDS = 50;
    private static final Map<String, Object> LOGGED_IN = Map.of("user", "ann", "cart", "tea");
    private static final Map<String, Object> LOGGED_OUT = Map.of("cart", "tea");
    private static final Consumer<Session> LOG_OUT = session -> session.removeAttribute("user");

    private final String namespace = Fixtures.unique();
    private final Sessions sessions = Sessions.of(new AshlarSessionRepository(Interleaving.STORE, "sessions", null, namespace, JAVA));

    private static void forEachSeed(IntConsumer test) {
        IntStream.range(0, SEEDS).forEach(test);
    }

    /** Returns the rest of a request that has already loaded its session. */
    private Runnable finishing(Session session, Consumer<Session> change) {
        return () -> sessions.finish(session, change);
    }

    private void assertAttributes(int seed, Map<String, Object> expected, Session... moved) {
        for (Session session : moved) {
            assertThat(sessions.attributes(session.getId())).as("seed %d", seed).isEqualTo(expected);
        }
    }

    @Test
    void aRemovalByAThirdRequestReachesBothNewIds() {
        forEachSeed(seed -> {
            String id = sessions.create(LOGGED_IN);
            Session first = sessions.begin(id);
            Session second = sessions.begin(id);
            Interleaving.run(seed, finishing(first, Session::changeSessionId), finishing(second, Session::changeSessionId),
                    finishing(sessions.begin(id), LOG_OUT));
            assertAttributes(seed, LOGGED_OUT, first, second);
        });
    }

    @Test
    void aRemovalByOneOfTheTwoRequestsReachesBothNewIds() {
        forEachSeed(seed -> {
            String id = sessions.create(LOGGED_IN);
            Session first = sessions.begin(id);
            Session second = sessions.begin(id);
            Interleaving.run(seed, finishing(first, LOG_OUT.andThen(Session::changeSessionId)), finishing(second, Session::changeSessionId));
            assertAttributes(seed, LOGGED_OUT, first, second);
        });
    }

    @Test
    void aRemovalFollowsASessionThatMovesAgain() {
        forEachSeed(seed -> {
            String id = sessions.create(LOGGED_IN);
            Session slow = sessions.begin(id);
            Session moved = sessions.begin(sessions.request(id, Session::changeSessionId));
            Interleaving.run(seed, finishing(moved, Session::changeSessionId), finishing(slow, LOG_OUT));
            assertAttributes(seed, LOGGED_OUT, moved);
        });
    }

    @Test
    void aReadOfTheOldIdDoesNotHideARemovalFromTheMove() {
        AtomicReference<Runnable> afterNextRequest = new AtomicReference<>();
        try (Store store = Fixtures.connectWithHook(afterNextRequest)) {
            Sessions hooked = Sessions.of(new AshlarSessionRepository(store, "sessions", null, namespace, JAVA));
            for (int earlierRequests = 0; earlierRequests < 5; earlierRequests++) {
                String id = sessions.create(LOGGED_IN);
                Session moved = hooked.begin(id);
                Session slow = sessions.begin(id);
                Runnable step = () -> {
                    sessions.finish(slow, LOG_OUT);
                    afterNextRequest.set(() -> sessions.attributes(id));
                };
                for (int i = 0; i < earlierRequests; i++) {
                    Runnable next = step;
                    step = () -> afterNextRequest.set(next);
                }
                afterNextRequest.set(step);
                assertThat(sessions.attributes(hooked.finish(moved, Session::changeSessionId))).isEqualTo(LOGGED_OUT);
                assertThat(sessions.attributes(id)).isNull();
            }
        }
    }

    @Test
    void aLogoutUnderOneNewIdEmptiesAMoveThatIsStillInProgress() {
        AtomicReference<Runnable> afterNextRequest = new AtomicReference<>();
        try (Store store = Fixtures.connectWithHook(afterNextRequest)) {
            Sessions hooked = Sessions.of(new AshlarSessionRepository(store, "sessions", null, namespace, JAVA));
            String id = hooked.create(LOGGED_IN);
            Session slow = hooked.begin(id);
            afterNextRequest.set(() -> hooked.repository().deleteById(hooked.request(id, Session::changeSessionId)));
            assertThat(hooked.attributes(hooked.finish(slow, Session::changeSessionId))).isEmpty();
        }
    }
}
