package org.ashlar.client;

import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/** Removes many keys. The API has no batch remove, so the keys are read in batches and the removes are sent concurrently. */
final class Removal {
    /** The first keys are removed one at a time, so that a missing permission or an outage fails one request instead of many. */
    private static final int SEQUENTIAL_KEYS = 8;
    private static final int THREADS = 16;
    private static final int BATCH_KEYS = 1000;

    private final RawTable table;
    private final Operation operation;
    private final AtomicLong removed = new AtomicLong();
    private final AtomicReference<AshlarException> stopReason = new AtomicReference<>(); // Once it is set, nothing more is sent.
    private int sequentialKeys;

    Removal(RawTable table, Operation operation) {
        this.table = table;
        this.operation = operation;
    }

    long removeKeys(Collection<String> keys) {
        List<Batch.Item> items = Batch.itemsOf(new LinkedHashSet<>(keys));
        for (int done = 0; done < items.size();) {
            List<Batch.Item> part = items.subList(done, Math.min(items.size(), done + (done == 0 ? SEQUENTIAL_KEYS : BATCH_KEYS)));
            if (done > 0 && stopReason.get() == null && !table.writesBlindly()) {
                try {
                    Batch.readBeforeWrite(table, operation, part);
                } catch (AshlarException e) {
                    // Each key is then read just before its removal, which reports any error.
                }
            }
            forEach(part, this::removeKey);
            done += part.size();
        }
        Batch.throwFailures(items);
        return removed.get();
    }

    private void removeKey(Batch.Item item) {
        Response read = item.failure != null || item.result == null || item.result.mayHaveMissedKey() ? null : item.result;
        item.result = null; // This frees the values that were read.
        item.failure = stopReason.get();
        if (item.failure != null) {
            return;
        }
        try {
            Deadline deadline = operation.newDeadline();
            boolean existed = read == null ? table.remove(deadline, item.key, true)
                    : !read.versions.isEmpty() && table.removeVersions(deadline, item.key, read.context);
            if (existed) {
                removed.incrementAndGet();
            }
        } catch (AshlarException e) {
            item.failure = e;
            if (e instanceof NotAuthorizedException) { // A permission applies to the whole table.
                stopReason.compareAndSet(null, e);
            } else if (!(e instanceof RejectedException)) { // The remaining keys would probably time out too.
                stopReason.compareAndSet(null, new UnavailableException(ErrorCode.UNAVAILABLE, "the key was not sent", e.getCause()));
            }
        }
    }

    long removeRange(Range range) {
        if (range.prefix.length == 0 && range.from.length == 0 && range.to.length == 0) {
            throw new RejectedException("removeAll requires a prefix or a bound: to remove a whole table, use `ashlar table drop`");
        }
        try {
            for (Cursor cursor = new Cursor(table, range, true); cursor.hasMore() && stopReason.get() == null;) {
                forEach(cursor.fetch(operation), this::removeScanned);
            }
        } catch (AshlarException e) {
            stopReason.set(e);
        }
        AshlarException failure = stopReason.get();
        if (failure == null) {
            return removed.get();
        }
        throw removed.get() == 0 ? failure : AshlarException.of(failure.code(), failure.reason(), failure instanceof OutcomeUnknownException,
                removed + " keys were removed before the call failed; call it again to remove the rest: " + failure.detail, failure.getCause());
    }

    private void removeScanned(Response entry) {
        try {
            if (stopReason.get() == null && table.removeVersions(operation.newDeadline(), entry.key, entry.context)) {
                removed.incrementAndGet();
            }
        } catch (AshlarException e) {
            stopReason.accumulateAndGet(e, (first, next) -> first == null || next instanceof OutcomeUnknownException ? next : first);
        }
    }

    /** Applies the action to all items, and returns when it has finished. An interrupt is passed on to the other threads. */
    private <T> void forEach(List<T> items, Consumer<T> action) {
        AtomicInteger next = new AtomicInteger();
        for (; sequentialKeys < SEQUENTIAL_KEYS && next.get() < items.size(); sequentialKeys++) {
            action.accept(items.get(next.getAndIncrement()));
        }
        Runnable work = () -> {
            for (int i; (i = next.getAndIncrement()) < items.size();) {
                action.accept(items.get(i));
            }
        };
        new ParallelWork(work).run(table.client.background, Math.min(THREADS, items.size() - next.get()));
    }
}
