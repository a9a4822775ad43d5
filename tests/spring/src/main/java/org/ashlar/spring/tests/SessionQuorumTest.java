package org.ashlar.spring.tests;

import static org.ashlar.spring.tests.Fixtures.JAVA;
import static org.ashlar.spring.tests.Fixtures.NODE;
import static org.ashlar.spring.tests.Fixtures.STORE;
import static org.ashlar.spring.tests.Fixtures.unique;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.ashlar.client.Ashlar;
import org.ashlar.client.Store;
import org.ashlar.client.Table;
import org.ashlar.client.UnavailableException;
import org.ashlar.client.Values;
import org.ashlar.spring.AshlarSessionRepository;
import org.junit.jupiter.api.Test;
import org.springframework.session.Session;

/** Sessions never act on a degraded or a failed read, because that could undo a logout. */
class SessionQuorumTest {
    /** A Consistency struct in Thrift's binary protocol, with the table's level and with owners_only. */
    private static final String OWNERS_ONLY = "\14\0\1" + "\10\0\1\0\0\0\0" + "\2\0\4\1";
    private static final Duration SHORT = Duration.ofSeconds(4);

    private final String namespace = unique();

    static List<String> recordRequests(Relay relay) {
        List<String> requests = new CopyOnWriteArrayList<>();
        relay.filterRequests(requests::add);
        return requests;
    }

    static boolean isStrict(String request) {
        return request.contains(OWNERS_ONLY);
    }

    private static boolean calls(String request, String method) {
        return request.contains("\0\0\0" + (char) method.length() + method);
    }

    private static boolean isWrite(String request) {
        return calls(request, "put") || calls(request, "remove");
    }

    private static Store connect(Relay relay, Duration timeout) {
        return Ashlar.builder().nodes(relay.address()).addresses(Map.of(NODE, relay.address())).timeout(timeout).connect();
    }

    private Sessions open(Store store) {
        return Sessions.of(new AshlarSessionRepository(store, "sessions", "session-index", namespace, JAVA));
    }

    @Test
    void readsAskForOwnersOnlyAndWritesKeepTheQuorumOfTheTable() throws IOException {
        try (Relay relay = new Relay(NODE); Store store = connect(relay, Duration.ofMinutes(1))) {
            List<String> requests = recordRequests(relay);
            Sessions sessions = open(store);
            String id = sessions.create(Map.of(Sessions.USER, "ann"));
            sessions.request(id, session -> {});
            sessions.request(id, session -> session.setAttribute("cart", "tea"));
            id = sessions.request(id, Sessions::logIn);
            sessions.repository().deleteById(id);
            assertThat(sessions.repository().findByPrincipalName("ann")).isEmpty();
            assertThat(requests).filteredOn(request -> calls(request, "get")).isNotEmpty().allMatch(SessionQuorumTest::isStrict);
            assertThat(requests).filteredOn(SessionQuorumTest::isWrite).isNotEmpty().noneMatch(SessionQuorumTest::isStrict);
        }
    }

    @Test
    void aLogoutOrASaveFailsIfItsReadFails() throws IOException {
        String id = open(STORE).create(Map.of("cart", "tea"));
        Session loaded = open(STORE).begin(id);
        try (Relay relay = new Relay(NODE); Store store = connect(relay, SHORT)) {
            List<String> requests = new CopyOnWriteArrayList<>();
            relay.filterRequests(request -> requests.add(request) && !calls(request, "get"));
            Sessions sessions = open(store);
            assertThatThrownBy(() -> sessions.repository().deleteById(id)).isInstanceOf(UnavailableException.class);
            assertThatThrownBy(() -> sessions.finish(loaded, session -> session.setAttribute("cart", "milk"))).isInstanceOf(UnavailableException.class);
            assertThat(requests).anyMatch(request -> calls(request, "get")).noneMatch(SessionQuorumTest::isWrite);
        }
        assertThat(open(STORE).attributes(id)).isEqualTo(Map.of("cart", "tea"));
    }

    @Test
    void onlyATableWithStrictReadsRefusesToOverwriteAfterAFailedRead() throws IOException {
        try (Relay relay = new Relay(NODE); Store store = connect(relay, SHORT.multipliedBy(4))) {
            relay.filterRequests(request -> !calls(request, "get") && !calls(request, "multi_get"));
            Table<String> table = store.table("cache", Values.text());
            table.put(namespace, "tea");
            Table<String> strict = table.withStrictReads().withTimeout(Duration.ofSeconds(1));
            assertThatThrownBy(() -> strict.put(namespace, "milk")).isInstanceOf(UnavailableException.class);
            assertThatThrownBy(() -> strict.putMany(Map.of(namespace, "milk"))).isInstanceOf(UnavailableException.class);
            assertThatThrownBy(() -> strict.remove(namespace)).isInstanceOf(UnavailableException.class);
        }
        assertThat(STORE.table("cache", Values.text()).get(namespace).value()).isEqualTo("tea");
    }
}
