package org.ashlar.spring.tests;

import static org.ashlar.spring.tests.Fixtures.NODE;
import static org.ashlar.spring.tests.Fixtures.STORE;
import static org.ashlar.spring.tests.Fixtures.timeLeft;
import static org.ashlar.spring.tests.Fixtures.unique;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.ashlar.client.AshlarException;
import org.ashlar.client.Attempt;
import org.ashlar.client.Store;
import org.ashlar.spring.AshlarAutoConfiguration;
import org.ashlar.spring.AshlarCacheAutoConfiguration;
import org.ashlar.spring.AshlarHealthAutoConfiguration;
import org.ashlar.spring.AshlarLockAutoConfiguration;
import org.ashlar.spring.AshlarSerializer;
import org.ashlar.spring.AshlarSessionAutoConfiguration;
import org.ashlar.spring.AshlarSessionRepository;
import org.ashlar.spring.AshlarStoreCustomizer;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.support.DefaultSingletonBeanRegistry;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.support.NoOpCacheManager;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.session.MapSessionRepository;
import org.springframework.session.SessionIdGenerator;
import org.springframework.session.SessionRepository;
import org.springframework.session.config.SessionRepositoryCustomizer;
import org.springframework.util.ReflectionUtils;

/** Tests the properties and the application's own beans, in contexts that have only the starter's auto-configuration. */
class AutoConfigurationTest {
    private static final String[] ALL_TABLES = {"ashlar.session.table=sessions", "ashlar.session.index-table=session-index",
        "ashlar.cache.table=cache", "ashlar.lock.table=locks"};
    private static final String TLS_NODE = "ashlar.nodes=" + System.getProperty("test.tls.node");
    private static final String TLS_DIRECTORY = System.getProperty("test.tls.directory");

    @ImportAutoConfiguration({SslAutoConfiguration.class, AshlarAutoConfiguration.class, AshlarCacheAutoConfiguration.class,
        AshlarHealthAutoConfiguration.class, AshlarLockAutoConfiguration.class, AshlarSessionAutoConfiguration.class})
    static class Application {}

    static class WeekLongSessions implements SessionRepositoryCustomizer<AshlarSessionRepository> {
        @Override
        public void customize(AshlarSessionRepository repository) {
            repository.setDefaultMaxInactiveInterval(Duration.ofDays(7));
        }
    }

    private final String name = unique();
    private final Map<String, Object> properties = new HashMap<>(Map.of("ashlar.nodes", NODE, "ashlar.timeout", "1m", "spring.application.name", name));
    private final Map<String, Object> variables = new HashMap<>();
    private final Map<String, Object> beans = new HashMap<>();

    /** Adds properties for all later applications of this test. */
    private AutoConfigurationTest with(String... settings) {
        for (String setting : settings) {
            properties.put(setting.split("=", 2)[0], setting.split("=", 2)[1]);
        }
        return this;
    }

    private void run(Consumer<ApplicationContext> test) {
        try (AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext()) {
            context.getEnvironment().getPropertySources().addFirst(new MapPropertySource("test", properties));
            context.getEnvironment().getPropertySources().replace("systemEnvironment", new SystemEnvironmentPropertySource("systemEnvironment", variables));
            beans.forEach(context.getBeanFactory()::registerSingleton);
            context.register(Application.class);
            context.refresh();
            test.accept(context);
        }
    }

    /** Returns the status and the details as text, because their class differs between the releases of Spring Boot. */
    private static String health(ApplicationContext context) {
        Object indicator = context.getBean("ashlarHealthIndicator");
        return ReflectionUtils.invokeMethod(ReflectionUtils.findMethod(indicator.getClass().getInterfaces()[0], "health"), indicator).toString();
    }

    private static Sessions sessions(ApplicationContext context) {
        return Sessions.of(context.getBean(AshlarSessionRepository.class));
    }

    private static Duration sessionTimeout(ApplicationContext context) {
        return sessions(context).repository().createSession().getMaxInactiveInterval();
    }

    private static Cache cache(ApplicationContext context, String name) {
        return context.getBean(CacheManager.class).getCache(name);
    }

    @Test
    void withoutTablesThereIsOnlyTheStore() {
        run(context -> {
            assertThat(health(context)).startsWith("UP");
            for (Class<?> type : List.of(SessionRepository.class, CacheManager.class, LockProvider.class)) {
                assertThat(context.getBeanNamesForType(type)).isEmpty();
            }
        });
    }

    @Test
    void theApplicationStartsWithoutNodesAndReportsThat() throws IOException {
        Relay closed = new Relay(NODE);
        closed.close();
        with(ALL_TABLES).with("ashlar.nodes=" + closed.address(), "ashlar.timeout=200ms").run(context -> assertThat(health(context)).startsWith("DOWN"));
    }

