package org.ashlar.client;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Sends many keys in as few requests as the node's limits allow, and retries the items that fail. Each request gets the full timeout. */
final class Batch {
    private static final int ITEM_OVERHEAD_BYTES = 1024; // an upper bound

    /** One key of a batch. Afterwards it has either a result or a failure. */
    static final class Item {
        final String name;
        final byte[] key;
        Response result;
        AshlarException failure;
        private final byte[] value;
        private byte[] context; // null if the write overwrites
        private boolean mayBeApplied;

        Item(String name, byte[] value) {
            this.name = name;
            this.value = value;
            key = Keys.toBytes(name);
        }
    }

    private final RawTable table;
    private final Operation operation;
    private final Expiry expiry; // null for a read
    private final boolean precedesWrite;
    private final byte[] id; // All requests share it, so that nodes recognise an item that is retried.
    private final List<Node> tried = new ArrayList<>(); // the nodes that have failed the open items in the current round
    private List<Item> open; // the items of the current request, or null until a node's limits have decided how many fit

    private Batch(RawTable table, Operation operation, Expiry expiry, boolean precedesWrite) {
        this.precedesWrite = precedesWrite;
        this.table = table;
        this.operation = operation;
        this.expiry = expiry;
        id = expiry == null ? null : RequestIds.next();
    }

    static List<Item> itemsOf(Collection<String> keys) {
        List<Item> items = new ArrayList<>(keys.size());
        keys.forEach(key -> items.add(new Item(key, Response.EMPTY)));
        return items;
    }

    static List<Item> getAll(RawTable table, Operation operation, Collection<String> keys) {
        List<Item> items = itemsOf(keys);
        new Batch(table, operation, null, false).send(items);
        throwFailures(items);
        return items;
    }

    /** Records the outcome in each item. It throws only if the batch has failed as a whole. */
    static void readBeforeWrite(RawTable table, Operation operation, List<Item> items) {
        new Batch(table, operation, null, true).send(items);
    }

    static void putAll(RawTable table, Operation operation, List<Item> items, Expiry expiry) {
        write(table, operation, items, expiry);
        List<Item> crowded = new ArrayList<>(items);
        crowded.removeIf(item -> !(item.failure instanceof RejectedException rejection && rejection.isAboutTooManySiblings()));
        try {
            write(table, operation, crowded, expiry);
        } catch (AshlarException e) {
            crowded.forEach(item -> item.failure = e);
        }
        throwFailures(items);
    }

    /** Reads the causal contexts if the table needs them, and writes the items. One whose read has failed is overwritten. */
    private static void write(RawTable table, Operation operation, List<Item> items, Expiry expiry) {
        if (items.isEmpty()) {
            return;
        }
        boolean hasContexts = readContexts(table, operation, items);
        List<Item> ready = new ArrayList<>(items.size());
        for (Item item : items) {
            if (!hasContexts || item.failure == null || !table.stopsWrite(item.failure)) {
                item.context = hasContexts && item.failure == null ? item.result.context : null;
                ready.add(item);
            }
        }
        new Batch(table, operation, expiry, false).send(ready);
    }

    private static boolean readContexts(RawTable table, Operation operation, List<Item> items) {
        try {
            if (!table.writesBlindly()) {
                table.learnKind(operation.newDeadline(), items.get(0).key);
            }
            if (table.writesBlindly()) {
                return false;
            }
            readBeforeWrite(table, operation, items);
            return !table.isSerial();
        } catch (AshlarException e) {
            table.tolerate(e);
            return false;
        }
    }

    static void throwFailures(List<Item> items) {
        Map<String, AshlarException> failed = new LinkedHashMap<>();
        for (Item item : items) {
            if (item.failure != null) {
                failed.put(item.name, item.failure);
            }
        }
        AshlarException.throwIfAny(failed, items.size());
    }

    private void send(List<Item> items) {
        for (int done = 0; done < items.size();) {
            List<Item> rest = items.subList(done, items.size());
            try {
                done += sendPart(rest);
            } catch (AshlarException e) {
                if (done == 0) {
                    throw e;
                }
                // Earlier parts have succeeded, so the failure must list the remaining items. Those after this part were never sent.
                int sent = open == null ? 0 : open.size();
                AshlarException unsent = e instanceof OutcomeUnknownException
                        ? new UnavailableException(e.code(), "the key was not sent, because an earlier request failed", e.getCause()) : e;
                for (int i = 0; i < rest.size(); i++) {
                    rest.get(i).failure = i < sent ? e : unsent;
                }
                return;
            }
        }
    }

    private Deadline newDeadline() {
        return precedesWrite ? table.forReadBeforeWrite(operation.newDeadline()) : operation.newDeadline();
    }

