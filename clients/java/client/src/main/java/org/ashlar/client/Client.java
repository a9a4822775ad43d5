package org.ashlar.client;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/** The state that all calls of a store share. */
final class Client {
    // The retry budget is counted in tenths of a retry. It is large enough that losing a node with 1,000 calls in flight causes no error.
    private static final int MAX_BUDGET = 10_000;
    private static final int RETRY_COST = 10;

    final Settings settings;
    final Hooks hooks;
    final Log log;
    final Background background = new Background();
    final TableKinds tables = new TableKinds();
    final Contention contention = new Contention(background);
    final Set<Connection> connections = ConcurrentHashMap.newKeySet();
    final Router router;
    final RingFetcher ringFetcher;
    /** Whether an address that has never responded has timed out, which suggests that the client is outside the cluster's network. */
    volatile boolean seemsOutside;
    private final AtomicInteger budget = new AtomicInteger(MAX_BUDGET);

    Client(Settings settings, Hooks hooks, Log log) {
        this.settings = settings;
        this.hooks = hooks;
        this.log = log;
        router = new Router(this);
        ringFetcher = new RingFetcher(this);
    }

    /** Sends a request, and retries until it succeeds, fails permanently or reaches its deadline. */
    Response send(Deadline deadline, Request request) {
        return new Dispatch(this, deadline, request).run();
    }

    boolean chargeRetry() {
        return budget.getAndUpdate(left -> left < RETRY_COST ? left : left - RETRY_COST) >= RETRY_COST;
    }

    void recordSuccess(Node node) {
        if (budget.get() < MAX_BUDGET) {
            budget.incrementAndGet();
        }
        if (node.health.recordSuccess()) {
            log.info("recovery of " + node.name, "node " + node.name + " is responding again");
        }
    }

    /** Makes all calls try other nodes first for a while. */
    void avoid(Node node, String reason, boolean timedOut) {
        if (background.isClosed()) {
            return;
        }
        boolean seemsUnreachable = timedOut && !node.health.hasEverResponded();
        if (seemsUnreachable) {
            seemsOutside = true;
        }
        boolean wasHealthy = !node.health.isFailing();
        if (node.health.recordFailure(seemsUnreachable)) {
            node.closeIdleConnections(); // They may be dead too.
            if (wasHealthy) {
                log.warn("failure of " + node.name, "node " + node.name + " is failing, so other nodes are tried first: " + reason, null);
            }
        }
        if (router.ring().epoch() > 0) {
            ringFetcher.refetchAfter(0);
        }
    }

    /** Returns why a write that may have been applied must not be retried, or null if a retry is safe. */
    String retryHazard(Request write) {
        return tables.retryHazard(write, router.ring());
    }

    void close() {
        background.close();
        connections.forEach(Connection::close);
        connections.clear();
        background.awaitTermination();
    }
}
