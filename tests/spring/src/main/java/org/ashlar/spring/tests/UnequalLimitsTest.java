package org.ashlar.spring.tests;

import static org.ashlar.spring.tests.Fixtures.JAVA;
import static org.ashlar.spring.tests.Fixtures.randomBytes;
import static org.ashlar.spring.tests.Fixtures.unique;
import static org.ashlar.spring.tests.Fixtures.waitUntil;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import org.ashlar.client.Ashlar;
import org.ashlar.client.RejectedException;
import org.ashlar.client.Store;
import org.ashlar.spring.AshlarSessionRepository;
import org.junit.jupiter.api.Test;

/** Uses a cluster whose first node accepts entries of 64 KiB, and whose second has the default limit of 10 KiB. */
class UnequalLimitsTest {
    private static final String[] NODES = System.getProperty("test.unequal.nodes").split(",");

    private static Sessions open(Store store) {
        return Sessions.of(new AshlarSessionRepository(store, "sessions", null, "limits", JAVA));
    }

    private static void readUntilLimitIs(int bytes, Store store) throws InterruptedException {
        waitUntil(() -> !store.table("sessions").get(unique()).exists() && store.maxEntryBytes() == bytes);
    }

    @Test
    void theLimitOfAnUnreachableNodeDoesNotCount() throws IOException, InterruptedException {
        Relay relay = new Relay(NODES[1]);
        try (Store store = Ashlar.builder().nodes(NODES[0]).addresses(Map.of(NODES[1], relay.address())).timeout(Duration.ofMinutes(1)).connect()) {
            try (relay) {
                readUntilLimitIs(10240, store);
            }
            relay.closeConnections();
            Sessions sessions = open(store);
            assertThat(sessions.attributes(sessions.create(Map.of("large", randomBytes(20000))))).containsOnlyKeys("large");
            readUntilLimitIs(65536, store);
        }
    }

    @Test
    void aNodeWithTheHigherLimitAcceptsAChangeBesideAnAttributeAboveTheLowerOne() throws InterruptedException {
        try (Store store = Ashlar.builder().nodes(NODES[0]).timeout(Duration.ofMinutes(1)).connect()) {
            readUntilLimitIs(10240, store);
            Sessions sessions = open(store);
            waitUntil(() -> {
                try {
                    String id = sessions.request(sessions.create(Map.of("large", randomBytes(20000))), session -> session.setAttribute("cart", "tea"));
                    assertThat(sessions.attributes(id)).containsOnlyKeys("large", "cart");
                    return true;
                } catch (RejectedException e) {
                    assertThat(e).hasMessageContaining("does not fit into 10240 bytes");
                    return false; // The other node has received this session's write.
                }
            });
        }
    }
}
