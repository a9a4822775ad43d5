package org.ashlar.spring.tests;

import static org.ashlar.spring.tests.Fixtures.unique;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import javax.sql.DataSource;
import org.ashlar.spring.AshlarSessionRepository;
import org.junit.jupiter.api.Test;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseBuilder;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseType;
import org.springframework.session.Session;
import org.springframework.session.jdbc.JdbcIndexedSessionRepository;
import org.springframework.transaction.support.TransactionTemplate;

/** Runs the same scenarios against Ashlar and against Spring Session JDBC with H2. The tests whose names begin with "unlike" differ. */
class JdbcComparisonTest {
    private static final DataSource H2 = new EmbeddedDatabaseBuilder().setType(EmbeddedDatabaseType.H2)
            .addScript("org/springframework/session/jdbc/schema-h2.sql").build();

    private final Sessions jdbc =
            Sessions.of(new JdbcIndexedSessionRepository(new JdbcTemplate(H2), new TransactionTemplate(new DataSourceTransactionManager(H2))));
    private final Sessions ashlar = Sessions.of(new AshlarSessionRepository(Fixtures.STORE, "sessions", "session-index", unique(), Fixtures.JAVA));

    private void expect(Object both, Function<Sessions, Object> scenario) {
        expect(both, both, scenario);
    }

    private void expect(Object fromJdbc, Object fromAshlar, Function<Sessions, Object> scenario) {
        assertThat(scenario.apply(jdbc)).as("JDBC").isEqualTo(fromJdbc);
        assertThat(scenario.apply(ashlar)).as("Ashlar").isEqualTo(fromAshlar);
    }

    @Test
    void attributesAreAddedChangedAndRemoved() {
        expect(Map.of("a", 3, "d", 4), sessions -> sessions.attributes(sessions.request(sessions.create(Map.of("a", 1, "b", 2, "c", 3)), session -> {
            session.setAttribute("a", 3);
            session.removeAttribute("b");
            session.setAttribute("c", null);
            session.setAttribute("d", 4);
        })));
    }

    @Test
    void aChangeInPlaceIsSavedOnlyAfterSetAttribute() {
        expect(Map.of("set", List.of("tea"), "unset", List.of()), sessions -> {
            String id = sessions.create(Map.of("set", new ArrayList<String>(), "unset", new ArrayList<String>()));
            return sessions.attributes(sessions.request(id, session -> {
                session.<List<String>>getAttribute("unset").add("tea");
                session.<List<String>>getAttribute("set").add("tea");
                session.setAttribute("set", session.getAttribute("set"));
            }));
        });
    }

    @Test
    void concurrentRequestsKeepEachOthersChangesAndTheLaterValueWins() {
        expect(Map.of("a", 1, "b", 2, "shared", "slow"), sessions -> {
            String id = sessions.create(Map.of("shared", "old"));
            Session slow = sessions.begin(id);
            sessions.request(id, session -> Map.of("a", 1, "shared", "fast").forEach(session::setAttribute));
            return sessions.attributes(sessions.finish(slow, session -> Map.of("b", 2, "shared", "slow").forEach(session::setAttribute)));
        });
    }

    @Test
    void aLaterAssignmentWinsEvenIfItHasTheValueThatWasLoaded() {
        Map<String, Object> loaded = Map.of("language", "en", "day", DayOfWeek.MONDAY, "locale", Locale.UK, "cart", new ArrayList<>(List.of("tea")));
        expect(loaded, sessions -> {
            String id = sessions.create(loaded);
            Session slow = sessions.begin(id);
            sessions.request(id, session -> loaded.keySet().forEach(name -> session.setAttribute(name, "changed")));
            return sessions.attributes(sessions.finish(slow, session -> loaded.forEach(session::setAttribute)));
        });
    }

    @Test
    void aSlowRequestDoesNotRestoreARemovedAttribute() {
        expect(Map.of(), sessions -> {
            String id = sessions.create(Map.of("user", "ann"));
            Session slow = sessions.begin(id);
            sessions.request(id, session -> session.removeAttribute("user"));
            return sessions.attributes(sessions.finish(slow, session -> session.setAttribute("user", "ann, with a new token")));
        });
    }

    @Test
    void aSlowRequestDoesNotUndoALogout() {
        expect(null, sessions -> {
            Session slow = sessions.begin(sessions.create(Map.of("user", "ann")));
            sessions.repository().deleteById(slow.getId());
            return sessions.attributes(sessions.finish(slow, session -> session.setAttribute("cart", "tea")));
        });
    }

    @Test
    void aLoginKeepsConcurrentChangesAndEndsTheOldId() {
        expect(Arrays.asList(null, Map.of("cart", "tea", "user", "ann")), sessions -> {
            String id = sessions.create(Map.of());
            Session login = sessions.begin(id);
            sessions.request(id, session -> session.setAttribute("cart", "tea"));
            String newId = sessions.finish(login, Sessions::logIn);
            return Arrays.asList(sessions.attributes(id), sessions.attributes(newId));
        });
    }

