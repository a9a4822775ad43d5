package org.ashlar.spring;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.cache.CacheMeterBinder;

/** Reports the hits, misses and puts of one cache in this process, with the tags that Spring Boot gives to the caches that it knows. */
final class CacheMetrics extends CacheMeterBinder<AshlarCache> {
    private final AshlarCache cache;

    private CacheMetrics(AshlarCache cache, String manager) {
        super(cache, cache.getName(), Tags.of("name", cache.getName(), "cache.manager", manager));
        this.cache = cache;
    }

    static void register(MeterRegistry registry, String name, AshlarCacheManager manager) {
        manager.forEachCache(cache -> new CacheMetrics(cache, name).bindTo(registry));
    }

    @Override
    protected Long size() {
        return null; // It would take a scan.
    }

    @Override
    protected long hitCount() {
        return cache.hits.sum();
    }

    @Override
    protected Long missCount() {
        return cache.misses.sum();
    }

    @Override
    protected Long evictionCount() {
        return null; // Nothing is evicted to make room.
    }

    @Override
    protected long putCount() {
        return cache.puts.sum();
    }

    @Override
    protected void bindImplementationSpecificMetrics(MeterRegistry registry) {}
}
