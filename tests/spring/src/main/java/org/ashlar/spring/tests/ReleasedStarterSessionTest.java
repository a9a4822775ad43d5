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
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.ashlar.spring.AshlarSessionRepository;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.session.FindByIndexNameSessionRepository;
import org.springframework.session.Session;

/** Shares sessions with the first released starter, as during a rolling deployment. That starter cannot divide a session into parts. */
class ReleasedStarterSessionTest {
    private final String namespace = Fixtures.unique();
    private final Sessions current = Sessions.of(new AshlarSessionRepository(STORE, "sessions", "session-index", namespace, JAVA));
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

    @Test
    void aLargeSaveSurvivesSavesOfBothStartersBetweenItsWrites() {
        String id = current.create(Map.of());
        OvertakenSaveTest.saveWithPauses(namespace, id, OvertakenSaveTest::setLargeAttributes, Map.of(1, () -> {
            released.request(id, session -> session.setAttribute("old", 1));
            current.request(id, session -> session.setAttribute("new", 1));
        }));
        assertThat(current.attributes(id)).containsOnlyKeys("first", "second", "old", "new");
    }

    @Test
    void noOrderOfSavesByBothStartersAndAFastClockLosesTheSession() {
        Sessions large = Sessions.of(new AshlarSessionRepository(Interleaving.STORE, "sessions", null, namespace, JAVA));
        Sessions fast = FastClock.open(Interleaving.STORE, namespace);
        for (int seed = 0; seed < 60; seed++) {
            String id = current.create(Map.of("cart", "tea"));
            Interleaving.run(seed, () -> large.request(id, OvertakenSaveTest::setLargeAttributes), () -> {
                try {
                    released.request(id, session -> session.setAttribute("old", 1));
                } catch (RuntimeException e) {
                    assertThat(e).hasMessageContaining("limits.entry_bytes");
                }
            }, () -> List.of(1, 2).forEach(number -> fast.request(id, session -> session.setAttribute("new", number))));
            assertThat(current.attributes(id)).as("seed %d", seed).containsEntry("cart", "tea").containsEntry("new", 2);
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
    void theReleasedStarterReadsShrinksAndEndsASessionInPartsButCannotKeepItLarge() {
        Map<String, Object> large = Map.of("first", randomBytes(6000), "second", randomBytes(6000));
        String id = current.create(large);
        assertThat(released.attributes(released.request(id, session -> {}))).usingRecursiveComparison().isEqualTo(current.attributes(id));
        assertThatThrownBy(() -> released.request(id, session -> session.setAttribute("cart", "tea"))).hasMessageContaining("limits.entry_bytes");
        assertThatThrownBy(() -> released.request(id, Session::changeSessionId)).hasMessageContaining("limits.entry_bytes");
        assertThat(current.attributes(released.request(id, session -> session.removeAttribute("first")))).containsOnlyKeys("second");

        String ended = current.create(large);
        released.repository().deleteById(ended);
        assertThat(current.attributes(ended)).isNull();
    }
}