    @Test
    void aSessionEndsWithATimeoutOfZeroOrAnOldAccessTimeUnlessItsTimeoutIsNegative() {
        Instant yesterday = Instant.now().minus(Duration.ofDays(1));
        expect(null, sessions -> sessions.attributes(sessions.request(sessions.create(Map.of()), one -> one.setMaxInactiveInterval(Duration.ZERO))));
        expect(null, sessions -> sessions.attributes(sessions.request(sessions.create(Map.of()), one -> one.setLastAccessedTime(yesterday))));
        expect(Map.of(), sessions -> sessions.attributes(sessions.request(sessions.create(Map.of()), session -> {
            session.setMaxInactiveInterval(Duration.ofSeconds(-1));
            session.setLastAccessedTime(yesterday);
        })));
    }

    @Test
    void theSessionsOfAUserAreFoundAfterLoginsAndLogouts() {
        expect(true, sessions -> {
            Map<String, String> user = Map.of(Sessions.USER, unique());
            String kept = sessions.create(user);
            String moved = sessions.request(sessions.create(user), Session::changeSessionId);
            sessions.repository().deleteById(sessions.create(user));
            sessions.request(sessions.create(user), session -> session.setAttribute(Sessions.USER, "someone else"));
            return sessions.repository().findByPrincipalName(user.get(Sessions.USER)).keySet().equals(Set.of(kept, moved));
        });
    }

    /** JDBC updates the row by its primary key, and so gives the logged-in session its old ID back. */
    @Test
    void unlikeJdbcASlowRequestCannotReachTheSessionAfterALogin() {
        expect(Arrays.asList(Map.of("user", "ann", "planted", true), null), Arrays.asList(null, Map.of("user", "ann")), sessions -> {
            String id = sessions.create(Map.of());
            Session slow = sessions.begin(id);
            String newId = sessions.request(id, Sessions::logIn);
            sessions.finish(slow, session -> session.setAttribute("planted", true));
            return Arrays.asList(sessions.attributes(id), sessions.attributes(newId));
        });
    }

    /** JDBC deletes by the ID that the request knows, which no row has any more. */
    @Test
    void unlikeJdbcALogoutAlsoEndsTheIdThatTheSessionHasJustGot() {
        expect(Map.of("user", "ann"), null, sessions -> {
            String id = sessions.create(Map.of("user", "ann"));
            String newId = sessions.request(id, Session::changeSessionId);
            sessions.repository().deleteById(id);
            return sessions.attributes(newId);
        });
    }

    /** JDBC deletes by the new ID, which no row has yet. */
    @Test
    void unlikeJdbcALogoutAfterAnUnsavedChangeOfIdEndsTheSession() {
        expect(Map.of("user", "ann"), null, sessions -> {
            String id = sessions.create(Map.of("user", "ann"));
            Session session = sessions.begin(id);
            sessions.repository().deleteById(session.changeSessionId());
            return sessions.attributes(id);
        });
    }

    /** JDBC writes the whole row with each access, including the timeout that the request has loaded. */
    @Test
    void unlikeJdbcASlowRequestDoesNotResetTheTimeout() {
        expect(Duration.ofMinutes(30), Duration.ofDays(7), sessions -> {
            String id = sessions.create(Map.of());
            Session slow = sessions.begin(id);
            sessions.request(id, session -> session.setMaxInactiveInterval(Duration.ofDays(7)));
            sessions.finish(slow, session -> session.setAttribute("cart", "tea"));
            return sessions.repository().findById(id).getMaxInactiveInterval();
        });
    }

    /** JDBC inserts a row for each new attribute, unless the application has configured its database's upsert statement. */
    @Test
    void unlikeJdbcTwoRequestsMayAddTheSameAttribute() {
        expect("failed", Map.of("cart", "milk"), sessions -> {
            String id = sessions.create(Map.of());
            Session slow = sessions.begin(id);
            sessions.request(id, session -> session.setAttribute("cart", "tea"));
            try {
                return sessions.attributes(sessions.finish(slow, session -> session.setAttribute("cart", "milk")));
            } catch (DuplicateKeyException e) {
                return "failed";
            }
        });
    }

    /** After each request, Spring sets the session-scoped beans that it has used again. JDBC writes them whether or not they have changed. */
    @Test
    void unlikeJdbcAnUnchangedObjectThatIsPutBackDoesNotUndoAConcurrentChange() {
        expect(Map.of("cart", Map.of()), Map.of("cart", Map.of("milk", 1)), sessions -> {
            Map<String, Integer> cart = new HashMap<>(Map.of("tea", 1));
            cart.clear(); // This map serializes differently once it has been deserialized, because it loses its capacity.
            String id = sessions.create(Map.of("cart", cart));
            Session slow = sessions.begin(id);
            sessions.request(id, session -> session.setAttribute("cart", new HashMap<>(Map.of("milk", 1))));
            return sessions.attributes(sessions.finish(slow, session -> session.setAttribute("cart", session.getAttribute("cart"))));
        });
    }

    /** Ashlar writes nothing while the session still has its whole timeout left. */
    @Test
    void unlikeJdbcNotEveryAccessTimeIsStored() {
        expect(true, false, sessions -> {
            Instant later = Instant.ofEpochMilli(System.currentTimeMillis() + 10_000);
            String id = sessions.request(sessions.create(Map.of()), session -> session.setLastAccessedTime(later));
            return sessions.repository().findById(id).getLastAccessedTime().equals(later);
        });
    }
}
