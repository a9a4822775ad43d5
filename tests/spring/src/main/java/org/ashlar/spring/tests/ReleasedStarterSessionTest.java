package org.ashlar.spring.tests;

import static org.ashlar.spring.tests.Fixtures.JAVA;
import static org.ashlar.spring.tests.Fixtures.STORE;
import static org.ashlar.spring.tests.Fixtures.randomBytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.ObjectInputFilter;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.ashlar.client.Entry;
import org.ashlar.client.Table;
import org.ashlar.spring.AshlarSessionRepository;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.session.FindByIndexNameSessionRepository;
import org.springframework.session.Session;

/** Shares sessions with the starter of 0.15.0, as during a rolling deployment. That starter divides a large session into parts. */
class ReleasedStarterSessionTest {
    private final String namespace = Fixtures.unique();
    private final Sessions current = Sessions.of(new AshlarSessionRepository(STORE, "sessions", "session-index", namespace, JAVA));
    private final Table<byte[]> table = STORE.table("sessions").withLatest();
    private AutoCloseable releasedStore;
    private Sessions released;

    @BeforeEach
    void loadReleasedStarter() throws IOException, ReflectiveOperationException {
        ClassLoader withoutAshlar = new ClassLoader(getClass().getClassLoader()) {
            @Override
            protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
                if (name.startsWith("org.ashlar.")) {
                    throw new ClassNotFoundException(name);
                }
                return super.loadClass(name, resolve);
            }
        };
        ClassLoader loader = new URLClassLoader(new URL[] {Path.of(System.getProperty("test.released")).toUri().toURL()}, withoutAshlar);
        Object builder = loader.loadClass("org.ashlar.client.Ashlar").getMethod("builder").invoke(null);
        builder.getClass().getMethod("nodes", String.class).invoke(builder, Fixtures.NODE);
        builder.getClass().getMethod("timeout", Duration.class).invoke(builder, Duration.ofMinutes(1));
        builder.getClass().getMethod("onCall", Consumer.class).invoke(builder, (Consumer<Object>) attempt -> Interleaving.pause());
        releasedStore = (AutoCloseable) builder.getClass().getMethod("connect").invoke(builder);
        Object serializer = loader.loadClass("org.ashlar.spring.AshlarSerializer").getMethod("java", ClassLoader.class, ObjectInputFilter.class)
                .invoke(null, loader, null);
        released = Sessions.of((FindByIndexNameSessionRepository<?>) loader.loadClass("org.ashlar.spring.AshlarSessionRepository")
                .getConstructors()[0].newInstance(releasedStore, "sessions", "session-index", namespace, serializer));
    }

    @AfterEach
    void closeStore() throws Exception {
        releasedStore.close();
    }

    @Test
    void eachStarterChangesMovesAndEndsTheSessionsOfTheOther() {
        for (List<Sessions> starters : List.of(List.of(released, current), List.of(current, released))) {
            Sessions one = starters.get(0);
            Sessions other = starters.get(1);
            String id = one.create(Map.of(Sessions.USER, "ann", "token", 1, "large", randomBytes(9000)));
            Session slow = one.begin(other.request(id, session -> session.setAttribute("cart", "tea")));
            String newId = other.request(id, Session::changeSessionId);
            one.finish(slow, session -> session.removeAttribute("token"));
            assertThat(other.attributes(newId)).containsOnlyKeys(Sessions.USER, "large", "cart");
            assertThat(one.repository().findByPrincipalName("ann")).containsOnlyKeys(newId);
            one.repository().deleteById(id);
            assertThat(other.attributes(newId)).isNull();
        }
    }

    private static void setLargeAttributes(Session session) {
        List.of("first", "second").forEach(name -> session.setAttribute(name, randomBytes(6000)));
    }

    private Entry<byte[]> stored(String id) {
        return table.get("spring:session:" + namespace + ":" + id);
    }

    private String divided() {
        String id = released.request(released.create(Map.of(Sessions.USER, "ann")), ReleasedStarterSessionTest::setLargeAttributes);
        assertThat(stored(id).siblings()).hasSizeGreaterThan(2);
        return id;
    }

    @Test
    void noOrderOfSavesByBothStartersAndAFastClockLosesAChange() {
        Sessions fast = FastClock.open(Interleaving.STORE, namespace);
        for (int seed = 0; seed < 60; seed++) {
            String id = seed % 2 == 0 ? divided() : current.create(Map.of(Sessions.USER, "ann"));
            Interleaving.run(seed, () -> released.request(id, ReleasedStarterSessionTest::setLargeAttributes),
                    () -> List.of(1, 2).forEach(number -> fast.request(id, session -> session.setAttribute("new", number))));
            assertThat(current.attributes(id)).as("seed %d", seed).containsOnlyKeys(Sessions.USER, "first", "second", "new").containsEntry("new", 2);
        }
    }

    @Test
    void bothStartersCanChangeASessionJustBelowTheLimit() {
        String id = released.create(Map.of("large", randomBytes(9950)));
        for (Sessions starter : List.of(current, released)) {
            byte[] value = randomBytes(9950);
            starter.request(id, session -> session.setAttribute("large", value));
            assertThat(current.attributes(id).get("large")).isEqualTo(value);
        }
    }

    @Test
    void aDividedSessionIsReadChangedMovedAndEnded() {
        for (Consumer<Session> move : List.<Consumer<Session>>of(session -> {}, Session::changeSessionId)) {
            String id = divided();
            assertThat(current.attributes(id)).usingRecursiveComparison().isEqualTo(released.attributes(id));
            id = current.request(id, move.andThen(session -> session.setAttribute("cart", "tea")));
            assertThat(stored(id).versions()).isEqualTo(1);
            assertThat(current.attributes(released.request(id, session -> session.setAttribute("old", 1)))).hasSize(5);
            current.repository().deleteById(id);
            assertThat(released.attributes(id)).isNull();
        }
    }

    @Test
    void aSessionThatLacksAPartIsMissingAndIsNotOverwrittenButIsListed() {
        String id = released.request(divided(), session -> session.setAttribute("cart", "tea"));
        Session slow = current.begin(id);
        Entry<byte[]> read = stored(id);
        read.siblings().stream().sorted(Comparator.comparingInt(part -> part.length)).limit(read.siblings().size() - 1)
                .forEach(part -> table.save(read, part));
        assertThat(current.attributes(id)).isNull();
        assertThatThrownBy(() -> current.finish(slow, session -> session.setAttribute("cart", "milk"))).hasMessageContaining("parts");
        assertThat(current.repository().findByPrincipalName("ann")).containsOnlyKeys(id);
    }
}
