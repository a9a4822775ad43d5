package org.ashlar.spring.tests;

import static org.ashlar.spring.tests.Fixtures.HOUR;
import static org.ashlar.spring.tests.Fixtures.JAVA;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import org.ashlar.client.Ashlar;
import org.ashlar.client.Entry;
import org.ashlar.client.Store;
import org.ashlar.client.Table;
import org.ashlar.spring.AshlarCacheManager;
import org.ashlar.spring.AshlarSessionRepository;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.springframework.cache.Cache;

/** Uses a node whose clock the tests can set. */
class WrongClockTest {
    private final String namespace = Fixtures.unique();
    private final Store store = Ashlar.builder().nodes(System.getProperty("test.shifted.node")).timeout(Duration.ofMinutes(1)).connect();
    private final Sessions sessions = Sessions.of(new AshlarSessionRepository(store, "sessions", "session-index", namespace, JAVA));

    private static void shiftNodeClock(int hours) throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(System.getProperty("test.clock.file"), "rw")) {
            file.setLength(hours + 2);
        }
    }

    @AfterEach
    void closeStore() {
        store.close();
    }

    @Test
    void aLogoutAndAnEvictionOnANodeWithAFastClockAreFinal() throws IOException {
        try (AshlarCacheManager manager = new AshlarCacheManager(store, "cache", namespace, JAVA, name -> HOUR)) {
            shiftNodeClock(0);
            Cache cache = manager.getCache("prices");
            cache.put("tea", 3);
            String id = sessions.create(Map.of());
            shiftNodeClock(2);
            assertThat(sessions.attributes(id)).isNull();
            sessions.repository().deleteById(id);
            assertThat(cache.evictIfPresent("tea")).isFalse();
            shiftNodeClock(0);
            assertThat(store.table("sessions").get("spring:session:" + namespace + ":" + id).siblings()).hasSize(1);
            assertThat(sessions.attributes(id)).isNull();
            assertThat(cache.get("tea")).isNull();
        }
    }

    @Test
    void anApplicationWhoseClockIsBehindExtendsSessions() throws IOException {
        shiftNodeClock(2);
        String id = sessions.create(Map.of(Sessions.USER, "ann"));
        Table<byte[]> table = store.table("sessions");
        Entry<byte[]> entry = table.get("spring:session:" + namespace + ":" + id);
        table.save(entry, entry.value(), Duration.ofMinutes(10));
        Instant before = table.get(entry.key()).expires().orElseThrow();
        sessions.request(id, session -> {});
        assertThat(table.get(entry.key()).expires().orElseThrow()).isAfter(before.plus(Duration.ofMinutes(15)));
    }

    @Test
    void anApplicationWhoseClockIsAheadDoesNotConsiderSessionsExpired() throws IOException {
        shiftNodeClock(-2);
        assertThat(sessions.repository().findById(sessions.create(Map.of())).isExpired()).isFalse();
    }
}
