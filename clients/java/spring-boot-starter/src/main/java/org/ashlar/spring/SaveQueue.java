package org.ashlar.spring;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import org.ashlar.client.OutcomeUnknownException;
import org.ashlar.client.UnavailableException;

/**
 * Runs this process's saves of one session in their order of arrival. This only limits the load, because concurrent saves are correct too.
 * If a save meets an outage, all waiting saves start at once, so that their timeouts do not add up.
 */
final class SaveQueue {
    /** The last save of each session, which completes exceptionally in an outage. */
    private final Map<String, CompletableFuture<Void>> lastSaves = new ConcurrentHashMap<>();

    void runInTurn(String id, Runnable save) {
        CompletableFuture<Void> own = new CompletableFuture<>();
        CompletableFuture<Void> previous = lastSaves.put(id, own);
        try {
            waitFor(previous, own);
            save.run();
        } catch (UnavailableException | OutcomeUnknownException e) {
            own.completeExceptionally(e);
            throw e;
        } finally {
            lastSaves.remove(id, own);
            own.complete(null);
        }
    }

    private static void waitFor(CompletableFuture<Void> previous, CompletableFuture<Void> own) {
        try {
            if (previous != null) {
                previous.get();
            }
        } catch (ExecutionException e) {
            own.completeExceptionally(e.getCause());
        } catch (InterruptedException e) {
            own.complete(null); // This is not an outage, so only the next save starts.
            Thread.currentThread().interrupt(); // The save's first request then fails with the usual exception.
        }
    }
}
