package org.ashlar.client;

import java.io.IOException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** The threads of a store, and its closed state. The threads are daemons, and end when they have been idle for a while. */
final class Background {
    private static final int IDLE_SECONDS = 10;

    private final ThreadPoolExecutor workers =
            new ThreadPoolExecutor(0, Integer.MAX_VALUE, IDLE_SECONDS, TimeUnit.SECONDS, new SynchronousQueue<>(), daemons("ashlar-worker"));
    private final ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1, daemons("ashlar-timer"));
    private final Map<Thread, CountDownLatch> waiting = new ConcurrentHashMap<>();
    private volatile boolean isClosed;

    Background() {
        timer.setRemoveOnCancelPolicy(true);
        timer.setKeepAliveTime(IDLE_SECONDS, TimeUnit.SECONDS);
        timer.allowCoreThreadTimeOut(true);
    }

    private static ThreadFactory daemons(String name) {
        return task -> {
            Thread thread = new Thread(null, task, name, 0, false);
            thread.setDaemon(true);
            return thread;
        };
    }

    boolean isClosed() {
        return isClosed;
    }

    /** Runs a task on another thread, or returns false if the store is closed. Closing the store interrupts the task. */
    boolean start(Runnable task) {
        try {
            workers.execute(task);
            return true;
        } catch (RejectedExecutionException e) {
            return false;
        }
    }

    /** Runs a short task at the given time, unless it is cancelled first. */
    Future<?> schedule(Runnable task, long at) throws IOException {
        try {
            return timer.schedule(task, at - Time.now(), TimeUnit.NANOSECONDS);
        } catch (RejectedExecutionException e) {
            throw new IOException("the store was closed", e);
        }
    }

    /**
     * Waits until the latch opens, the time passes, the thread is interrupted or the store is closed. Closing opens the latch, so the
     * caller must check the state that it has waited for.
     */
    void await(CountDownLatch latch, long wait) {
        Thread thread = Thread.currentThread();
        waiting.put(thread, latch);
        try {
            if (!isClosed) {
                latch.await(wait, TimeUnit.NANOSECONDS);
            }
        } catch (InterruptedException e) {
            thread.interrupt();
        } finally {
            waiting.remove(thread);
        }
    }

    /** Sleeps, and returns false if the thread is interrupted or the store is closed. */
    boolean pause(long wait) {
        if (wait > 0) {
            await(new CountDownLatch(1), wait);
        }
        return !isAborted();
    }

    /** Whether the current thread's call must end regardless of its deadline. */
    boolean isAborted() {
        return isClosed || Deadline.isInterrupted();
    }

    /** Describes why {@link #isAborted} is true. */
    String abortReason() {
        return Deadline.isInterrupted() ? "the thread was interrupted" : "the store was closed";
    }

    void close() {
        isClosed = true;
        waiting.values().forEach(CountDownLatch::countDown);
        workers.shutdownNow();
        timer.shutdownNow();
    }

    /** Waits for the threads to end. The wait is bounded, because a DNS lookup cannot be interrupted. */
    void awaitTermination() {
        try {
            workers.awaitTermination(1, TimeUnit.SECONDS);
            timer.awaitTermination(1, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
