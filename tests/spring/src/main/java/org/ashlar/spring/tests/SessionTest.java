package org.ashlar.spring.tests;

import static org.ashlar.spring.tests.Fixtures.HOUR;
import static org.ashlar.spring.tests.Fixtures.JAVA;
import static org.ashlar.spring.tests.Fixtures.STORE;
import static org.ashlar.spring.tests.Fixtures.inParallel;
import static org.ashlar.spring.tests.Fixtures.race;
import static org.ashlar.spring.tests.Fixtures.randomBytes;
import static org.ashlar.spring.tests.Fixtures.timeLeft;
import static org.ashlar.spring.tests.Fixtures.unique;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ObjectInputFilter;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.ashlar.client.Ashlar;
import org.ashlar.client.Entry;
import org.ashlar.client.RejectedException;
import org.ashlar.client.Store;
import org.ashlar.client.Table;
import org.ashlar.spring.AshlarSerializer;
import org.ashlar.spring.AshlarSessionRepository;
import org.junit.jupiter.api.Test;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.core.context.SecurityContextImpl;
import org.springframework.security.core.session.SessionInformation;
import org.springframework.session.Session;
import org.springframework.session.security.SpringSessionBackedSessionRegistry;

/** Tests what {@link JdbcComparisonTest} cannot: races, lifetimes, and what is stored. */
class SessionTest {
    private static final int ROUNDS = 15;

    private final String namespace = unique();
    private final Sessions sessions = open("sessions", "session-index", namespace, JAVA);
    private final Table<byte[]> table = STORE.table("sessions").withMerge(siblings -> siblings.get(0));
    private final Table<byte[]> index = STORE.table("session-index").withLatest();

    private static Sessions open(String table, String indexTable, String namespace, AshlarSerializer serializer) {
        AshlarSessionRepository repository = new AshlarSessionRepository(STORE, table, indexTable, namespace, serializer);
        repository.setDefaultMaxInactiveInterval(HOUR);
        return Sessions.of(repository);
    }

    private Entry<byte[]> stored(String id) {
        return table.get("spring:session:" + namespace + ":" + id);
    }

    private List<Entry<byte[]>> indexEntries(String id) {
        return index.scan("").filter(entry -> entry.key().endsWith("/" + id)).toList();
    }

    /** Makes the session and its index entry expire in 20 minutes, as if most of the timeout had passed. */
    private void age(String id) {
        table.save(stored(id), stored(id).value(), Duration.ofMinutes(20));
        indexEntries(id).forEach(entry -> index.save(entry, entry.value(), Duration.ofMinutes(20)));
    }

    /** Stores a request's write as a sibling of another action's, as if it had read the session just before that action. */
    private void collide(String id, Consumer<Session> request, Runnable action) {
        Entry<byte[]> original = stored(id);
        sessions.request(id, request);
        Entry<byte[]> changed = stored(id);
        Entry<byte[]> restored = table.save(changed, original.value(), timeLeft(original));
        action.run();
        table.save(restored, changed.value(), timeLeft(changed));
        assertThat(stored(id).siblings()).hasSize(2);
    }

    @Test
    void moreConcurrentRequestsThanTheLimitOfSiblingsLoseNoAttribute() {
        String id = sessions.create(Map.of());
        List<Session> requests = IntStream.range(0, 120).mapToObj(i -> sessions.begin(id)).toList();
        inParallel(requests.size(), i -> sessions.finish(requests.get(i), session -> session.setAttribute("item" + i, "x")));
        assertThat(sessions.attributes(id)).hasSize(requests.size());
    }

    @Test
    void anEndMarkerWinsOverASiblingAndOutlivesIt() {
        String id = sessions.create(Map.of("user", "ann"));
        collide(id, session -> session.setMaxInactiveInterval(Duration.ofDays(30)), () -> sessions.repository().deleteById(id));
        assertThat(sessions.attributes(id)).isNull();
        assertThat(stored(id).siblings()).hasSize(1);
        assertThat(timeLeft(stored(id))).isGreaterThan(Duration.ofDays(30));
    }

    @Test
    void aSiblingDoesNotRestoreARemovedAttributeEvenIfItsTombstoneWasDropped() {
        String name = "a name that is too long for a tombstone".repeat(40);
        String id = sessions.create(Map.of(name, 1, "short", 2));
        collide(id, session -> session.setAttribute("cart", "tea"),
                () -> sessions.request(id, session -> List.of(name, "short").forEach(session::removeAttribute)));
        assertThat(sessions.attributes(id)).isEqualTo(Map.of("cart", "tea"));
    }

