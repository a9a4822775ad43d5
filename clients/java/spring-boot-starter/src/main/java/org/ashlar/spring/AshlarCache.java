package org.ashlar.spring;

import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.ashlar.client.OutcomeUnknownException;
import org.ashlar.client.Table;
import org.ashlar.client.UnavailableException;
import org.springframework.cache.support.AbstractValueAdaptingCache;

/** A cache of an {@link AshlarCacheManager}. It stores null values, and concurrent loads of one key in this process share one call. */
public final class AshlarCache extends AbstractValueAdaptingCache {
    /** A load in progress. Its thread is null if it is asynchronous. */
    private record Load(CompletableFuture<Object> result, Thread thread) {}

    /** The result of a load whose thread was interrupted. That concerns only its own caller, so those who wait load again. */
    private static final Object ABANDONED = new Object();
    private static final int MAX_CAUSES = 32;

    final LongAdder hits = new LongAdder();
    final LongAdder misses = new LongAdder();
    final LongAdder puts = new LongAdder();
    private final String name;
    private final CacheTable table;
    private final Executor executor;
    // A put or an eviction removes the key's load from this map. Its result may be out of date, so it is then neither shared nor stored.
    private final Map<String, Load> loads = new ConcurrentHashMap<>();
    private final RepeatedWarning notStored;
    private final RepeatedWarning notRemoved;

    AshlarCache(String name, CacheTable table, Executor executor) {
        super(true);
        this.name = name;
        this.table = table;
        this.executor = executor;
        notStored = new RepeatedWarning("A loaded value was not stored in the cache " + name);
        notRemoved = new RepeatedWarning("A value that was evicted during its load may remain in the cache " + name);
    }

    @Override
    public String getName() {
        return name;
    }

    /** Returns the table, which other caches share. */
    @Override
    public Table<byte[]> getNativeCache() {
        return table.table();
    }

    @Override
    protected Object lookup(Object key) {
        return counted(table.get(CacheKeys.toText(key)));
    }

    private Object counted(Object cached) {
        (cached == null ? misses : hits).increment();
        return cached;
    }

    private void store(String text, Object value) {
        if (table.put(text, value)) {
            puts.increment();
        }
    }

    @Override
    public <T> T get(Object key, Callable<T> loader) {
        String text = CacheKeys.toText(key);
        Object cached = counted(table.get(text));
        if (cached != null) {
            return valueOf(cached);
        }
        Load own = new Load(new CompletableFuture<>(), Thread.currentThread());
        // A loader that asks for its own key must not wait for itself.
        for (Load other; (other = loads.putIfAbsent(text, own)) != null && other.thread() != own.thread();) {
            Object result = await(other, key, loader);
            if (result != ABANDONED) {
                return valueOf(result);
            }
        }
        try {
            cached = table.get(text); // Another load may have finished since the first read.
            Object value = cached != null ? cached : storeLoaded(text, own, call(loader, key));
            own.result().complete(value);
            return valueOf(value);
        } catch (RuntimeException | Error e) {
            loads.remove(text, own);
            if (isCausedByInterrupt(e)) {
                own.result().complete(ABANDONED);
            } else {
                own.result().completeExceptionally(e);
            }
            throw e;
        } finally {
            loads.remove(text, own);
        }
    }

    private static Object call(Callable<?> loader, Object key) {
        try {
            return loader.call();
        } catch (Exception e) {
            if (e instanceof InterruptedException) {
                Thread.currentThread().interrupt();
            }
            throw new ValueRetrievalException(key, loader, e);
        }
    }

    /** A loader may have wrapped the exception without setting the interrupt flag again. */
    private static boolean isCausedByInterrupt(Throwable failure) {
        return Thread.currentThread().isInterrupted() || Stream.iterate(failure, Objects::nonNull, Throwable::getCause).limit(MAX_CAUSES)
                .anyMatch(InterruptedException.class::isInstance);
    }

