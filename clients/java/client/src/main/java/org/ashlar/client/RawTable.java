package org.ashlar.client;

import java.util.function.Function;

/** The single-key reads and writes of a table, on bytes. */
final class RawTable {
    /** The causal context, the write time and the expiry of a value that has been stored. */
    record Written(byte[] context, long micros, Expiry expiry) {
        Written(Response response, Expiry requested) {
            this(response.context, response.writtenMicros != 0 ? response.writtenMicros : Time.epochMicros(), requested.fromNow());
        }
    }

    final Client client;
    final String name;
    final Quorum quorum;
    private final boolean hasMergedLimit;

    RawTable(Client client, String name, Quorum quorum) {
        this(client, name, quorum, false);
    }

    private RawTable(Client client, String name, Quorum quorum, boolean hasMergedLimit) {
        this.client = client;
        this.name = name;
        this.quorum = quorum;
        this.hasMergedLimit = hasMergedLimit;
    }

    RawTable withQuorum(Quorum other) {
        return new RawTable(client, name, other, hasMergedLimit);
    }

    RawTable withMergedLimit() {
        return new RawTable(client, name, quorum, true);
    }

    /** Runs one call of the public API. */
    <R> R call(String call, long timeout, Function<Operation, R> body) {
        return client.hooks.observe(client, call, name, timeout, body);
    }

    Request request(Method method, byte[] key) {
        Request request = new Request(method, name, key, quorum);
        request.isMerged = hasMergedLimit;
        return request;
    }

    boolean isSerial() {
        return client.tables.isSerial(name);
    }

    /**
     * Whether puts and removes are sent without a causal context. That is the case if the client may not read, and in a serial table,
     * where a context would make the write conditional.
     */
    boolean writesBlindly() {
        return isSerial() || !quorum.hasStrictReads() && client.tables.isUnreadable(name);
    }

    /** Whether a serial table has refused a write because its context is out of date. */
    boolean isConflict(AshlarException failure) {
        return failure.code() == ErrorCode.CONFLICT && isSerial();
    }

    Response read(Deadline deadline, byte[] key) {
        return sendRead(deadline, request(Method.GET, key));
    }

    /** Reads the causal context and the metadata of a key, without its values. */
    Response readContext(Deadline deadline, byte[] key) {
        Request request = request(Method.GET, key);
        request.trailer = out -> out.flag(Api.GET_REQUEST_WITHOUT_VALUES, true);
        return sendRead(deadline, request);
    }

    Response sendRead(Deadline deadline, Request request) {
        Response response = client.send(deadline, request);
        client.tables.recordRead(name, response);
        return response;
    }

    /** Returns the deadline for a read that prepares a write with this deadline. */
    Deadline forReadBeforeWrite(Deadline deadline) {
        return quorum.hasStrictReads() ? deadline : deadline.forOptionalRead();
    }

    /** Whether a write must fail because the read before it has failed in this way. */
    boolean stopsWrite(AshlarException failure) {
        return quorum.hasStrictReads() || failure.code() == ErrorCode.INVALID_REQUEST || failure.code() == ErrorCode.NOT_FOUND
                || failure.getCause() instanceof InterruptedException || client.background.isClosed();
    }

    /** Returns normally if a write can go ahead although the read before it has failed in this way. */
    void tolerate(AshlarException failure) {
        if (stopsWrite(failure)) {
            throw failure;
        } else if (failure instanceof NotAuthorizedException) {
            client.tables.recordDeniedRead(name);
        }
    }

    /**
     * Tries to read the key unless the table has been read before. Only a read reveals a last_write_wins table. The write can do without
     * that knowledge, provided that the ring says whether the table is serial and so gives a causal context another meaning.
     */
    void learnKind(Deadline deadline, byte[] key) {
        if (client.tables.hasBeenRead(name)) {
            return;
        }
        try {
            readContext(forReadBeforeWrite(deadline), key);
        } catch (AshlarException e) {
            tolerate(e);
            if (client.router.ring().epoch() == 0) {
                throw e;
            }
        }
    }

    /** Rejects the call unless the table is serial. In any other table, two concurrent clients could both succeed. */
    void requireSerial(Deadline deadline, String call, byte[] key) {
        if (!isSerial() && !readContext(deadline, key).isSerial) {
            throw new RejectedException(ErrorCode.UNSUPPORTED, call + " requires a serial table, and " + name
                    + " is not one: create one with `ashlar table create NAME --resolver serial`", null).because(Reasons.NOT_SERIAL_TABLE);
        }
    }

    /** Reads the causal context for a put or a remove, or returns null if the write is sent without one. */
    private Response readBeforeWrite(Deadline deadline, byte[] key) {
        try {
            Response read = writesBlindly() ? null : readContext(forReadBeforeWrite(deadline), key);
            return read == null || read.isSerial ? null : read;
        } catch (AshlarException e) {
            tolerate(e);
            return null;
        }
    }

    Response put(Deadline deadline, byte[] key, byte[] value, Expiry expiry) {
        for (boolean isFirst = true;; isFirst = false) {
            Response read = readBeforeWrite(deadline, key);
            try {
                return sendPut(deadline, key, value, read == null ? null : read.context, expiry);
            } catch (RejectedException e) {
                if (!isFirst || !e.isAboutTooManySiblings()) {
                    throw e;
                }
            }
        }
    }