    @Test
    void healthRequiresEveryTableToExistAndToHaveASuitableResolver() {
        with(ALL_TABLES).with("ashlar.consistency=one").run(context -> assertThat(health(context)).startsWith("UP").contains("lockTable=locks"));
        Map.of("ashlar.cache.table=missing", "missing", "ashlar.lock.table=cache", "--resolver serial", "ashlar.session.table=latest", "default resolver")
                .forEach((setting, reason) -> with(ALL_TABLES).with(setting).run(context -> assertThat(health(context)).startsWith("DOWN").contains(reason)));
        for (String table : List.of("locks", "crdt")) {
            with(ALL_TABLES).with("ashlar.session.index-table=" + table)
                    .run(context -> assertThat(health(context)).startsWith("DOWN").contains("sessionIndexTable: ", "touch"));
        }
        with("management.health.ashlar.enabled=false").run(context -> assertThat(context.containsBean("ashlarHealthIndicator")).isFalse());
    }

    @Test
    void healthIsDownWhileATableIsReadOnlyAndLoadsStillSucceed() {
        String table = "t" + name.substring(0, 8);
        Fixtures.manageTable("create " + table);
        Fixtures.manageTable("alter " + table + " --read-only");
        with("ashlar.cache.table=" + table).run(context -> {
            assertThat(health(context)).startsWith("DOWN").contains("read-only");
            assertThat(cache(context, "prices").get("tea", () -> 3)).isEqualTo(3);
        });
    }

    @Test
    void aSerialCacheTableIgnoresTheStoresConsistencyLevel() {
        with("ashlar.cache.table=locks", "ashlar.consistency=local_quorum").run(context -> {
            assertThat(health(context)).startsWith("UP");
            cache(context, "prices").put("tea", 3);
            assertThat(cache(context, "prices").get("tea", Integer.class)).isEqualTo(3);
            cache(context, "other").clear();
        });
    }

    @Test
    void theApplicationsOwnBeansReplaceTheStarters() {
        LockProvider locks = configuration -> null;
        beans.putAll(Map.of("store", STORE, "caches", new NoOpCacheManager(), "sessions", new MapSessionRepository(new HashMap<>()), "locks", locks));
        with(ALL_TABLES).run(context -> List.of(Store.class, CacheManager.class, SessionRepository.class, LockProvider.class)
                .forEach(type -> assertThat(context.getBean(type)).isIn(beans.values())));
    }

    @Test
    void onePropertySwitchesTheStarterOff() {
        with(ALL_TABLES).with("ashlar.enabled=false").run(context -> assertThat(context.getBeanDefinitionNames())
                .noneMatch(bean -> bean.startsWith("ashlar") || context.getType(bean).getPackageName().matches("org.ashlar.(spring|client)")));
    }

    @Test
    void theStoreOutlivesALockThatIsReleasedDuringTheShutdown() throws InterruptedException {
        CompletableFuture<Store> store = new CompletableFuture<>();
        CompletableFuture<Void> destroyed = new CompletableFuture<>();
        with(ALL_TABLES).run(context -> {
            store.complete(context.getBean(Store.class));
            SimpleLock lock = context.getBean(LockProvider.class).lock(new LockConfiguration(Instant.now(), name, Fixtures.HOUR, Duration.ZERO)).get();
            // Like a scheduler, this bean only tells the job to stop.
            ((DefaultSingletonBeanRegistry) context.getAutowireCapableBeanFactory()).registerDisposableBean("jobs", () -> destroyed.complete(null));
            destroyed.thenRunAsync(lock::unlock, CompletableFuture.delayedExecutor(300, TimeUnit.MILLISECONDS));
        });
        Fixtures.waitUntil(store.join()::isClosed);
        assertThat(STORE.table("locks").exists(name)).isFalse();
    }

    @Test
    void theTimeToLiveAppliesToNamesWithDotsAndFromTheEnvironment() {
        variables.putAll(Map.of("ASHLAR_CACHE_CACHES_USERPROFILES_TIMETOLIVE", "3d", "ASHLAR_CACHE_CACHES_SHOP_OFFERS_TIMETOLIVE", "3d",
                "ASHLAR_CACHE_CACHES_NEWS_TIME_TO_LIVE", "3d", "ASHLAR_CACHE_SERVICE_HOST", "set by Kubernetes"));
        with("ashlar.cache.table=cache", "ashlar.cache.caches.shop.prices.time-to-live=3d", "ashlar.cache.caches[shop.stock].timeToLive=3d").run(context -> {
            for (String cache : List.of("shop.prices", "shop.stock", "userProfiles", "shop.offers", "news")) {
                cache(context, cache).put("tea", 1);
                assertThat(timeLeft(STORE.table("cache").get("spring:cache:" + name + ":" + cache + ":tea"))).as(cache).isGreaterThan(Duration.ofDays(2));
            }
        });
    }

