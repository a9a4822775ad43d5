package org.ashlar.spring;

import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import net.javacrumbs.shedlock.core.AbstractSimpleLock;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.LockException;
import net.javacrumbs.shedlock.support.Utils;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.ashlar.client.AshlarException;
import org.ashlar.client.Consistency;
import org.ashlar.client.Entry;
import org.ashlar.client.KeyTakenException;
import org.ashlar.client.OutcomeUnknownException;
import org.ashlar.client.Store;
import org.ashlar.client.Table;
import org.ashlar.client.UnavailableException;
import org.ashlar.client.Values;
import org.springframework.util.Assert;

/**
 * Stores ShedLock's locks in a serial table. A lock is a key with the lock's name, whose TTL is {@code lockAtMostFor} and whose value names
 * the holder. Every change is conditional on the holder's own version, so a holder whose lock has expired cannot affect the next one.
 */
public final class AshlarLockProvider implements ExtensibleLockProvider {
    private static final Log LOG = LogFactory.getLog(AshlarLockProvider.class);
    private static final Duration SHORTEST_TTL = Duration.ofMillis(1);
    /** A write may take this long without counting as late. ShedLock's tests expect a lock of a few milliseconds to be granted. */
    private static final Duration NEVER_LATE = Duration.ofSeconds(1);
    private static final Duration RETRY_PAUSE = Duration.ofMillis(250);
    private static final int MAX_ATTEMPTS = 3;

    private final Store store;
    private final HeldLocks held;
    private final Table<String> table;

    /** Creates a lock provider. This sends no request. */
    public AshlarLockProvider(Store store, String table) {
        Assert.hasText(table, "the name of the lock table must not be empty");
        this.store = store;
        held = HeldLocks.of(store);
        this.table = store.table(table, Values.text()).withConsistency(Consistency.DEFAULT); // A serial table rejects other levels.
    }

    /**
     * Acquires a lock, or returns an empty result if it is held or if acquiring it has taken longer than {@code lockAtMostFor}.
     *
     * @throws LockException if the cluster is unavailable or the table is not serial
     */
    @Override
    public Optional<SimpleLock> lock(LockConfiguration configuration) {
        String holder = Utils.getHostname() + " " + UUID.randomUUID();
        long began = System.nanoTime();
        Optional<HeldLock> lock = Optional.empty();
        held.add(holder, ttlOf(configuration)); // The store must not close while the write is in progress.
        try {
            lock = create(configuration, holder).map(entry -> new HeldLock(configuration, entry, began));
            if (lock.isPresent() && lock.get().isLate()) {
                lock.get().unlock(); // If the write itself was delayed, the key still exists.
                return Optional.empty();
            }
            return lock.map(SimpleLock.class::cast);
        } catch (AshlarException e) {
            throw new LockException("cannot acquire the lock " + configuration.getName() + ": " + e.getMessage(), e);
        } finally {
            if (lock.isEmpty()) {
                held.remove(holder);
            }
        }
    }

    /** If the outcome of the write is unknown, the lock counts as held only once a read has confirmed it. */
    private Optional<Entry<String>> create(LockConfiguration configuration, String holder) {
        try {
            return Optional.of(table.create(configuration.getName(), holder, ttlOf(configuration)));
        } catch (KeyTakenException e) {
            return Optional.empty();
        } catch (OutcomeUnknownException e) {
            return persistently(() -> e.settle() ? readIfHeld(configuration.getName(), holder) : Optional.empty());
        }
    }

    private Optional<Entry<String>> readIfHeld(String name, String holder) {
        return Optional.of(table.get(name)).filter(found -> holder.equals(found.orElse(null)));
    }

    /** A TTL of zero would mean that the lock never expires. */
    private static Duration ttlOf(LockConfiguration configuration) {
        return configuration.getLockAtMostFor().isZero() ? SHORTEST_TTL : configuration.getLockAtMostFor();
    }

