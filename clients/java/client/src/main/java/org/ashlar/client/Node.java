package org.ashlar.client;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;

/** The client's view of one address: its pool of connections and its health. */
final class Node {
    private static final long MAX_IDLE = 300 * Time.SECOND; // A node closes a connection after ten idle minutes.
    private static final long UNCHECKED_IDLE = 100 * Time.MILLISECOND; // A connection that was used more recently is not checked.
    private static final long MIN_OPENING_TIME = 2 * Time.SECOND; // This applies however short the timeouts of calls are.
    private static final long REROUTE_INTERVAL = 250 * Time.MILLISECOND;

    /** A connection that is being opened. It holds a slot and has its own deadline, so that it can outlast the call that began it. */
    private static final class Opening {
        final CountDownLatch done = new CountDownLatch(1);
        boolean isAwaited = true;
        Connection connection;
        AttemptFailure failure;
    }

    final Address address;
    final String name;
    final Health health;
    volatile boolean hasLeft;
    volatile int apiVersion = Api.API_VERSION; // A node counts as current until its first handshake.
    volatile int maxEntryBytes; // 0 until the first handshake
    private final Client client;
    private final String certifiedHost;
    private final Slots slots;
    private final ReentrantLock lock = new ReentrantLock();
    private final Deque<Connection> idle = new ArrayDeque<>(); // The most recently used connection is the last.
    private final List<Opening> openings = new ArrayList<>();

    /** The node's certificate must match {@code certifiedHost}. */
    Node(Client client, Address address, String certifiedHost) {
        this.client = client;
        this.address = address;
        this.certifiedHost = certifiedHost;
        name = address.toString();
        health = new Health(client.settings.timeout());
        slots = new Slots(client.settings.connections());
    }

    /** Waits for a slot, after which the caller must call {@link #acquire}. With {@code mayReroute}, it gives up if the node fails. */
    void awaitSlot(Deadline deadline, boolean mayReroute) throws AttemptFailure {
        Slots.Waiter waiter = slots.acquireOrQueue(deadline.end());
        while (waiter != null) {
            client.background.await(waiter.wakeUp, Math.min(deadline.remaining(), REROUTE_INTERVAL));
            if (waiter.hasSlot) {
                return;
            } else if (deadline.remaining() <= 0 || client.background.isAborted()) {
                slots.withdraw(waiter);
                throw new AttemptFailure(AttemptFailure.Kind.NOT_SENT, "all " + client.settings.connections() + " connections are in use");
            } else if (mayReroute && health.isFailing() && client.router.ring().anyNode(node -> !node.health.isFailing())) {
                slots.withdraw(waiter);
                throw new AttemptFailure(AttemptFailure.Kind.REROUTE, "the node failed while the call waited for a connection");
            }
        }
    }

    /** Exchanges the caller's slot for a connection, which must be released. After an exception, the caller holds neither. */
    Connection acquire(long until) throws AttemptFailure {
        for (Connection connection; (connection = pollIdle()) != null;) {
            long unused = Time.now() - connection.lastUsed;
            if (unused < UNCHECKED_IDLE || unused < MAX_IDLE && connection.isAlive()) {
                connection.isFromPool = true;
                return connection;
            }
            discard(connection);
        }
        Opening opening = adoptOrStartOpening(until);
        client.background.await(opening.done, until - Time.now());
        lock.lock();
        try {
            if (opening.connection != null) {
                return opening.connection;
            } else if (opening.failure != null) {
                throw opening.failure;
            }
            opening.isAwaited = false;
            throw new AttemptFailure(AttemptFailure.Kind.SILENT, "no connection was established in time");
        } finally {
            lock.unlock();
        }
    }

    private Connection pollIdle() {
        lock.lock();
        try {
            return idle.pollLast();
        } finally {
            lock.unlock();
        }
    }

    private Opening adoptOrStartOpening(long until) {
        Opening opening = new Opening();
        lock.lock();
        try {
            for (Opening abandoned : openings) {
                if (!abandoned.isAwaited) {
                    abandoned.isAwaited = true;
                    slots.release(); // It already has a slot.
                    return abandoned;
                }
            }
            openings.add(opening);
        } finally {
            lock.unlock();
        }
        long end = Math.max(until, Time.now() + MIN_OPENING_TIME);
        boolean isStarted = false;
        try {
            isStarted = client.background.start(() -> open(opening, end));
        } finally {
            if (!isStarted) {
                complete(opening, null, new AttemptFailure(AttemptFailure.Kind.NOT_SENT, "no connection was opened"));
            }
        }
        return opening;
    }

