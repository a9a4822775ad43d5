package org.ashlar.client;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Keeps updates fair when many callers change one key of a serial table.
 *
 * <p>Updates of one key through one store queue up, so only one of them competes with other processes. After a conflict, an update backs
 * off for a random time whose upper bound, the window, doubles. The pauses shrink as the call gets older, and a store whose update has
 * just succeeded pauses before its next update of the key. The calls that have waited longest are therefore the most likely to succeed.
 */
final class Contention {
    private static final long MIN_WINDOW = 5 * Time.MILLISECOND;
    private static final long MAX_WINDOW = 250 * Time.MILLISECOND;
    // A pause is divided by 1 + (the age of the call) / AGEING, but by no more than MAX_SHRINK.
    private static final double AGEING = 250 * Time.MILLISECOND;
    private static final double MAX_SHRINK = 5;
    /** The time after which the head of a queue is skipped. Its function may be slow, or may itself update the same key. */
    private static final long STALL = 250 * Time.MILLISECOND;
    /** The time without an update after which a key no longer counts as contended. */
    private static final long MEMORY = Time.SECOND;
    private static final int MAX_REMEMBERED_KEYS = 1024;
    /** With less time left, another attempt would probably time out with an unknown outcome. */
    private static final long MIN_ATTEMPT = 50 * Time.MILLISECOND;

    private static final class Queue {
        final Deque<Contender> waiting = new ArrayDeque<>();
        long movedAt = Time.now();
    }

    private record LastUpdate(long window, long endedAt) {}

    private final Background background;
    private final ReentrantLock lock = new ReentrantLock();
    private final Map<List<String>, Queue> queues = new HashMap<>();
    private final Map<List<String>, LastUpdate> lastUpdates = new HashMap<>();

    Contention(Background background) {
        this.background = background;
    }

    Contender newContender(String table, String key, Deadline deadline) {
        return new Contender(List.of(table, key), deadline);
    }

    /** The place in the queue and the backoff of one update. */
    final class Contender implements AutoCloseable {
        private final List<String> subject;
        private final Deadline deadline;
        private final long began = Time.now();
        private CountDownLatch turn; // null until the update has joined the queue
        private int conflicts;
        private long window;

        private Contender(List<String> subject, Deadline deadline) {
            this.subject = subject;
            this.deadline = deadline;
        }

        /** Joins the queue and waits for the earlier updates. Later calls return at once. */
        void awaitTurn() {
            if (turn != null) {
                return;
            }
            turn = new CountDownLatch(1);
            LastUpdate last;
            lock.lock();
            try {
                Queue queue = queues.computeIfAbsent(subject, unused -> new Queue());
                queue.waiting.addLast(this);
                if (queue.waiting.size() == 1) {
                    turn.countDown();
                }
                while (turn.getCount() > 0) {
                    long wait = queue.movedAt + STALL - Time.now();
                    if (wait <= 0) {
                        queue.waiting.getFirst().leaveQueue();
                    } else {
                        awaitUnlocked(wait);
                    }
                }
                last = lastUpdates.get(subject);
            } finally {
                lock.unlock();
            }
            if (last != null && Time.now() - last.endedAt < MEMORY) {
                window = last.window;
                pause(Math.min(Time.jitter(window) - (Time.now() - Math.min(began, last.endedAt)), deadline.remaining() / 4));
            }
        }

        private void awaitUnlocked(long wait) {
            if (deadline.remaining() <= MIN_ATTEMPT || background.isAborted()) {
                throw failure();
            }
            lock.unlock();
            try {
                background.await(turn, Math.min(wait, deadline.remaining() - MIN_ATTEMPT));
            } finally {
                lock.lock();
            }
        }

        /** Pauses after a conflict, or throws if no time is left for another attempt. */
        void backOff() {
            conflicts++;
            window = Math.min(Math.max(2 * window, MIN_WINDOW), MAX_WINDOW);
            long wait = (long) (Time.jitter(window) / Math.min(1 + (Time.now() - began) / AGEING, MAX_SHRINK));
            if (wait + MIN_ATTEMPT > deadline.remaining()) {
                throw failure();
            }
            pause(wait);
        }

        private void pause(long wait) {
            if (!background.pause(wait)) {
                throw failure();
            }
        }

        private UnavailableException failure() {
            String reason = background.isAborted() ? "nothing was written, because " + background.abortReason()
                    : "the update timed out after " + conflicts + " conflicts with other writes to the key, and nothing was written: "
                            + "try again later, or allow more time";
            return new UnavailableException(ErrorCode.CONFLICT, reason, Deadline.interruption());
        }

        /** Passes the turn on if this update has it. The lock must be held. */
        private void leaveQueue() {
            Queue queue = queues.get(subject);
            if (queue == null) {
                return;
            }
            boolean wasFirst = queue.waiting.peekFirst() == this;
            queue.waiting.remove(this);
            if (queue.waiting.isEmpty()) {
                queues.remove(subject);
            } else if (wasFirst) {
                queue.movedAt = Time.now();
                queue.waiting.getFirst().turn.countDown();
            }
        }

        @Override
        public void close() {
            if (turn == null) {
                return;
            }
            long remembered = conflicts == 0 ? window / 2 : window;
            lock.lock();
            try {
                if (remembered >= MIN_WINDOW) {
                    if (lastUpdates.size() >= MAX_REMEMBERED_KEYS) {
                        lastUpdates.clear();
                    }
                    lastUpdates.put(subject, new LastUpdate(remembered, Time.now()));
                } else if (window > 0) {
                    lastUpdates.remove(subject);
                }
                leaveQueue();
            } finally {
                lock.unlock();
            }
        }
    }
}