    @Test
    void aSiblingDoesNotOutliveAShortenedTimeout() {
        String id = sessions.request(sessions.create(Map.of()), session -> session.setMaxInactiveInterval(Duration.ofDays(30)));
        collide(id, session -> session.setAttribute("cart", "tea"), () -> sessions.request(id, session -> session.setMaxInactiveInterval(HOUR)));
        assertThat(sessions.attributes(id)).isEqualTo(Map.of("cart", "tea"));
        assertThat(timeLeft(stored(id))).isLessThan(HOUR.multipliedBy(2));
    }

    @Test
    void aLogoutIsFinalWhileOtherRequestsWriteAndChangeTheId() {
        for (int round = 0; round < ROUNDS; round++) {
            String id = sessions.create(Map.of(Sessions.USER, "ann"));
            Session writer = sessions.begin(id);
            Session firstMover = sessions.begin(id);
            Session secondMover = sessions.begin(id);
            race(() -> sessions.finish(writer, session -> session.setAttribute("cart", "tea")),
                    () -> sessions.finish(firstMover, Session::changeSessionId), () -> sessions.finish(secondMover, Session::changeSessionId),
                    () -> sessions.repository().deleteById(id));
            assertThat(sessions.attributes(id)).isNull();
            assertThat(sessions.attributes(firstMover.getId())).isNullOrEmpty();
            assertThat(sessions.attributes(secondMover.getId())).isNullOrEmpty();
        }
        assertThat(sessions.repository().findByPrincipalName("ann")).isEmpty();
    }

    @Test
    void aSessionThatWasDeletedBeforeItsFirstSaveIsNotStored() {
        Session session = sessions.repository().createSession();
        sessions.repository().deleteById(session.getId());
        assertThat(stored(sessions.finish(session, one -> one.setAttribute("user", "ann"))).exists()).isFalse();
    }

    @Test
    void aLoginThatIsSentTwiceSucceedsTwiceAndRevealsNothingNew() {
        String id = sessions.create(Map.of("cart", "tea"));
        Session second = sessions.begin(id);
        sessions.request(sessions.request(id, Sessions::logIn), session -> session.setAttribute("secret", 42));
        assertThat(sessions.attributes(sessions.finish(second, Sessions::logIn))).isEqualTo(Map.of("cart", "tea", "user", "ann"));
    }

    @Test
    void aRemovalUnderTheOldIdReachesTheNewOne() {
        String id = sessions.create(Map.of("user", "ann"));
        Session slow = sessions.begin(id);
        String newId = sessions.request(id, Session::changeSessionId);
        sessions.finish(slow, session -> session.removeAttribute("user"));
        assertThat(sessions.attributes(newId)).isEmpty();
    }

    @Test
    void anAccessExtendsTheSessionAndItsIndexEntryWithoutRewritingIt() {
        String id = sessions.create(Map.of(Sessions.USER, "ann"));
        age(id);
        Entry<byte[]> before = stored(id);
        sessions.request(id, session -> session.setAttribute(Sessions.USER, "ann"));
        assertThat(stored(id).written()).isEqualTo(before.written());
        assertThat(timeLeft(stored(id))).isGreaterThan(HOUR);
        assertThat(indexEntries(id).get(0).expires().orElseThrow()).isAfter(stored(id).expires().orElseThrow());
    }

    @Test
    void theAccessTimeOfATouchedSessionIsDerivedFromItsExpiry() {
        String id = sessions.request(sessions.create(Map.of()), session -> session.setLastAccessedTime(Instant.now().minus(Duration.ofMinutes(40))));
        assertThat(timeLeft(stored(id))).isLessThan(Duration.ofMinutes(21));
        sessions.request(id, session -> {});
        assertThat(sessions.repository().findById(id).getLastAccessedTime()).isAfter(Instant.now().minus(Duration.ofMinutes(15)));
    }

    @Test
    void lookingAtAnotherUsersSessionDoesNotExtendIt() {
        String id = sessions.create(Map.of(Sessions.USER, "ann"));
        age(id);
        sessions.finish(sessions.repository().findByPrincipalName("ann").get(id), session -> session.setAttribute("expired", true));
        assertThat(sessions.attributes(id)).containsKey("expired");
        assertThat(timeLeft(stored(id))).isLessThan(Duration.ofMinutes(21));
    }

    @Test
    void aSlowRequestsTouchDoesNotUndoAShortenedTimeout() {
        String id = sessions.create(Map.of());
        age(id);
        Session slow = sessions.begin(id);
        sessions.request(id, session -> session.setMaxInactiveInterval(Duration.ofMinutes(10)));
        sessions.finish(slow, session -> {});
        assertThat(timeLeft(stored(id))).isLessThan(Duration.ofMinutes(13));
    }

