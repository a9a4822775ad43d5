package org.ashlar.client;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;

/** One request with all its attempts. It decides whether, where and when to retry. */
final class Dispatch {
    static final long FIRST_BACKOFF = 20 * Time.MILLISECOND;
    static final long MAX_BACKOFF = Time.SECOND;
    /** The wait for a connection to an address that has never responded, once another such address has timed out. */
    private static final long UNREACHABLE_WAIT = 100 * Time.MILLISECOND;
    private static final String TIMED_OUT = "the call timed out";

    private final Client client;
    private final Deadline deadline;
    private final Request request;
    private final List<Node> tried; // the nodes of the current round
    private Map<String, Integer> failures; // how often each node has failed with each message
    private int attempts;
    private int requestBytes;
    private Node pinned; // the node for the next attempt, or null to choose the best one
    private Node fallback; // the first node that was passed over because it has failed
    private boolean prefersKnownNodes;
    private long stayUntil; // until when to keep retrying at a node that throttles
    private long backoff = FIRST_BACKOFF;

    Dispatch(Client client, Deadline deadline, Request request) {
        this.client = client;
        this.deadline = deadline;
        this.request = request;
        tried = request.tried == null ? new ArrayList<>(0) : request.tried;
        if (tried.size() >= client.router.ring().nodes.size()) {
            tried.clear();
        }
    }

    Response run() {
        if (Deadline.isInterrupted()) {
            throw new UnavailableException(ErrorCode.NONE, "the request was not sent, because the thread was interrupted", Deadline.interruption());
        }
        if (request.method.isWrite && request.id == null) {
            request.id = RequestIds.next();
        }
        while (true) {
            boolean isGuess = pinned == null && client.router.ring().epoch() == 0;
            Node node = pinned == null ? choose() : pinned;
            if (!isBound()) {
                pinned = null;
                if (client.router.expand(node, deadline) && !deadline.isOver()) {
                    continue;
                }
            }
            long began = client.hooks.onCall() == null && !deadline.isOptional() ? 0 : Time.now();
            try {
                Response response = attempt(node, isGuess);
                deadline.operation().recordTiming(response.timing);
                report(node, began, null);
                client.recordSuccess(node);
                request.servedBy = node;
                return response;
            } catch (AttemptFailure failure) {
                if (failure.kind != AttemptFailure.Kind.REROUTE || deadline.isOver() || client.background.isClosed()) {
                    report(node, began, failure);
                    if (deadline.isOptional() && failure.isUnanswered() && deadline.remaining() <= 0) {
                        steerWriteAway(node, Time.now() - began);
                    }
                    prepareRetry(node, failure);
                }
            }
        }
    }

    /** Whether this is a CRDT operation that may have been applied, so that only the same node would recognise its retry. */
    private boolean isBound() {
        return request.isCrdtOperation && request.mayBeApplied;
    }

    private boolean canBeSettled() {
        return request.method.isWrite && request.key != null && client.tables.isSerial(request.table);
    }

    /** Returns the first replica of the key that has not been tried in this round. Nodes that have failed recently come last. */
    private Node choose() {
        Ring ring = client.router.ring();
        if (prefersKnownNodes) {
            for (Node node : ring.nodes) {
                if (node.health.hasEverResponded() && !tried.contains(node) && node.health.admitsCall()) {
                    return node;
                }
            }
        }
        fallback = null;
        int range = ring.rangeOf(request);
        Node replica = range < 0 ? ring.walkFromAnywhere(this::accepts) : ring.walk(range, client.tables.isSerial(request.table), this::accepts);
        if (replica != null) {
            return replica;
        }
        int start = ThreadLocalRandom.current().nextInt(ring.nodes.size());
        for (int step = 0; step < ring.nodes.size(); step++) {
            Node node = ring.nodes.get((start + step) % ring.nodes.size());
            if (accepts(node)) {
                return node;
            }
        }
        return fallback == null ? ring.nodes.get(start) : fallback;
    }

    private boolean accepts(Node node) {
        if (node == fallback || tried.contains(node)) {
            return false;
        } else if (node.health.admitsCall()) {
            return true;
        }
        fallback = fallback == null ? node : fallback;
        return false;
    }

