package org.ashlar.client;

import java.util.concurrent.locks.ReentrantLock;

/** Records the failures of one node, so that all threads avoid it for a while. */
final class Health {
    private static final long MIN_BACKOFF = Time.SECOND;
    private static final long MAX_BACKOFF = 30 * Time.SECOND;
    // An address that has timed out and has never responded may never be reachable, like the internal address of a container.
    private static final long MIN_UNREACHABLE_BACKOFF = 30 * Time.SECOND;
    private static final long MAX_UNREACHABLE_BACKOFF = 600 * Time.SECOND;

    private final ReentrantLock lock = new ReentrantLock();
    private final long probeTime;
    private volatile boolean hasEverResponded;
    private volatile long backoff; // 0 while the node is healthy
    private volatile long silentSince; // when a call first gave up waiting, or 0 if the node has responded since
    private long avoidUntil;
    private boolean isProbed;

    Health(long timeout) {
        probeTime = Deadline.attemptTime(timeout) + Deadline.MIN_ATTEMPT;
    }

    boolean hasEverResponded() {
        return hasEverResponded;
    }

    /** Whether the node has failed and not served a request since. */
    boolean isFailing() {
        return backoff != 0;
    }

    /** Whether the caller may prefer this node. When the backoff of a failed node ends, this is true for only one caller, the probe. */
    boolean admitsCall() {
        if (backoff == 0) {
            return true;
        }
        lock.lock();
        try {
            long now = Time.now();
            if (now < avoidUntil) {
                return false;
            }
            avoidUntil = now + probeTime;
            isProbed = true;
            return true;
        } finally {
            lock.unlock();
        }
    }

    /** Starts or extends the backoff. Returns false if the failure is part of one that is already recorded. */
    boolean recordFailure(boolean seemsUnreachable) {
        lock.lock();
        try {
            long now = Time.now();
            if (backoff != 0 && !isProbed && now < avoidUntil) {
                return false;
            }
            isProbed = false;
            backoff = seemsUnreachable ? Math.min(Math.max(2 * backoff, MIN_UNREACHABLE_BACKOFF), MAX_UNREACHABLE_BACKOFF)
                    : Math.min(Math.max(2 * backoff, MIN_BACKOFF), MAX_BACKOFF);
            avoidUntil = now + backoff;
            return true;
        } finally {
            lock.unlock();
        }
    }

    /** Keeps the next request from probing the node, if it has failed. */
    void postponeProbe() {
        lock.lock();
        try {
            avoidUntil = Math.max(avoidUntil, Time.now() + Deadline.MIN_ATTEMPT);
        } finally {
            lock.unlock();
        }
    }

    /** Ends the backoff, and returns whether there was one. */
    boolean recordSuccess() {
        if (backoff == 0) {
            return false;
        }
        lock.lock();
        try {
            boolean wasFailing = backoff != 0;
            backoff = 0;
            avoidUntil = 0;
            return wasFailing;
        } finally {
            lock.unlock();
        }
    }

    void recordHandshake() {
        recordResponse();
        if (!hasEverResponded) {
            hasEverResponded = true;
            recordSuccess();
        }
    }

    /** Records that the node does not hang, even if it was too slow for the call. */
    void recordResponse() {
        if (silentSince != 0) {
            silentSince = 0;
        }
    }

    /**
     * Records a call that gave up too early to show that the node hangs. Returns true once the node has been silent for long enough
     * since the first such call, so that an application with short timeouts still detects a hang.
     */
    boolean recordAbandonedCall() {
        long now = Time.now();
        long since = silentSince;
        if (since == 0) {
            silentSince = now;
            return false;
        }
        return now - since >= Deadline.MIN_ATTEMPT;
    }
}