    @Test
    void anExpiredSessionIsMissingAndASlowRequestDoesNotReviveIt() throws InterruptedException {
        String id = sessions.create(Map.of("user", "ann"));
        Session slow = sessions.begin(id);
        sessions.request(id, session -> session.setMaxInactiveInterval(Duration.ofMillis(100)));
        Fixtures.waitUntil(() -> sessions.attributes(id) == null);
        assertThat(sessions.attributes(sessions.finish(slow, session -> session.setAttribute("cart", "tea")))).isNull();
    }

    @Test
    void aSessionWithoutATimeoutNeverExpiresAndNeitherDoesItsIndexEntry() {
        for (Duration timeout : List.of(Duration.ofSeconds(-1), Duration.ofDays(99 * 365), Duration.ofSeconds(Long.MAX_VALUE))) {
            String id = sessions.request(sessions.create(Map.of(Sessions.USER, "ann")), session -> session.setMaxInactiveInterval(timeout));
            assertThat(stored(id).expires()).isEmpty();
            assertThat(indexEntries(id).get(0).expires()).isEmpty();
            sessions.repository().deleteById(id);
            assertThat(sessions.repository().findByPrincipalName("ann")).isEmpty();
            assertThat(indexEntries(id)).isEmpty();
        }
    }

    @Test
    void theLongestTimeoutOfTheServletApiIsAccepted() {
        Duration timeout = Duration.ofSeconds(Integer.MAX_VALUE);
        String id = sessions.request(sessions.create(Map.of(Sessions.USER, "ann")), session -> session.setMaxInactiveInterval(timeout));
        assertThat(sessions.repository().findById(id).getMaxInactiveInterval()).isEqualTo(timeout);
    }

    @Test
    void withoutAnIndexTableAUsersSessionsAreFoundByAScan() {
        Sessions plain = open("sessions", null, namespace, JAVA);
        String id = plain.create(Map.of(Sessions.USER, "ann"));
        plain.create(Map.of(Sessions.USER, "bob"));
        assertThat(plain.repository().findByPrincipalName("ann")).containsOnlyKeys(id);
        assertThat(plain.repository().findByIndexNameAndIndexValue("another index", "ann")).isEmpty();
    }

    @Test
    void removedAttributesDoNotFillTheSession() {
        String id = sessions.create(Map.of());
        for (int round = 0; round < 10; round++) {
            sessions.request(id, session -> {
                session.getAttributeNames().forEach(session::removeAttribute);
                IntStream.range(0, 50).forEach(i -> session.setAttribute(unique(), "x"));
            });
        }
        sessions.request(id, session -> session.getAttributeNames().forEach(session::removeAttribute));
        assertThat(stored(id).value().length).isLessThan(1300);
        sessions.request(id, session -> session.setAttribute("large", randomBytes(9900))); // It fits only without the tombstones.
        assertThat(sessions.attributes(id)).containsOnlyKeys("large");
    }

    @Test
    void aReadOnlyTableFailsOnlyTheLogoutOfASessionThatExists() {
        String name = "t" + unique().substring(0, 8);
        Fixtures.manageTable("create " + name);
        Sessions readOnly = open(name, null, namespace, JAVA);
        String id = readOnly.create(Map.of("cart", "tea"));
        Fixtures.manageTable("alter " + name + " --read-only");
        readOnly.repository().deleteById(unique());
        assertThatThrownBy(() -> readOnly.repository().deleteById(id)).isInstanceOf(RejectedException.class).hasMessageContaining("read-only");
    }

    @Test
    void aSessionThatIsTooLargeOrNotSerializableIsRejectedAndTheOldOneStays() {
        String id = sessions.create(Map.of("cart", "tea"));
        assertThatThrownBy(() -> sessions.request(id, session -> session.setAttribute(session.changeSessionId(), randomBytes(11_000))))
                .isInstanceOf(RejectedException.class).hasMessageContaining("limits.entry_bytes");
        assertThatThrownBy(() -> sessions.request(id, session -> session.setAttribute("thread", new Thread()))).hasMessageContaining("'thread'");
        assertThat(sessions.attributes(id)).isEqualTo(Map.of("cart", "tea"));
    }

    @Test
    void anUnreadableSessionIsMissingButStaysStored() {
        String id = sessions.create(Map.of("since", Instant.EPOCH));
        AshlarSerializer strict = AshlarSerializer.java(getClass().getClassLoader(), ObjectInputFilter.Config.createFilter("!java.time.*"));
        assertThat(open("sessions", null, namespace, strict).attributes(id)).isNull();
        assertThat(sessions.attributes(id)).containsOnlyKeys("since");
    }

