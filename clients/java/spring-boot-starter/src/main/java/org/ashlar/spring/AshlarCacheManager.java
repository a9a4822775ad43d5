package org.ashlar.spring;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.ashlar.client.Store;
import org.ashlar.client.Table;
import org.springframework.cache.CacheManager;
import org.springframework.scheduling.concurrent.CustomizableThreadFactory;
import org.springframework.util.Assert;

/** Creates caches on demand. They share one table, in which each has its own key prefix and TTL. */
public final class AshlarCacheManager implements CacheManager, AutoCloseable {
    private static final int MAX_THREADS = 64;

    private final Table<byte[]> table;
    private final CacheOutage outage;
    private final String namespace;
    private final AshlarSerializer serializer;
    private final Function<String, Duration> timeToLive;
    private final Map<String, AshlarCache> caches = new ConcurrentHashMap<>();
    private final List<Consumer<AshlarCache>> listeners = new CopyOnWriteArrayList<>();
    private final ThreadPoolExecutor executor; // It runs the blocking calls of Cache.retrieve.

    /**
     * Creates a cache manager. This sends no request.
     *
     * @param namespace managers share caches only if they have the same namespace
     * @param timeToLive returns the TTL for the name of a cache: zero for no expiry, or null for the table's default
     */
    public AshlarCacheManager(Store store, String table, String namespace, AshlarSerializer serializer, Function<String, Duration> timeToLive) {
        Assert.hasText(table, "the name of the cache table must not be empty");
        this.table = store.table(table).withLatest();
        outage = new CacheOutage(this.table);
        this.namespace = Objects.requireNonNull(namespace, "namespace");
        this.serializer = Objects.requireNonNull(serializer, "serializer");
        this.timeToLive = Objects.requireNonNull(timeToLive, "timeToLive");
        CustomizableThreadFactory threads = new CustomizableThreadFactory("ashlar-cache-");
        threads.setDaemon(true);
        executor = new ThreadPoolExecutor(MAX_THREADS, MAX_THREADS, 1, TimeUnit.MINUTES, new LinkedBlockingQueue<>(), threads);
        executor.allowCoreThreadTimeOut(true);
    }

    static Duration checkTimeToLive(Duration ttl) {
        Assert.isTrue(ttl == null || !ttl.isNegative(), () -> "the time-to-live of a cache must be positive, or 0 for no expiry, not " + ttl);
        return ttl;
    }

    @Override
    public AshlarCache getCache(String name) {
        AshlarCache cache = caches.get(name);
        if (cache == null) {
            cache = caches.computeIfAbsent(name, this::newCache);
            listeners.forEach(listener -> listener.accept(caches.get(name)));
        }
        return cache;
    }

    private AshlarCache newCache(String name) {
        String prefix = KeyNames.prefix("cache", namespace, name);
        return new AshlarCache(name, new CacheTable(table, outage, prefix, checkTimeToLive(timeToLive.apply(name)), serializer), executor);
    }

    /** Passes each present and future cache to the listener, at least once. */
    void forEachCache(Consumer<AshlarCache> listener) {
        listeners.add(listener);
        caches.values().forEach(listener);
    }

    @Override
    public Collection<String> getCacheNames() {
        return Set.copyOf(caches.keySet());
    }

    /** Stops the threads of asynchronous calls, once those in progress have finished. It does not close the store. */
    @Override
    public void close() {
        outage.close();
        executor.shutdown();
    }
}
