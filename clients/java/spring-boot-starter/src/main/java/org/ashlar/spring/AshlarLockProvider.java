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
    private static final int MAX_ATTEMPTS = 3;

    private final Table<String> table;

    /** Creates a lock provider. This sends no request. */
    public AshlarLockProvider(Store store, String table) {
        Assert.hasText(table, "the name of the lock table must not be empty");
        this.table = store.table(table, Values.text()).withConsistency(Consistency.DEFAULT); // A serial table rejects other levels.
    }

    /**
     * Acquires a lock, or returns an empty result if it is held.
     *
     * @throws LockException if the cluster is unavailable or the table is not serial
     */
    @Override
    public Optional<SimpleLock> lock(LockConfiguration configuration) {
        String holder = Utils.getHostname() + " " + UUID.randomUUID();
        return acquire(configuration, holder, () -> {
            try {
                return Optional.of(table.create(configuration.getName(), holder, ttlOf(configuration)));
            } catch (KeyTakenException e) {
                return Optional.empty();
            }
        });
    }

    /** Runs a write that creates or extends a lock. If its outcome is unknown, the lock counts as held only once a read has confirmed it. */
    private Optional<SimpleLock> acquire(LockConfiguration configuration, String holder, Supplier<Optional<Entry<String>>> write) {
        try {
            Optional<Entry<String>> entry;
            try {
                entry = write.get();
            } catch (OutcomeUnknownException e) {
                entry = persistently(() -> e.settle() ? Optional.of(table.get(configuration.getName())) : Optional.empty());
            }
            return entry.filter(found -> holder.equals(found.orElse(null))).map(found -> new HeldLock(configuration, found));
        } catch (AshlarException e) {
            throw new LockException("cannot acquire the lock " + configuration.getName() + ": " + e.getMessage(), e);
        }
    }

    /** A TTL of zero would mean that the lock never expires. */
    private static Duration ttlOf(LockConfiguration configuration) {
        return configuration.getLockAtMostFor().isZero() ? SHORTEST_TTL : configuration.getLockAtMostFor();
    }

    /** Makes a call even in an interrupted thread, and repeats it after an outage, because giving up would leave the lock held for nothing. */
    private static <T> T persistently(Supplier<T> call) {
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

        HeldLock(LockConfiguration configuration, Entry<String> entry) {
            super(configuration);
            this.entry = entry;
        }

        @Override
        protected void doUnlock() {
            try {
                persistently(this::release);
            } catch (UnavailableException | OutcomeUnknownException e) {
                LOG.warn("The lock " + entry.key() + " may stay held until " + lockConfiguration.getLockAtMostUntil() + ": " + e.getMessage());
            } catch (AshlarException e) {
                throw new LockException("cannot release the lock " + entry.key() + ": " + e.getMessage(), e);
            }
        }

        /** Removes the key, or shortens its TTL to what is left of {@code lockAtLeastFor}. Returns whether the lock was still held. */
        private boolean release() {
            Duration remaining = Duration.between(ClockProvider.now(), lockConfiguration.getLockAtLeastUntil());
            return remaining.compareTo(SHORTEST_TTL) < 0 ? table.remove(entry) : table.saveIfUnchanged(entry, entry.value(), remaining).isPresent();
        }

        @Override
        protected Optional<SimpleLock> doExtend(LockConfiguration extended) {
            return acquire(extended, entry.value(), () -> table.saveIfUnchanged(entry, entry.value(), ttlOf(extended)));
        }
    }
}