    @Test
    void anUnknownPropertyOfTheCachesFailsTheStart() {
        for (String property : List.of("ashlar.cache.ttl", "ashlar.cache.caches.prices.ttl")) {
            assertThatThrownBy(() -> with("ashlar.cache.table=cache", property + "=1h").run(context -> {})).rootCause().hasMessageContaining(property);
            properties.remove(property);
        }
    }

    @Test
    void anotherCacheTypeSwitchesTheCacheManagerOff() {
        with(ALL_TABLES).with("spring.cache.type=none").with("ashlar.cache.table=missing").run(context -> {
            assertThat(context.getBeanNamesForType(CacheManager.class)).isEmpty();
            assertThat(health(context)).startsWith("UP");
        });
    }

    @Test
    void theOptionsOfTheStoreApply() throws IOException {
        List<Attempt> attempts = new CopyOnWriteArrayList<>();
        beans.put("hooks", (AshlarStoreCustomizer) builder -> builder.onCall(attempts::add));
        properties.remove("ashlar.nodes");
        try (Relay relay = new Relay(NODE)) {
            with("ashlar.nodes[0]=" + relay.address(), "ashlar.connections=2");
            properties.put("ashlar.addresses[" + NODE + "]", relay.address());
            run(context -> {
                for (int i = 0; i < 50; i++) {
                    context.getBean(Store.class).table("cache").get(name);
                }
            });
            assertThat(attempts).isNotEmpty().allMatch(attempt -> attempt.node().equals(relay.address()));
        }
        // The node has only one replica.
        with("ashlar.nodes=" + NODE, "ashlar.consistency=three", "ashlar.timeout=1s");
        properties.keySet().removeIf(key -> key.contains("["));
        run(context -> assertThatThrownBy(() -> context.getBean(Store.class).table("cache").get(name)).isInstanceOf(AshlarException.class));
    }

    @Test
    void ownersOnlyReachesTheNode() throws IOException {
        try (Relay relay = new Relay(NODE)) {
            List<String> requests = SessionQuorumTest.recordRequests(relay);
            with("ashlar.nodes=" + relay.address(), "ashlar.addresses[" + NODE + "]=" + relay.address(), "ashlar.owners-only=true")
                    .run(context -> context.getBean(Store.class).table("cache").put(name, new byte[1]));
            assertThat(requests).filteredOn(request -> request.contains(name)).hasSize(2).allMatch(SessionQuorumTest::isStrict);
        }
    }

    @Test
    void anInvalidPropertyFailsTheStart() {
        Map<String, Object> valid = Map.copyOf(with(ALL_TABLES).properties);
        Map.of("ashlar.connections=0", "at least 1", "ashlar.consistency=most", "not a consistency level", "ashlar.timeout=2h", "timeout",
                "ashlar.ssl.bundle=missing", "missing", "ashlar.cache.table=", "must not be empty", "ashlar.cache.time-to-live=-1s", "time-to-live",
                "ashlar.cache.caches.prices.time-to-live=-1s", "time-to-live", "spring.session.timeout=0", "use -1").forEach((setting, reason) -> {
                    properties.clear();
                    properties.putAll(valid);
                    assertThatThrownBy(() -> with(setting).run(context -> {})).rootCause().hasMessageContaining(reason);
                });
    }

    @Test
    void tlsWorksWithADirectory() {
        with(TLS_NODE, "ashlar.ssl.directory=" + TLS_DIRECTORY).run(context -> assertThat(health(context)).startsWith("UP"));
    }

    @Test
    void tlsWorksWithAnSslBundle() {
        String bundle = "spring.ssl.bundle.pem.db.";
        with(TLS_NODE, "ashlar.ssl.bundle=db", bundle + "keystore.certificate=" + TLS_DIRECTORY + "/client.crt",
                bundle + "keystore.private-key=" + TLS_DIRECTORY + "/client.key", bundle + "truststore.certificate=" + TLS_DIRECTORY + "/authority.crt")
                .with(bundle + "options.enabled-protocols=TLSv1.3").run(context -> assertThat(health(context)).startsWith("UP"));
        // The node supports neither this cipher nor this protocol.
        with("ashlar.timeout=1s", bundle + "options.ciphers=TLS_DHE_DSS_WITH_AES_128_CBC_SHA")
                .run(context -> assertThat(health(context)).startsWith("DOWN"));
        properties.remove(bundle + "options.ciphers");
        with(bundle + "options.enabled-protocols=TLSv1.1").run(context -> assertThat(health(context)).startsWith("DOWN"));
    }

