package org.ashlar.client;

import java.util.TreeSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.ReentrantLock;

/**
 * A semaphore for a node's connections. The waiter with the earliest deadline goes first, so the write of a put that has already made
 * its read does not queue behind newer calls.
 */
final class Slots {
    /** A place in the queue. */
    static final class Waiter implements Comparable<Waiter> {
        final CountDownLatch wakeUp = new CountDownLatch(1);
        volatile boolean hasSlot;
        private final long deadline;
        private final long arrival;

        private Waiter(long deadline, long arrival) {
            this.deadline = deadline;
            this.arrival = arrival;
        }

        @Override
        public int compareTo(Waiter other) {
            return deadline == other.deadline ? Long.compare(arrival, other.arrival) : Long.compare(deadline, other.deadline);
        }
    }

    private final ReentrantLock lock = new ReentrantLock();
    private final TreeSet<Waiter> queue = new TreeSet<>();
    private int free;
    private long arrivals;

    Slots(int count) {
        free = count;
    }

    /** Acquires a free slot and returns null. If there is none, it queues the caller and returns its place. */
    Waiter acquireOrQueue(long deadline) {
        lock.lock();
        try {
            if (free > 0) {
                free--;
                return null;
            }
            Waiter waiter = new Waiter(deadline, arrivals++);
            queue.add(waiter);
            return waiter;
        } finally {
            lock.unlock();
        }
    }

    void release() {
        lock.lock();
        try {
            Waiter first = queue.pollFirst();
            if (first == null) {
                free++;
            } else {
                first.hasSlot = true;
                first.wakeUp.countDown();
            }
        } finally {
            lock.unlock();
        }
    }

    /** Leaves the queue, and releases the slot if one has been granted in the meantime. */
    void withdraw(Waiter waiter) {
        lock.lock();
        try {
            if (!queue.remove(waiter)) {
                release();
            }
        } finally {
            lock.unlock();
        }
    }
}
