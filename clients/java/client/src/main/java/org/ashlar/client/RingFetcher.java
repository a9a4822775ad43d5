package org.ashlar.client;

import java.io.IOException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.ReentrantLock;

/** Keeps the ring up to date. If many calls notice a new epoch at once, only one of them fetches the ring. */
final class RingFetcher {
    private static final long MIN_DELAY = Time.SECOND;
    private static final long MAX_DELAY = 60 * Time.SECOND;

    private final Client client;
    private final ReentrantLock lock = new ReentrantLock();
    private volatile long fetchedEpoch; // the newest epoch for which a fetch has begun
    private volatile long refetchAt; // when to fetch regardless of the epoch, or 0
    private volatile CountDownLatch running; // not null during a fetch
    private long delay; // the time after which an incomplete ring is fetched again

    RingFetcher(Client client) {
        this.client = client;
    }

    /** Whether a call that has seen this epoch must call {@link #fetch}. During a fetch, other calls wait only if there is no ring yet. */
    boolean isNeeded(long epoch) {
        boolean isDue = isDue(epoch); // This is read first, because a fetch sets `running` before it stops being due.
        return running == null ? isDue : client.router.ring().epoch() == 0;
    }

    private boolean isDue(long epoch) {
        long at = refetchAt;
        return epoch > fetchedEpoch || at != 0 && Time.now() >= at;
    }

    /** Schedules a fetch regardless of the epoch. A member that cannot be reached may have a new address, which changes no epoch. */
    void refetchAfter(long wait) {
        refetchAt = Time.now() + wait;
    }

    /** Schedules a fetch, unless one is scheduled already. */
    void refetchSoon() {
        if (refetchAt == 0) {
            refetchAfter(MIN_DELAY);
        }
    }

    /** Fetches the ring over this connection, or waits for the call that is already doing so. */
    void fetch(Deadline deadline, Connection connection, long epoch) throws IOException {
        CountDownLatch other;
        lock.lock();
        try {
            other = running;
            if (other == null) {
                if (!isDue(epoch)) {
                    return;
                }
                running = new CountDownLatch(1);
                fetchedEpoch = Math.max(fetchedEpoch, epoch);
                refetchAt = 0;
            }
        } finally {
            lock.unlock();
        }
        if (other != null) {
            if (client.router.ring().epoch() == 0) {
                client.background.await(other, deadline.remaining());
            }
            return;
        }
        try {
            request(deadline, connection);
        } catch (IOException e) {
            // If this call has only run out of time, the next one fetches the ring. A stale ring costs at most one extra hop.
            refetchAfter(deadline.isOver() ? 0 : MIN_DELAY);
            throw e;
        } finally {
            CountDownLatch finished = running;
            running = null;
            finished.countDown();
        }
    }

    private void request(Deadline deadline, Connection connection) throws IOException {
        Ring before = client.router.ring();
        WireWriter out = connection.begin(Method.RING);
        if (before.isComplete) { // The node then omits the ring if it has not changed.
            out.i64(Api.RING_REQUEST_EPOCH, before.epoch());
            out.i64(Api.RING_REQUEST_ADDRESSES, before.source.addressesVersion);
        }
        long until = deadline.after(Deadline.attemptTime(client.settings.timeout()));
        WireReader.Reply<RingResponse> reply = connection.exchange(until, RingResponse::read);
        RingResponse ring = reply.result();
        if (ring == null) {
            if (reply.error().code().isTransient()) {
                refetchAfter(MIN_DELAY);
            }
        } else if (!ring.members.isEmpty() && ring.epoch >= before.epoch()) {
            if (client.router.adopt(ring, connection.hello.node())) {
                delay = 0;
            } else {
                delay = Math.min(Math.max(2 * delay, MIN_DELAY), MAX_DELAY);
                refetchAfter(delay);
            }
        }
    }
}