    @Test
    void anUnreadableSessionIsListedForItsUserAndCanBeExpiredAndDeleted() {
        AshlarSerializer strict = AshlarSerializer.java(getClass().getClassLoader(), ObjectInputFilter.Config.createFilter("!org.springframework.**"));
        for (String indexTable : Arrays.asList("session-index", null)) {
            String id = sessions.create(Map.of("SPRING_SECURITY_CONTEXT", new SecurityContextImpl(new TestingAuthenticationToken("ann", ""))));
            Sessions upgraded = open("sessions", indexTable, namespace, strict);
            List<SessionInformation> listed = new SpringSessionBackedSessionRegistry<>(upgraded.repository()).getAllSessions("ann", false);
            assertThat(upgraded.attributes(id)).isNull();
            assertThat(listed).singleElement().satisfies(SessionInformation::expireNow);
            assertThat(new SpringSessionBackedSessionRegistry<>(sessions.repository()).getAllSessions("ann", true)).singleElement()
                    .matches(one -> one.isExpired() && one.getPrincipal().equals("ann"));
            upgraded.repository().findByPrincipalName("ann").keySet().forEach(upgraded.repository()::deleteById);
            assertThat(sessions.attributes(id)).isNull();
        }
    }

    @Test
    void damagedRecordsAndInvalidIdsAreMissingSessions() {
        String id = sessions.create(Map.of("cart", "tea"));
        byte[] whole = stored(id).value();
        for (int length : new int[] {0, 1, 2, 10, 30, whole.length - 1}) {
            table.save(stored(id), Arrays.copyOf(whole, length));
            assertThat(sessions.attributes(id)).isNull();
        }
        for (String invalid : List.of("", "x".repeat(20_000), "\ud800")) {
            sessions.repository().deleteById(invalid);
            assertThat(sessions.attributes(invalid)).isNull();
        }
    }

    @Test
    void applicationsWithDifferentNamespacesShareNoSessions() {
        String id = open("sessions", "session-index", namespace + ":admin", JAVA).create(Map.of(Sessions.USER, "ann"));
        assertThat(sessions.attributes(id)).isNull();
        assertThat(sessions.attributes("admin:" + id)).isNull();
        assertThat(sessions.repository().findByPrincipalName("ann")).isEmpty();
    }

    @Test
    void aTableWithAnotherResolverIsRefused() {
        for (String name : List.of("locks", "latest")) {
            assertThatThrownBy(() -> open(name, null, namespace, JAVA).create(Map.of())).hasMessageContaining("default resolver");
        }
    }

    @Test
    void theResolverOfARecreatedTableIsNoticed() {
        String name = "t" + unique().substring(0, 8);
        Sessions recreated = open(name, null, namespace, JAVA);
        for (int round = 0; round < 2; round++) {
            Fixtures.manageTable("create " + name);
            assertThat(recreated.attributes(recreated.create(Map.of()))).isEmpty();
            Fixtures.manageTable("drop " + name + " --yes");
            Fixtures.manageTable("create " + name + " --resolver last_write_wins");
            assertThatThrownBy(() -> recreated.create(Map.of())).hasMessageContaining("default resolver");
            Fixtures.manageTable("drop " + name + " --yes");
        }
    }

    @Test
    void theFirstLookupDependsOnNoOtherKey() {
        String id = sessions.create(Map.of());
        AtomicInteger responses = new AtomicInteger();
        try (Store store = Ashlar.builder().nodes(Fixtures.NODE).timeout(Duration.ofMinutes(1))
                .onCall(attempt -> responses.addAndGet(attempt.failed() ? 0 : 1)).connect()) {
            assertThat(new AshlarSessionRepository(store, "sessions", null, namespace, JAVA).findById(id)).isNotNull();
        }
        assertThat(responses).hasValue(1);
    }

    @Test
    void anAccessExtendsTheSessionBeforeTheRequestSavesIt() {
        String id = sessions.create(Map.of());
        age(id);
        sessions.begin(id);
        assertThat(timeLeft(stored(id))).isGreaterThan(HOUR);
    }

    @Test
    void assigningThePrincipalThatWasLoadedAlsoRestoresItsIndexEntry() {
        String id = sessions.create(Map.of(Sessions.USER, "ann"));
        Session slow = sessions.begin(id);
        sessions.request(id, session -> session.setAttribute(Sessions.USER, "bob"));
        sessions.finish(slow, session -> session.setAttribute(Sessions.USER, "ann"));
        assertThat(sessions.repository().findByPrincipalName("ann")).containsOnlyKeys(id);
        assertThat(sessions.repository().findByPrincipalName("bob")).isEmpty();
    }
}