    private static Object await(Load load, Object key, Callable<?> loader) {
        try {
            return load.result().get();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new ValueRetrievalException(key, loader, e);
        } catch (ExecutionException e) {
            throw e.getCause() instanceof RuntimeException failure ? failure : new ValueRetrievalException(key, loader, e.getCause());
        }
    }

    /** An outage does not fail the call, because the value has been computed and no older one is cached. */
    private Object storeLoaded(String text, Load load, Object value) {
        if (loads.get(text) != load) {
            return value;
        }
        try {
            store(text, value);
        } catch (UnavailableException | OutcomeUnknownException e) {
            notStored.log(e);
        }
        if (loads.get(text) != load) { // An eviction during the put may have come too early to remove the value.
            removeOutdated(text);
        }
        return value;
    }

    private void removeOutdated(String text) {
        boolean wasInterrupted = Thread.interrupted();
        try {
            table.remove(text);
        } catch (UnavailableException | OutcomeUnknownException e) {
            notRemoved.log(e);
        } finally {
            if (wasInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** Returns a future for a {@link ValueWrapper}, which completes with null on a miss. */
    @Override
    public CompletableFuture<?> retrieve(Object key) {
        String text = CacheKeys.toText(key);
        return getAsync(text).thenApply(this::counted).thenApply(this::toValueWrapper);
    }

    @Override
    public <T> CompletableFuture<T> retrieve(Object key, Supplier<CompletableFuture<T>> loader) {
        String text = CacheKeys.toText(key);
        return getAsync(text).thenCompose(cached -> counted(cached) != null ? CompletableFuture.completedFuture(cached) : loadAsync(text, loader))
                .thenApply(this::valueOf);
    }

    private CompletableFuture<Object> getAsync(String text) {
        return CompletableFuture.supplyAsync(() -> table.get(text), executor);
    }

    private <T> CompletableFuture<Object> loadAsync(String text, Supplier<CompletableFuture<T>> loader) {
        Load own = new Load(new CompletableFuture<>(), null);
        Load other = loads.putIfAbsent(text, own);
        if (other != null) {
            return other.result().thenCompose(result -> result == ABANDONED ? loadAsync(text, loader) : other.result());
        }
        // Starting from a completed future turns every exception, even that of a closed executor, into a result for those who wait.
        CompletableFuture.completedFuture(text).thenCompose(this::getAsync)
                .thenCompose(cached -> cached != null ? CompletableFuture.completedFuture(cached)
                        : loader.get().thenApplyAsync(value -> storeLoaded(text, own, value), executor))
                .whenComplete((value, failure) -> {
                    loads.remove(text, own);
                    if (failure == null) {
                        own.result().complete(value);
                    } else {
                        own.result().completeExceptionally(failure);
                    }
                });
        return own.result();
    }

    @SuppressWarnings("unchecked")
    private <T> T valueOf(Object stored) {
        return (T) fromStoreValue(stored);
    }

    /** Stores a value. If the nodes have no room for it, this only logs a warning. Such a value, or an unserializable one, evicts the old one. */
    @Override
    public void put(Object key, Object value) {
        String text = CacheKeys.toText(key);
        loads.remove(text);
        store(text, value);
    }

    /** Stores a value unless the key has one. This is atomic only in a serial table, and it throws if there is no room for the value. */
    @Override
    public ValueWrapper putIfAbsent(Object key, Object value) {
        Object existing = table.putIfAbsent(CacheKeys.toText(key), value);
        puts.add(existing == null ? 1 : 0);
        return toValueWrapper(existing);
    }

    @Override
    public void evict(Object key) {
        evictIfPresent(key);
    }

    @Override
    public boolean evictIfPresent(Object key) {
        String text = CacheKeys.toText(key);
        loads.remove(text);
        return table.remove(text);
    }

    /** Removes this cache's values, which takes a scan of the whole table. */
    @Override
    public void clear() {
        invalidate();
    }

    @Override
    public boolean invalidate() {
        loads.clear();
        return table.removeAll();
    }
}
