package org.ashlar.client;

import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;

/** A request, which is encoded again for each attempt. */
final class Request {
    final Method method;
    final String table;
    final byte[] key; // null unless this is a single-key request
    private final Quorum quorum;

    /** For a scan or a batch, returns the partition key to route by, or null if the keys are not all in one key group. */
    Function<Ring, byte[]> group;
    /** Writes the fields between the key and the options. */
    BiConsumer<WireWriter, Hello> fields;
    /** Writes the fields after the options. */
    Consumer<WireWriter> trailer;
    /** Whether the write must be retried at the same node, because no other node would recognise the retry. */
    boolean isCrdtOperation;
    /** Whether the write has no causal context, so that a retry could replace what others have written since the first attempt. */
    boolean overwrites;
    /** Whether the value was merged from siblings, and therefore has a higher size limit. */
    boolean isMerged;
    /** The ID by which nodes recognise the retry of a write. */
    byte[] id;
    /** Whether an earlier request with this ID may have been applied. */
    boolean isRepeated;
    /** Whether an attempt of this request has failed in such a way that it may have been applied. */
    boolean mayBeApplied;
    /** For a batch, the nodes that have failed in the current round, which it carries over to the retry of its items. */
    List<Node> tried;
    /** The node that has responded. */
    Node servedBy;

    Request(Method method, String table, byte[] key, Quorum quorum) {
        this.method = method;
        this.table = table;
        this.key = key;
        this.quorum = quorum;
    }

    /** Writes all fields for an attempt that must end at {@code until}. */
    void write(WireWriter out, Hello hello, long until, String traceparent) {
        if (method.optionsField == 0) {
            fields.accept(out, hello);
            return;
        }
        out.text(Api.GET_REQUEST_TABLE, table); // The table and the key have the same IDs in all requests.
        if (key != null) {
            out.bytes(Api.GET_REQUEST_KEY, key);
        }
        if (fields != null) {
            fields.accept(out, hello);
        }
        out.struct(method.optionsField);
        quorum.write(out, method.isWrite);
        out.i32(Api.REQUEST_OPTIONS_TIMEOUT_MS, (int) Math.max(1, (until - Time.now()) / Time.MILLISECOND));
        if (method.isWrite) {
            out.bytes(Api.REQUEST_OPTIONS_REQUEST_ID, id);
        }
        if (traceparent != null && !traceparent.isEmpty()) {
            out.text(Api.REQUEST_OPTIONS_TRACEPARENT, traceparent);
        }
        out.flag(Api.REQUEST_OPTIONS_REPEATED, isRepeated || mayBeApplied);
        out.flag(Api.REQUEST_OPTIONS_MERGED_VALUE, isMerged && method.isWrite);
        out.stop();
        if (trailer != null) {
            trailer.accept(out);
        }
    }
}
