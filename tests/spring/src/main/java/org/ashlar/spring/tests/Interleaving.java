package org.ashlar.spring.tests;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import org.ashlar.client.Ashlar;
import org.ashlar.client.Store;

/** Runs tasks so that only one of them sends a request at a time. A seed decides their order, so every race can be repeated. */
final class Interleaving {
    /** The requests of the tasks must go through this store, or through another that calls {@link #pause} after each request. */
    static final Store STORE = Ashlar.builder().nodes(Fixtures.NODE).timeout(Duration.ofMinutes(1)).onCall(attempt -> pause()).connect();
    private static final int MAX_REQUESTS_IN_A_ROW = 8;

    private static final class Task extends Thread {
        final Semaphore turn = new Semaphore(0);
        final Semaphore paused = new Semaphore(0);
        final CompletableFuture<Void> result = new CompletableFuture<>();

        Task(Runnable work) {
            super(work);
            setDaemon(true);
        }

        @Override
        public void run() {
            turn.acquireUninterruptibly();
            result.completeAsync(() -> {
                super.run();
                return null;
            }, Runnable::run);
            paused.release();
        }
    }

    private Interleaving() {}

    static void pause() {
        if (Thread.currentThread() instanceof Task task) {
            task.paused.release();
            task.turn.acquireUninterruptibly();
        }
    }

    static void run(int seed, Runnable... work) {
        Random random = new Random(new Random(seed).nextLong()); // The first numbers of neighbouring seeds would be alike.
        List<Task> running = new ArrayList<>(List.of(work).stream().map(Task::new).toList());
        running.forEach(Thread::start);
        while (!running.isEmpty()) {
            Task task = running.get(random.nextInt(running.size()));
            for (int left = 1 + random.nextInt(MAX_REQUESTS_IN_A_ROW); left > 0 && !task.result.isDone(); left--) {
                task.turn.release();
                task.paused.acquireUninterruptibly();
            }
            if (task.result.isDone()) {
                task.result.join();
                running.remove(task);
            }
        }
    }
}