    /** Makes one attempt. {@code isGuess} means that the node was chosen before the client had a ring. */
    private Response attempt(Node node, boolean isGuess) throws AttemptFailure {
        requestBytes = 0;
        node.awaitSlot(deadline, !isBound());
        long until = deadline.endOfAttempt();
        Connection connection = node.acquire(Math.min(until, endOfConnecting(node)));
        boolean isReusable = true;
        boolean awaitsLateResponse = false;
        Response response = null;
        try {
            if (deadline.remaining() <= 0 || client.background.isAborted()) {
                throw new AttemptFailure(AttemptFailure.Kind.NOT_SENT, "the call ended before the request could be sent");
            }
            boolean needsRing = client.ringFetcher.isNeeded(connection.hello.epoch());
            if (needsRing || isGuess && client.router.ring().epoch() > 0) {
                isReusable = false;
                if (needsRing) {
                    client.ringFetcher.fetch(deadline, connection, connection.hello.epoch());
                }
                isReusable = true;
                throw reroute();
            }
            client.router.checkDatacentre();
            if (retryHazard() != null) { // The handshake of this attempt has revealed an older node.
                throw new AttemptFailure(AttemptFailure.Kind.NOT_SENT, "the node is too old for a retry");
            }
            request.write(connection.begin(request.method), connection.hello, until, deadline.operation().traceparent);
            requestBytes = connection.request.size();
            isReusable = false;
            WireReader.Reply<Response> reply = connection.exchange(until, in -> Response.read(request.method, in));
            node.health.recordResponse();
            if (request.method == Method.GET && reply.result() != null && reply.result().isPartial()) {
                reply = new WireReader.Reply<>(null, Response.PARTIAL_READ);
            }
            response = reply.result();
            if (response != null && client.ringFetcher.isNeeded(response.epoch)) {
                client.ringFetcher.fetch(deadline, connection, response.epoch);
            }
            // A connection keeps the certificate with which it was opened, and a new connection may present a renewed one.
            if (response == null && connection.isFromPool && reply.error().reason().equals(Reasons.REVOKED)) {
                throw new AttemptFailure(AttemptFailure.Kind.REROUTE, reply.error().detail());
            }
            isReusable = true;
            if (response == null) {
                throw AttemptFailure.refused(reply.error());
            }
            return response;
        } catch (IOException e) {
            boolean wasFetchingRing = requestBytes == 0 || response != null;
            // If the whole call has run out of time, the node may still be healthy.
            awaitsLateResponse = e instanceof Connection.LateResponse && (wasFetchingRing || until == deadline.end());
            if (response != null) {
                return response;
            }
            throw wasFetchingRing ? reroute() : AttemptFailure.of(e, true);
        } finally {
            if (awaitsLateResponse) {
                node.releaseAfterLateResponse(connection);
            } else {
                node.release(connection, isReusable);
            }
        }
    }

    /** Once an address has timed out without ever responding, others like it get less time, so that the call reaches the last one. */
    private long endOfConnecting(Node node) {
        if (!client.seemsOutside || node.health.hasEverResponded()) {
            return deadline.end();
        }
        Ring ring = client.router.ring();
        if (ring.anyNode(other -> other.health.hasEverResponded())) {
            return deadline.after(UNREACHABLE_WAIT);
        }
        int untried = ring.nodes.size() - tried.size();
        return untried < 2 ? deadline.end() : deadline.after(Math.max(UNREACHABLE_WAIT, deadline.remaining() / (untried + 2)));
    }

    private static AttemptFailure reroute() {
        return new AttemptFailure(AttemptFailure.Kind.REROUTE, "the call ended while the ring was being fetched");
    }

    private void report(Node node, long began, AttemptFailure failure) {
        attempts++;
        if (client.hooks.onCall() != null) {
            client.hooks.report(new Attempt(request.method.wireName, request.table, node.name, attempts, Duration.ofNanos(Time.now() - began),
                    failure != null, failure == null ? ErrorCode.NONE : failure.code(), requestBytes));
        }
    }

    /** Records a failed attempt and pauses before the next one, or throws if there can be none. */
    private void prepareRetry(Node node, AttemptFailure failure) {
        request.mayBeApplied |= request.method.isWrite && failure.mayBeApplied;
        if (failure.error != null) {
            deadline.operation().recordTiming(failure.error.timing());
        }
        failures = failures == null ? new LinkedHashMap<>() : failures;
        int count = failures.merge(node.name + ": " + failure.getMessage(), 1, Integer::sum);
        // A node that is behind is passed over only once, so that a missing table still fails promptly.
        boolean isBehind = count == 1 && failure.error != null && failure.error.isBehind(client.router.ring());
        blame(node, failure);
        String reason = reasonToStop(failure, isBehind);
        if (reason == null) {
            long wait = planNextAttempt(node, failure);
            // Passing over a node that cannot be reached adds no load, so it is free until all nodes have been tried. Throttled retries are
            // free too, or one table at its rate limit would exhaust the budget.
            reason = pause(wait, failure.isThrottled() || isBehind || failure.isUnreached() && !tried.isEmpty());
        }
        if (reason != null) {
            throw finalFailure(reason, failure.code(), failure.error == null ? "" : failure.error.reason());
        }
        if (canBeSettled() && !request.mayBeApplied) {
            request.id = RequestIds.next(); // A serial table rejects old IDs for a key that is written often.
        }
    }