    private void open(Opening opening, long until) {
        Connection connection = null;
        AttemptFailure failure = null;
        try {
            connection = connect(until);
        } catch (AttemptFailure e) {
            failure = e;
        } finally {
            if (connection == null && failure == null) {
                failure = new AttemptFailure(AttemptFailure.Kind.NOT_SENT, "the thread that opened the connection failed");
            }
            // If all calls have given up, none of them sees the failure, so it is recorded here.
            if (!complete(opening, connection, failure) && failure != null && failure.isUnanswered() && health.hasEverResponded()) {
                client.avoid(this, failure.getMessage(), true);
            }
        }
    }

    /** Hands the result to the waiting call, and returns whether there is one. Otherwise a new connection goes into the pool. */
    private boolean complete(Opening opening, Connection connection, AttemptFailure failure) {
        lock.lock();
        try {
            openings.remove(opening);
            opening.connection = connection;
            opening.failure = failure;
            if (connection == null) {
                slots.release();
            } else if (!opening.isAwaited) {
                release(connection, true);
            }
            opening.done.countDown();
            return opening.isAwaited;
        } finally {
            lock.unlock();
        }
    }

    /** Opens a connection and waits for the response to hello, because a process that hangs still accepts connections. */
    private Connection connect(long until) throws AttemptFailure {
        Connection connection = null;
        boolean isReady = false;
        try {
            Supplier<SSLContext> tls = client.settings.tls();
            SSLContext context = tls == null ? null : Objects.requireNonNull(tls.get(), "the supplier of the SSLContext returned null");
            connection = Connection.open(client.background, address, context, client.settings.tlsParameters(), certifiedHost, until);
            client.connections.add(connection);
            Hello.writeRequest(connection.begin(Method.HELLO));
            WireReader.Reply<Hello> reply = connection.exchange(until, Hello::read);
            if (reply.error() != null) {
                throw AttemptFailure.handshakeRefused(reply.error());
            } else if (reply.result().apiVersion() < Hello.OLDEST_API_VERSION) {
                throw new AttemptFailure(AttemptFailure.Kind.BROKEN, "the node's release is too old for this library, which needs 0.15.0 or later");
            } else if (reply.result().epoch() == 0) {
                throw new AttemptFailure(AttemptFailure.Kind.BROKEN, "the node has not joined a cluster yet");
            }
            connection.hello = reply.result();
            apiVersion = connection.hello.apiVersion();
            maxEntryBytes = connection.hello.maxEntryBytes();
            health.recordHandshake();
            isReady = true;
            return connection;
        } catch (IOException | RuntimeException e) {
            throw AttemptFailure.of(e, false);
        } finally {
            if (!isReady && connection != null) {
                discard(connection);
            }
        }
    }

    /** Returns a connection to the pool or closes it, and frees its slot. */
    void release(Connection connection, boolean isReusable) {
        lock.lock();
        try {
            if (isReusable && !hasLeft && !client.background.isClosed()) {
                idle.addLast(connection);
            } else {
                discard(connection);
            }
        } finally {
            lock.unlock();
            slots.release();
        }
    }

    /** Releases a connection once its late response has arrived. On a slow link, a new connection could take too long for any call. */
    void releaseAfterLateResponse(Connection connection) {
        boolean isStarted = false;
        try {
            isStarted = client.background.start(() -> discardResponse(connection));
        } finally {
            if (!isStarted) {
                release(connection, false);
            }
        }
    }

    private void discardResponse(Connection connection) {
        boolean isReusable = false;
        try {
            connection.receive(Time.now() + MIN_OPENING_TIME, WireReader::skipFields);
            health.recordResponse();
            isReusable = true;
        } catch (IOException e) {
            // The call has already reported its timeout.
        } finally {
            release(connection, isReusable);
        }
    }

    void closeIdleConnections() {
        for (Connection connection; (connection = pollIdle()) != null;) {
            discard(connection);
        }
    }

    private void discard(Connection connection) {
        connection.close();
        client.connections.remove(connection);
    }
}