    /** Makes a call even in an interrupted thread, and repeats it after an outage, because giving up would leave the lock held for nothing. */
    private <T> T persistently(Supplier<T> call) {
        boolean wasInterrupted = false;
        try {
            for (int attempt = 1;; attempt++) {
                wasInterrupted |= Thread.interrupted();
                try {
                    return call.get();
                } catch (UnavailableException | OutcomeUnknownException e) {
                    if (attempt == MAX_ATTEMPTS) {
                        throw e;
                    }
                }
            }
        } finally {
            if (wasInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private final class HeldLock extends AbstractSimpleLock {
        private final Entry<String> entry;
        private final long began; // the System.nanoTime() before the write, from which the lease lasts at least lockAtMostFor
        private volatile boolean mayHaveChanged; // whether an extension that has failed may have replaced the entry's version

        HeldLock(LockConfiguration configuration, Entry<String> entry, long began) {
            super(configuration);
            this.entry = entry;
            this.began = began;
            held.add(entry.value(), ttlOf(configuration));
        }

        private boolean isOlderThan(Duration age) {
            return Duration.ofNanos(System.nanoTime() - began).compareTo(age) >= 0;
        }

        /** Returns whether the lease may have ended before its write has returned. */
        boolean isLate() {
            return isOlderThan(lockConfiguration.getLockAtMostFor()) && isOlderThan(NEVER_LATE);
        }

        private Optional<Entry<String>> ownVersion() {
            return mayHaveChanged ? readIfHeld(entry.key(), entry.value()) : Optional.of(entry);
        }

        @Override
        protected void doUnlock() {
            try {
                persistently(this::release);
            } catch (UnavailableException | OutcomeUnknownException e) {
                LOG.warn("The lock " + entry.key() + " may stay held until " + lockConfiguration.getLockAtMostUntil() + ": " + e.getMessage());
            } catch (AshlarException e) {
                throw new LockException("cannot release the lock " + entry.key() + ": " + e.getMessage(), e);
            } finally {
                held.remove(entry.value());
            }
        }

        /** Removes the key, or shortens its TTL to what is left of {@code lockAtLeastFor}. Returns whether the lock was still held. */
        private boolean release() {
            Duration remaining = Duration.between(ClockProvider.now(), lockConfiguration.getLockAtLeastUntil());
            return ownVersion().filter(own -> remaining.compareTo(SHORTEST_TTL) < 0 ? table.remove(own)
                    : table.saveIfUnchanged(own, own.value(), remaining).isPresent()).isPresent();
        }

        /**
         * Retries until the current lease ends, because ShedLock never repeats a failed extension. A retry replaces whichever version names
         * this holder, so that an earlier attempt with an unknown outcome has either been applied or never will be.
         */
        @Override
        protected Optional<SimpleLock> doExtend(LockConfiguration extended) {
            while (true) {
                long attemptBegan = System.nanoTime();
                try {
                    Optional<Entry<String>> own = ownVersion();
                    Optional<Entry<String>> saved = own.flatMap(read -> table.saveIfUnchanged(read, read.value(), ttlOf(extended)));
                    if (saved.isPresent() || own.isEmpty() || !mayHaveChanged) {
                        return saved.map(written -> new HeldLock(extended, written, attemptBegan)).filter(lock -> !lock.isLate())
                                .map(SimpleLock.class::cast);
                    }
                } catch (AshlarException e) {
                    mayHaveChanged |= e instanceof OutcomeUnknownException;
                    if (!isOutage(e) || isOlderThan(lockConfiguration.getLockAtMostFor()) || !pause()) {
                        throw new LockException("cannot extend the lock " + entry.key() + ": " + e.getMessage(), e);
                    }
                }
            }
        }
    }

    /** A closed store fails like an outage, but retrying would only delay the application's exit. */
    private boolean isOutage(AshlarException failure) {
        return (failure instanceof UnavailableException || failure instanceof OutcomeUnknownException) && !store.isClosed();
    }

    /** Returns false if the thread is interrupted. */
    private static boolean pause() {
        try {
            Thread.sleep(RETRY_PAUSE.toMillis());
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