    /** Keeps the write that follows an optional read from the nodes at which that read has used up its time. */
    private void steerWriteAway(Node last, long waited) {
        if (waited >= Deadline.MIN_ATTEMPT) {
            client.avoid(last, "it has not responded to a read", true);
        }
        for (Node node : tried) {
            node.health.postponeProbe();
        }
    }

    private void blame(Node node, AttemptFailure failure) {
        if (failure.isUnanswered() && deadline.isOver()) { // The call may have ended too early to show that the node hangs.
            if (node.health.recordAbandonedCall()) {
                client.avoid(node, "it has not responded to several calls", true);
            }
        } else if (failure.isUnanswered() || failure.code().isNodeFault()) {
            client.avoid(node, failure.getMessage(), failure.kind == AttemptFailure.Kind.SILENT);
        }
    }

    private String reasonToStop(AttemptFailure failure, boolean isBehind) {
        if (client.background.isAborted()) {
            return client.background.abortReason();
        } else if (failure.code() != ErrorCode.NONE && !failure.code().isTransient() && !isBehind) {
            return "the node rejected the request";
        } else if (deadline.isOptional() && failure.code().lacksQuorum()) {
            return "too few replicas responded";
        } else if (deadline.remaining() <= 0) {
            return TIMED_OUT;
        } else if (isBound() && client.router.ring().rangeOf(request) < 0) {
            return "no node is certain to recognise a retry of this CRDT operation";
        }
        return retryHazard();
    }

    private String retryHazard() {
        return request.mayBeApplied || request.isRepeated ? client.retryHazard(request) : null;
    }

    /** Decides where the next attempt goes, and returns the pause before it. */
    private long planNextAttempt(Node node, AttemptFailure failure) {
        // Other nodes would apply the same rate limit, so a throttled call stays for a quarter of its remaining time.
        if (failure.isThrottled() && stayUntil == 0) {
            stayUntil = Time.now() + deadline.remaining() / 4;
        }
        boolean hasTriedAll = false;
        if (failure.isThrottled() && Time.now() < stayUntil) {
            pinned = node;
        } else {
            stayUntil = 0;
            pinned = isBound() ? node : null;
            prefersKnownNodes |= !node.health.hasEverResponded(); // Other addresses that have never responded may be unreachable too.
            tried.add(node);
            hasTriedAll = isBound() || tried.size() >= client.router.ring().nodes.size();
            if (hasTriedAll) {
                tried.clear();
                client.router.resetSeeds();
            }
        }
        if (!failure.code().needsPause() && !hasTriedAll) {
            return failure.retryAfter();
        }
        long wait = Math.max(failure.retryAfter(), Time.jitter(backoff));
        backoff = Math.min(2 * backoff, MAX_BACKOFF);
        return wait;
    }

    /** Pauses before the next attempt and returns null, or returns the reason why there can be none. */
    private String pause(long wait, boolean isFree) {
        if (deadline.remaining() <= wait) {
            return TIMED_OUT;
        } else if (!isFree && !client.chargeRetry()) {
            return "retries are suspended because too many calls are failing";
        } else if (!client.background.pause(wait)) {
            return client.background.abortReason();
        }
        return deadline.remaining() <= 0 ? TIMED_OUT : null;
    }

    private AshlarException finalFailure(String why, ErrorCode code, String reason) {
        if (request.overwrites && code == ErrorCode.NOT_AUTHORIZED) {
            client.tables.recordDeniedWrite(request.table);
        }
        StringBuilder message = new StringBuilder(why);
        failures.forEach((failure, count) -> message.append("; ").append(failure).append(count > 1 ? " (" + count + " times)" : ""));
        if (request.mayBeApplied && canBeSettled()) {
            return new OutcomeUnknownException(code, message.toString(), Deadline.interruption(), this::settle).because(reason);
        }
        return AshlarException.of(code, reason, request.mayBeApplied, message.toString(), Deadline.interruption());
    }

    private Response settle() {
        Request settle = new Request(Method.SETTLE, request.table, request.key, Quorum.DEFAULT);
        settle.fields = (out, hello) -> out.bytes(Api.SETTLE_REQUEST_REQUEST_ID, request.id);
        return client.send(deadline.operation().newDeadline(), settle);
    }
}
