package org.ashlar.client;

import java.time.Duration;
import java.util.Objects;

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
        RawTable raw = new RawTable(client, Objects.requireNonNull(name, "name"), client.settings.consistency());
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

    private void ping(long timeout) {
        Request request = new Request(Method.HELLO, "", null, Consistency.DEFAULT);
        request.fields = (out, hello) -> Hello.writeRequest(out);
        client.send(new Operation(client, timeout, null).newDeadline(), request);
    }

    /** Aborts the calls in progress, closes all connections and stops the store's threads. A program can also exit without it. */
    @Override
    public void close() {
        client.close();
    }
}
