package org.ashlar.client;

import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.ReentrantLock;

/** Runs one task on the calling thread and on some threads of the store at once. An interrupt of the caller is passed on to them. */
final class ParallelWork {
    private final Runnable task;
    private final ReentrantLock lock = new ReentrantLock();
    private final Set<Thread> running = new HashSet<>();
    private final Semaphore finished = new Semaphore(0);
    private boolean isInterrupted;
    private volatile Throwable failure;

    ParallelWork(Runnable task) {
        this.task = task;
    }

    /** Returns when all threads have finished, even after an interrupt, because only then is it known what they have written. */
    void run(Background background, int threads) {
        int started = 0;
        try {
            while (started < threads - 1 && !Deadline.isInterrupted() && background.start(this::assist)) {
                started++;
            }
            task.run();
        } finally {
            try {
                finished.acquire(started);
            } catch (InterruptedException e) {
                interruptAll();
                finished.acquireUninterruptibly(started);
                Thread.currentThread().interrupt();
            }
        }
        if (failure != null) {
            throw new IllegalStateException("a thread of the store has failed", failure);
        }
    }

    private void assist() {
        try {
            if (setRunning(true)) {
                task.run();
            }
        } catch (RuntimeException | Error e) {
            failure = e;
        } finally {
            setRunning(false);
            finished.release();
        }
    }

    /** Returns false if the work has been interrupted. */
    private boolean setRunning(boolean isRunning) {
        lock.lock();
        try {
            if (isRunning) {
                running.add(Thread.currentThread());
            } else {
                running.remove(Thread.currentThread());
            }
            return !isInterrupted;
        } finally {
            lock.unlock();
        }
    }

    private void interruptAll() {
        lock.lock();
        try {
            isInterrupted = true;
            running.forEach(Thread::interrupt);
        } finally {
            lock.unlock();
        }
    }
}
