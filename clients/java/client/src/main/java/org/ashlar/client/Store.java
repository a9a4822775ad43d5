package org.ashlar.client;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.stream.Stream;

/**
 * A client for one cluster. It routes each request to a replica of its key, retries when that is safe, and fails over to other nodes
 * while one is down. It is thread-safe, so the whole program can share one.
 */
public final class Store implements AutoCloseable {
    private final Client client;

    Store(Client client) {
        this.client = client;
    }

    /** Opens a table whose values are byte arrays. This sends no request. */
    public Table<byte[]> table(String name) {
        return table(name, Values.bytes());
    }

    /** Opens a table whose values are converted by {@code values}. This sends no request. */
    public <T> Table<T> table(String name, Values<T> values) {
        RawTable raw = new RawTable(client, Objects.requireNonNull(name, "name"), client.settings.quorum());
        return new Table<>(raw, client.settings.timeout(), new Decoder<>(Objects.requireNonNull(values, "values"), null, false));
    }

    /**
     * Returns normally if any member of the cluster responds. That does not show that enough replicas are up to serve a table, which
     * {@link Table#exists} does.
     */
    public void ping() {
        ping(client.settings.timeout());
    }

    /** Does the same as {@link #ping()}, with another timeout than the store's. */
    public void ping(Duration timeout) {
        ping(Deadline.checkedTimeout(timeout));
    }

    /** Returns whether {@link #close} has been called. */
    public boolean isClosed() {
        return client.background.isClosed();
    }

    private void ping(long timeout) {
        Request request = new Request(Method.HELLO, "", null, Quorum.DEFAULT);
        request.fields = (out, hello) -> Hello.writeRequest(out);
        client.send(new Operation(client, timeout, null).newDeadline(), request);
    }

    /**
     * Returns the maximum size of a key and its value together. That is the lowest {@code limits.entry_bytes} of the reachable nodes that
     * the store has connected to, so this sends a request only if it has not connected to any yet. A node counts until a call to it fails.
     */
    public int maxEntryBytes() {
        return reportedEntryLimit().orElseGet(() -> {
            ping();
            return reportedEntryLimit().orElseThrow(() -> new UnavailableException(ErrorCode.UNAVAILABLE, "no node has reported its limits", null));
        });
    }

    /** Seeds count only until a member has reported its limit. They are rarely contacted afterwards, so theirs may be out of date. */
    private OptionalInt reportedEntryLimit() {
        Ring ring = client.router.ring();
        List<Node> reachable = ring.members.stream().filter(node -> !node.health.isFailing()).toList();
        return Stream.of(reachable, ring.members, ring.nodes).map(Store::lowestEntryLimit).filter(OptionalInt::isPresent).findFirst()
                .orElse(OptionalInt.empty());
    }

    private static OptionalInt lowestEntryLimit(Collection<Node> nodes) {
        return nodes.stream().mapToInt(node -> node.maxEntryBytes).filter(bytes -> bytes > 0).min();
    }

    /** Aborts the calls in progress, closes all connections and stops the store's threads. A program can also exit without it. */
    @Override
    public void close() {
        client.close();
    }
}