    /** Sends as many of the items as fit into a request, and returns their number. It throws only if no item has got a response. */
    private int sendPart(List<Item> items) {
        open = null;
        tried.clear();
        Deadline deadline = newDeadline();
        long allowed = deadline.remaining();
        Request request = request(items);
        List<Response> results = exchange(deadline, request);
        int count = open.size();
        for (long backoff = Dispatch.FIRST_BACKOFF;;) {
            int sent = open.size();
            long wait = recordResults(deadline, request, results);
            if (open.isEmpty()) {
                return count;
            }
            try {
                if (open.size() < sent) { // The rest may just not have fitted into the response, so it gets a fresh timeout.
                    backoff = Dispatch.FIRST_BACKOFF;
                    deadline = newDeadline();
                } else {
                    wait = Math.max(wait, Time.jitter(backoff));
                    backoff = Math.min(2 * backoff, Dispatch.MAX_BACKOFF);
                }
                // Other nodes would apply the same limits, so an overloaded node is left only after a quarter of the timeout without progress.
                if (deadline.remaining() < allowed - allowed / 4 || open.stream().anyMatch(item -> item.failure.code() != ErrorCode.OVERLOADED)) {
                    tried.add(request.servedBy);
                }
                if (deadline.remaining() <= wait) {
                    return count;
                } else if (!table.client.background.pause(wait)) {
                    throw new UnavailableException(ErrorCode.NONE, table.client.background.abortReason(), Deadline.interruption());
                }
                request = request(open);
                results = exchange(deadline, request);
            } catch (AshlarException e) {
                AshlarException unknown = new OutcomeUnknownException(e.code(), e.detail, e.getCause(), null).because(e.reason());
                open.forEach(item -> item.failure = item.mayBeApplied ? unknown : e);
                return count;
            }
        }
    }

    private List<Response> exchange(Deadline deadline, Request request) {
        List<Response> results = table.client.send(deadline, request).items;
        if (results.size() != open.size()) {
            String reason = "the node returned " + results.size() + " results for " + open.size() + " keys";
            throw AshlarException.of(ErrorCode.NONE, "", request.method.isWrite, reason, null);
        }
        return results;
    }

    /** Records the outcome of each open item, and keeps those open that can be retried. Returns the pause that the node asks for. */
    private long recordResults(Deadline deadline, Request request, List<Response> results) {
        List<Item> retried = new ArrayList<>();
        long wait = 0;
        for (int i = 0; i < results.size(); i++) {
            Item item = open.get(i);
            item.result = results.get(i);
            item.failure = null;
            NodeError error = item.result.error;
            if (error != null) {
                item.mayBeApplied |= request.mayBeApplied || request.method.isWrite && error.mayBeApplied();
                item.failure = AshlarException.of(error.code(), error.reason(), item.mayBeApplied, error.detail(), null);
                boolean isWorthRetrying = error.code().isTransient() && !(deadline.isOptional() && error.code().lacksQuorum());
                if (isWorthRetrying && !(item.mayBeApplied && table.client.retryHazard(request) != null)) {
                    retried.add(item);
                    wait = Math.max(wait, error.retryAfter());
                }
            }
        }
        open = retried;
        return wait;
    }

    private Request request(List<Item> items) {
        Request request = table.request(expiry == null ? Method.MULTI_GET : Method.MULTI_PUT, null);
        request.id = id;
        request.tried = tried;
        request.overwrites = expiry != null && items.stream().anyMatch(item -> item.context == null);
        request.isRepeated = open != null && open.stream().anyMatch(item -> item.mayBeApplied);
        request.group = ring -> commonGroup(ring, items);
        request.fields = (out, hello) -> {
            open = open == null ? items.subList(0, countFitting(items, hello)) : open;
            if (expiry == null) {
                out.list(Api.MULTI_GET_REQUEST_KEYS, WireReader.STRING, open.size());
                open.forEach(item -> out.element(item.key));
            } else {
                out.list(Api.MULTI_PUT_REQUEST_ITEMS, WireReader.STRUCT, open.size());
                open.forEach(item -> writePutItem(out, item));
            }
        };
        return request;
    }

    private byte[] commonGroup(Ring ring, List<Item> items) {
        byte[] group = ring.partitionKey(table.name, items.get(0).key);
        for (Item item : items) {
            if (!Arrays.equals(group, ring.partitionKey(table.name, item.key))) {
                return null;
            }
        }
        return group;
    }

    private int countFitting(List<Item> items, Hello hello) {
        long size = ITEM_OVERHEAD_BYTES;
        for (int i = 0; i < items.size(); i++) {
            Item item = items.get(i);
            size += ITEM_OVERHEAD_BYTES + item.key.length;
            if (expiry != null) {
                size += (long) item.value.length + (item.context == null ? 0 : item.context.length);
            }
            if (i > 0 && (size > hello.maxFrameBytes() || i == hello.maxBatchItems())) {
                return i;
            }
        }
        return items.size();
    }

    private void writePutItem(WireWriter out, Item item) {
        out.bytes(Api.PUT_ITEM_KEY, item.key);
        out.bytes(Api.PUT_ITEM_VALUE, item.value);
        if (item.context != null) {
            out.bytes(Api.PUT_ITEM_CONTEXT, item.context);
        }
        out.flag(Api.PUT_ITEM_OVERWRITE, item.context == null);
        expiry.writeSeconds(out, Api.PUT_ITEM_TTL_S);
        expiry.writeMillis(out, Api.PUT_ITEM_TTL_MS);
        out.stop();
    }
}