    @Test
    void bothPropertiesAndACustomizerSetTheSessionTimeout() {
        with(ALL_TABLES).with("server.servlet.session.timeout=7200").run(context -> assertThat(sessionTimeout(context)).hasHours(2));
        with("spring.session.timeout=5h").run(context -> assertThat(sessionTimeout(context)).hasHours(5));
        beans.put("customizer", new WeekLongSessions());
        run(context -> assertThat(sessionTimeout(context)).hasDays(7));
    }

    @Test
    void theNamespaceIsTheApplicationsNameUnlessItIsSet() {
        beans.put("ids", (SessionIdGenerator) () -> "fixed");
        Consumer<ApplicationContext> write = context -> {
            sessions(context).create(Map.of());
            cache(context, "prices").put("tea", 1);
        };
        with(ALL_TABLES).run(write);
        with("ashlar.session.namespace=s" + name, "ashlar.cache.namespace=c" + name).run(write);
        for (String prefix : List.of("", "s")) {
            assertThat(STORE.table("sessions").exists("spring:session:" + prefix + name + ":fixed")).isTrue();
        }
        for (String prefix : List.of("", "c")) {
            assertThat(STORE.table("cache").exists("spring:cache:" + prefix + name + ":prices:tea")).isTrue();
        }
    }

    @Test
    void eachCacheHasItsOwnTimeToLive() {
        String key = "spring:cache:" + name + ":%s:tea";
        with("ashlar.cache.table=cache", "spring.cache.cache-names=a,b").run(context -> {
            assertThat(context.getBean(CacheManager.class).getCacheNames()).containsOnly("a", "b");
            cache(context, "a").put("tea", 1);
        });
        with("ashlar.cache.time-to-live=5h", "ashlar.cache.caches.topSellers.time-to-live=3d", "ashlar.cache.caches.fixed.time-to-live=0")
                .run(context -> List.of("b", "topSellers", "fixed").forEach(cache -> cache(context, cache).put("tea", 1)));
        assertThat(timeLeft(STORE.table("cache").get(key.formatted("a")))).isBetween(Duration.ofHours(23), Duration.ofHours(25));
        assertThat(timeLeft(STORE.table("cache").get(key.formatted("b")))).isBetween(Duration.ofHours(4), Duration.ofHours(6));
        assertThat(timeLeft(STORE.table("cache").get(key.formatted("topSellers")))).isGreaterThan(Duration.ofDays(2));
        assertThat(STORE.table("cache").get(key.formatted("fixed")).expires()).isEmpty();
    }

    @Test
    void theDeserializationFilterAppliesToSessionsAndCaches() {
        with(ALL_TABLES).with("ashlar.deserialization-filter=java.lang.*;!*").run(context -> {
            cache(context, "c").put("allowed", 1);
            cache(context, "c").put("refused", Instant.EPOCH);
            assertThat(cache(context, "c").get("allowed")).isNotNull();
            assertThat(cache(context, "c").get("refused")).isNull();
            assertThat(sessions(context).attributes(sessions(context).create(Map.of("refused", Instant.EPOCH)))).isNull();
        });
    }

    @Test
    void theApplicationsSerializerIsUsedForSessionsAndCaches() {
        beans.put("text", new AshlarSerializer() {
            @Override
            public byte[] serialize(Object value) {
                return value.toString().getBytes(StandardCharsets.UTF_8);
            }

            @Override
            public Object deserialize(byte[] data) {
                return new String(data, StandardCharsets.UTF_8);
            }
        });
        with(ALL_TABLES).run(context -> {
            cache(context, "c").put("tea", 3);
            assertThat(cache(context, "c").get("tea", String.class)).isEqualTo("3");
            assertThat(sessions(context).attributes(sessions(context).create(Map.of("tea", 3)))).isEqualTo(Map.of("tea", "3"));
        });
    }

    @Test
    void noThreadKeepsTheProcessAliveAndClosingTheContextStopsTheCachesThreads() throws InterruptedException {
        CompletableFuture<Thread> worker = new CompletableFuture<>();
        with(ALL_TABLES).run(context -> {
            cache(context, "c").retrieve("tea").join();
            List<Thread> threads = Thread.getAllStackTraces().keySet().stream().filter(thread -> thread.getName().startsWith("ashlar")).toList();
            assertThat(threads).allMatch(Thread::isDaemon);
            worker.complete(threads.stream().filter(thread -> thread.getName().startsWith("ashlar-cache")).findAny().orElseThrow());
        });
        worker.join().join(30_000); // An idle thread would end by itself only after a minute.
        assertThat(worker.join().isAlive()).isFalse();
    }
}
