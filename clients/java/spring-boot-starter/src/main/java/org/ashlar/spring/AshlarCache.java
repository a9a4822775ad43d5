package org.ashlar.spring;

import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.ashlar.client.OutcomeUnknownException;
import org.ashlar.client.Table;
import org.ashlar.client.UnavailableException;
import org.springframework.cache.support.AbstractValueAdaptingCache;

/** A cache of an {@link AshlarCacheManager}. It stores null values, and concurrent loads of one key in this process share one call. */
public final class AshlarCache extends AbstractValueAdaptingCache {
    /** A load in progress. Its thread is null if it is asynchronous. */
    private record Load(CompletableFuture<Object> result, Thread thread) {}

    private final String name;
    private final CacheTable table;
    private final Executor executor;
    // A put or an eviction removes the key's load from this map. Its result may be out of date, so it is then neither shared nor stored.
    private final Map<String, Load> loads = new ConcurrentHashMap<>();
    private final RepeatedWarning notStored;

    AshlarCache(String name, CacheTable table, Executor executor) {
        super(true);
        this.name = name;
        this.table = table;
        this.executor = executor;
        notStored = new RepeatedWarning("A loaded value was not stored in the cache " + name);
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
        return table.get(CacheKeys.toText(key));
    }

    @Override
    public <T> T get(Object key, Callable<T> loader) {
        String text = CacheKeys.toText(key);
        Object cached = table.get(text);
        if (cached != null) {
            return valueOf(cached);
        }
        Load own = new Load(new CompletableFuture<>(), Thread.currentThread());
        Load other = loads.putIfAbsent(text, own);
        if (other != null && other.thread() != own.thread()) { // A loader that asks for its own key must not wait for itself.
            return valueOf(await(other, key, loader));
        }
        try {
            cached = table.get(text); // Another load may have finished since the first read.
            Object value = cached != null ? cached : storeLoaded(text, own, call(loader, key));
            own.result().complete(value);
            return valueOf(value);
        } catch (RuntimeException | Error e) {
            own.result().completeExceptionally(e);
            throw e;
        } finally {
            loads.remove(text, own);
        }
    }

    private static Object call(Callable<?> loader, Object key) {
        try {
            return loader.call();
        } catch (Exception e) {
            throw new ValueRetrievalException(key, loader, e);
        }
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
        try {
            if (loads.get(text) == load) {
                table.put(text, value);
            }
        } catch (UnavailableException | OutcomeUnknownException e) {
            notStored.log(e);
        }
        return value;
    }

    /** Returns a future for a {@link ValueWrapper}, which completes with null on a miss. */
    @Override
    public CompletableFuture<?> retrieve(Object key) {
        String text = CacheKeys.toText(key);
        return getAsync(text).thenApply(this::toValueWrapper);
    }

    @Override
    public <T> CompletableFuture<T> retrieve(Object key, Supplier<CompletableFuture<T>> loader) {
        String text = CacheKeys.toText(key);
        return getAsync(text).thenCompose(cached -> cached != null ? CompletableFuture.completedFuture(cached) : loadAsync(text, loader))
                .thenApply(this::valueOf);
    }

    private CompletableFuture<Object> getAsync(String text) {
        return CompletableFuture.supplyAsync(() -> table.get(text), executor);
    }

    private <T> CompletableFuture<Object> loadAsync(String text, Supplier<CompletableFuture<T>> loader) {
        Load own = new Load(new CompletableFuture<>(), null);
        Load other = loads.putIfAbsent(text, own);
        if (other != null) {
            return other.result();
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

    /** Stores a value. If it is too large for the nodes, this logs a warning and evicts the previous value. */
    @Override
    public void put(Object key, Object value) {
        String text = CacheKeys.toText(key);
        loads.remove(text);
        table.put(text, value);
    }

    /** Stores a value unless the key has one. This is atomic only in a serial table, and it throws if the value is too large. */
    @Override
    public ValueWrapper putIfAbsent(Object key, Object value) {
        return toValueWrapper(table.putIfAbsent(CacheKeys.toText(key), value));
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