    /** Replaces the versions that the context covers, or all versions if it is null. */
    private Response sendPut(Deadline deadline, byte[] key, byte[] value, byte[] context, Expiry expiry) {
        Request request = request(Method.PUT, key);
        request.overwrites = context == null;
        request.fields = (out, hello) -> {
            out.bytes(Api.PUT_REQUEST_VALUE, value);
            if (context != null) {
                out.bytes(Api.PUT_REQUEST_CONTEXT, context);
            }
            out.flag(Api.PUT_REQUEST_OVERWRITE, context == null);
            expiry.writeSeconds(out, Api.PUT_REQUEST_TTL_S);
        };
        request.trailer = out -> {
            expiry.writeEnd(out, Api.PUT_REQUEST_EXPIRES_US);
            expiry.writeMillis(out, Api.PUT_REQUEST_TTL_MS);
        };
        return client.send(deadline, request);
    }

    Written save(Deadline deadline, byte[] key, byte[] value, Entry<?> read, Expiry expiry) {
        learnKind(deadline, key);
        if (isSerial()) { // A plain put with an empty context would overwrite a value that was written since the read.
            Written written = saveIfUnchanged(deadline, key, value, read, expiry);
            if (written == null) {
                throw new RejectedException(ErrorCode.CONFLICT,
                        "nothing was written, because the key has changed since the entry was read: read it again, or use update", null);
            }
            return written;
        }
        try {
            return new Written(sendPut(deadline, key, value, read.context, expiry), expiry);
        } catch (RejectedException e) {
            if (!expiry.mayExplain(e)) {
                throw e;
            }
            Expiry remaining = expiry.remainder();
            return new Written(sendPut(deadline, key, value, read.context, remaining), remaining);
        }
    }

    /** Returns null if the key has changed. */
    Written saveIfUnchanged(Deadline deadline, byte[] key, byte[] value, Entry<?> read, Expiry expiry) {
        learnKind(deadline, key);
        byte[] expected = isSerial() && !read.exists() ? Response.EMPTY : read.context;
        try {
            return sendPutIf(deadline, key, value, expected, expiry, false);
        } catch (RejectedException e) {
            if (!expiry.mayExplain(e)) {
                throw e;
            }
            return sendPutIf(deadline, key, value, expected, expiry.remainder(), false);
        }
    }

    Written create(Deadline deadline, byte[] key, byte[] value, Expiry expiry) {
        requireSerial(deadline, "create", key);
        Written written = sendPutIf(deadline, key, value, Response.EMPTY, expiry, true);
        if (written == null) {
            throw new KeyTakenException();
        }
        return written;
    }

    private Written sendPutIf(Deadline deadline, byte[] key, byte[] value, byte[] expected, Expiry expiry, boolean onlySerial) {
        Request request = request(Method.PUT_IF, key);
        request.fields = (out, hello) -> {
            out.bytes(Api.PUT_IF_REQUEST_VALUE, value);
            out.bytes(Api.PUT_IF_REQUEST_EXPECTED, expected);
            expiry.writeSeconds(out, Api.PUT_IF_REQUEST_TTL_S);
        };
        request.trailer = out -> {
            expiry.writeEnd(out, Api.PUT_IF_REQUEST_EXPIRES_US);
            out.flag(Api.PUT_IF_REQUEST_ONLY_SERIAL, onlySerial);
            expiry.writeMillis(out, Api.PUT_IF_REQUEST_TTL_MS);
        };
        Response response = client.send(deadline, request);
        if (!response.flag && request.mayBeApplied && !isSerial()) { // The retry may have conflicted with its own first attempt.
            throw new OutcomeUnknownException(ErrorCode.CONFLICT,
                    "the response to the first attempt was lost, and the key has changed since", null, null);
        }
        return response.flag ? new Written(response, expiry) : null;
    }

    /** The context of a key that seems to be missing still covers the versions that the node considers expired. */
    boolean remove(Deadline deadline, byte[] key, boolean skipsMissing) {
        Response read = readBeforeWrite(deadline, key);
        if (read != null && !read.mayHaveMissedKey()) {
            if (!read.versions.isEmpty()) {
                return removeVersions(deadline, key, read.context);
            }
            if (!skipsMissing && read.context.length > 0) {
                removeHiddenVersions(deadline, key, read.context);
            }
            return false;
        }
        Request request = request(Method.REMOVE, key);
        request.overwrites = true;
        return client.send(deadline, request).flag;
    }

    /** The key seems to be missing anyway, so a read-only table, a missing permission or a full disk does not fail the call. */
    private void removeHiddenVersions(Deadline deadline, byte[] key, byte[] context) {
        try {
            removeVersions(deadline, key, context);
        } catch (RejectedException | UnavailableException e) {
            if (e.code() != ErrorCode.INVALID_REQUEST && e.code() != ErrorCode.NOT_AUTHORIZED && e.code() != ErrorCode.NO_SPACE) {
                throw e;
            }
        }
    }

    boolean removeVersions(Deadline deadline, byte[] key, byte[] context) {
        learnKind(deadline, key);
        Request request = request(Method.REMOVE, key);
        request.fields = (out, hello) -> out.bytes(Api.REMOVE_REQUEST_CONTEXT, context);
        try {
            return client.send(deadline, request).flag || request.mayBeApplied && !isSerial();
        } catch (AshlarException e) {
            if (!isConflict(e)) {
                throw e;
            }
            // The version is gone. An earlier attempt of this call may have removed it, if its response was lost.
            return e instanceof OutcomeUnknownException unknown && unknown.settle();
        }
    }
}
