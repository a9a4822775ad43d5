package org.ashlar.client;

import java.net.ProtocolException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;

/** A decoded response, or one item of it. It has the fields of all kinds of response, and each call fills in only some. */
final class Response {
    static final byte[] EMPTY = {};

    /** The field IDs of a struct that can describe an error, with 0 for a field that it lacks. */
    private record ItemLayout(int status, int values, int context, int code, int detail, int retryAfter, int landed, int achieved,
            int reason, int degraded) {}

    private static final ItemLayout GET_ITEM = new ItemLayout(Api.MULTI_GET_ITEM_STATUS, Api.MULTI_GET_ITEM_VALUES,
            Api.MULTI_GET_ITEM_CONTEXT, Api.MULTI_GET_ITEM_ERROR_CODE, Api.MULTI_GET_ITEM_DETAIL,
            Api.MULTI_GET_ITEM_RETRY_AFTER_MS, 0, Api.MULTI_GET_ITEM_ACHIEVED, Api.MULTI_GET_ITEM_REASON, Api.MULTI_GET_ITEM_DEGRADED);
    private static final ItemLayout PUT_ITEM = new ItemLayout(Api.MULTI_PUT_ITEM_STATUS, 0, 0, Api.MULTI_PUT_ITEM_ERROR_CODE,
            Api.MULTI_PUT_ITEM_DETAIL, Api.MULTI_PUT_ITEM_RETRY_AFTER_MS,
            Api.MULTI_PUT_ITEM_MAY_HAVE_LANDED, Api.MULTI_PUT_ITEM_ACHIEVED, Api.MULTI_PUT_ITEM_REASON, 0);
    private static final ItemLayout STORE_ERROR = new ItemLayout(0, 0, 0, Api.STORE_ERROR_ERROR_CODE, Api.STORE_ERROR_DETAIL,
            Api.STORE_ERROR_RETRY_AFTER_MS, Api.STORE_ERROR_MAY_HAVE_LANDED, Api.STORE_ERROR_ACHIEVED,
            Api.STORE_ERROR_REASON, 0);
    static final NodeError PARTIAL_READ = new NodeError(ErrorCode.UNAVAILABLE, "",
            "no replica of the key is reachable, and only a replica can return a CRDT or report that a key does not exist", 0, false, 0, null);

    byte[] key = EMPTY;
    List<Version> versions = List.of();
    byte[] context = EMPTY;
    long epoch;
    Timing timing;
    boolean flag; // "stored" for put_if and settle, and "found" for remove
    boolean isLastWriteWins;
    boolean isSerial;
    long writtenMicros; // the time of a put_if in a serial table
    int outcome; // the outcome of an increment
    Long sum; // the new value of a CRDT counter or an increment, if the node reports it
    long expiresInMillis;
    List<Response> items = List.of();
    byte[] position = EMPTY; // where a scan continues
    NodeError error; // the error of a failed item of a batch
    private Boolean degraded; // Nodes before API version 13 do not report it.
    private boolean hasTooFewOwners;
    private boolean hasNoOwners;

    static Response read(Method method, WireReader in) throws ProtocolException {
        Response response = new Response();
        for (int id; (id = in.field()) != 0;) {
            switch (method) {
                case GET -> response.readGetField(id, in);
                case PUT -> response.readPutField(id, in);
                case PUT_IF -> response.readPutIfField(id, in);
                case REMOVE -> response.readRemoveField(id, in);
                case INCREMENT -> response.readIncrementField(id, in);
                case SETTLE -> response.readSettleField(id, in);
                case SCAN -> response.readScanField(id, in);
                case MULTI_GET -> response.readBatchField(id == Api.MULTI_GET_RESPONSE_ITEMS, GET_ITEM, in);
                case MULTI_PUT -> response.readBatchField(id == Api.MULTI_PUT_RESPONSE_ITEMS, PUT_ITEM, in);
                default -> in.skip();
            }
        }
        return response;
    }

    static NodeError readError(WireReader in) throws ProtocolException {
        return readItem(STORE_ERROR, in).error;
    }

    boolean isDegraded() {
        return degraded != null ? degraded : hasTooFewOwners;
    }

    /**
     * Whether a node before 1.0.0, which sends no flag for degraded reads, has returned a CRDT or a missing key from fallback nodes alone.
     * Later nodes fail such a read as unavailable, and so does the library.
     */
    boolean isPartial() {
        return degraded == null && hasNoOwners && versions.stream().allMatch(one -> !one.kind().isEmpty() && !one.kind().equals("plain"));
    }

    /** Returns a CRDT counter's new value, or null. A node before 1.0.0 also reports the part of a counter that a fallback node holds. */
    Long wholeSum() {
        return hasNoOwners ? null : sum;
    }

    /** Whether a read has found no value, but is no evidence that there is none. */
    boolean mayHaveMissedKey() {
        return versions.isEmpty() && isDegraded();
    }

    Counted counted() {
        return new Counted(sum == null ? 0 : sum, expiresInMillis > 0 ? Optional.of(Duration.ofMillis(expiresInMillis)) : Optional.empty());
    }

    private void readGetField(int id, WireReader in) throws ProtocolException {
        switch (id) {
            case Api.GET_RESPONSE_VALUES -> versions = in.structs(Version::read);
            case Api.GET_RESPONSE_CONTEXT -> context = in.bytes();
            case Api.GET_RESPONSE_ACHIEVED -> readAchieved(in);
            case Api.GET_RESPONSE_LATEST_WINS -> isLastWriteWins = in.flag();
            case Api.GET_RESPONSE_SERIAL -> isSerial = in.flag();
            case Api.GET_RESPONSE_DEGRADED -> degraded = in.flag();
            default -> in.skip();
        }
    }

    private void readPutField(int id, WireReader in) throws ProtocolException {
        switch (id) {
            case Api.PUT_RESPONSE_CONTEXT -> context = in.bytes();
            case Api.PUT_RESPONSE_ACHIEVED -> readAchieved(in);
            case Api.PUT_RESPONSE_SUM -> sum = in.i64();
            default -> in.skip();
        }
    }

    private void readPutIfField(int id, WireReader in) throws ProtocolException {
        switch (id) {
            case Api.PUT_IF_RESPONSE_STORED -> flag = in.flag();
            case Api.PUT_IF_RESPONSE_CONTEXT -> context = in.bytes();
            case Api.PUT_IF_RESPONSE_ACHIEVED -> readAchieved(in);
            case Api.PUT_IF_RESPONSE_WRITTEN_US -> writtenMicros = in.i64();
            default -> in.skip();
        }
    }

    private void readRemoveField(int id, WireReader in) throws ProtocolException {
        switch (id) {
            case Api.REMOVE_RESPONSE_FOUND -> flag = in.flag();
            case Api.REMOVE_RESPONSE_ACHIEVED -> readAchieved(in);
            default -> in.skip();
        }
    }

    private void readIncrementField(int id, WireReader in) throws ProtocolException {
        switch (id) {
            case Api.INCREMENT_RESPONSE_OUTCOME -> outcome = in.i32();
            case Api.INCREMENT_RESPONSE_VALUE -> sum = in.i64();
            case Api.INCREMENT_RESPONSE_ACHIEVED -> readAchieved(in);
            case Api.INCREMENT_RESPONSE_EXPIRES_IN_MS -> expiresInMillis = in.i64();
            default -> in.skip();
        }
    }

    private void readSettleField(int id, WireReader in) throws ProtocolException {
        switch (id) {
            case Api.SETTLE_RESPONSE_STORED -> flag = in.flag();
            case Api.SETTLE_RESPONSE_VALUE -> sum = in.i64();
            case Api.SETTLE_RESPONSE_EXPIRES_IN_MS -> expiresInMillis = in.i64();
            default -> in.skip();
        }
    }

    private void readScanField(int id, WireReader in) throws ProtocolException {
        switch (id) {
            case Api.SCAN_RESPONSE_ENTRIES -> items = in.structs(Response::readScanEntry);
            case Api.SCAN_RESPONSE_PAGE -> position = in.bytes();
            case Api.SCAN_RESPONSE_ACHIEVED -> readAchieved(in);
            default -> in.skip();
        }
    }

    private static Response readScanEntry(WireReader in) throws ProtocolException {
        Response entry = new Response();
        for (int id; (id = in.field()) != 0;) {
            switch (id) {
                case Api.SCAN_ENTRY_KEY -> entry.key = in.bytes();
                case Api.SCAN_ENTRY_VALUES -> entry.versions = in.structs(Version::read);
                case Api.SCAN_ENTRY_CONTEXT -> entry.context = in.bytes();
                default -> in.skip();
            }
        }
        return entry;
    }

    private void readBatchField(boolean isItems, ItemLayout layout, WireReader in) throws ProtocolException {
        if (!isItems) {
            in.skip();
            return;
        }
        items = in.structs(reader -> readItem(layout, reader));
        for (Response item : items) {
            epoch = Math.max(epoch, item.epoch);
            timing = item.timing == null ? timing : item.timing;
        }
    }

    private static Response readItem(ItemLayout layout, WireReader in) throws ProtocolException {
        Response item = new Response();
        boolean hasFailed = layout.status == 0;
        ErrorCode code = ErrorCode.NONE;
        String reason = "";
        String detail = "";
        long retryAfter = 0;
        boolean mayBeApplied = false;
        for (int id; (id = in.field()) != 0;) {
            if (id == layout.status) {
                hasFailed = in.i32() != Api.STATUS_OK;
            } else if (id == layout.values) {
                item.versions = in.structs(Version::read);
            } else if (id == layout.context) {
                item.context = in.bytes();
            } else if (id == layout.achieved) {
                item.readAchieved(in);
            } else if (id == layout.degraded) {
                item.degraded = in.flag();
            } else if (id == layout.code) {
                code = ErrorCode.of(in.i32());
            } else if (id == layout.reason) {
                reason = in.text();
            } else if (id == layout.detail) {
                detail = in.text();
            } else if (id == layout.retryAfter) {
                retryAfter = Math.max(0, in.i32()) * Time.MILLISECOND;
            } else if (id == layout.landed) {
                mayBeApplied = in.flag();
            } else {
                in.skip();
            }
        }
        if (hasFailed) {
            reason = reason.isEmpty() ? NodeError.reasonOfOlderNode(code, detail, mayBeApplied) : reason;
            item.error = new NodeError(code, reason, detail, retryAfter, mayBeApplied, item.epoch, item.timing);
        } else if (layout == GET_ITEM && item.isPartial()) {
            item.error = PARTIAL_READ;
        }
        return item;
    }

    private void readAchieved(WireReader in) throws ProtocolException {
        long serverMicros = -1;
        long waitMicros = 0;
        int owners = 0;
        int needed = 0;
        String cause = "";
        String node = "";
        in.beginStruct();
        for (int id; (id = in.field()) != 0;) {
            switch (id) {
                case Api.ACHIEVED_OWNERS -> owners = in.i32();
                case Api.ACHIEVED_NEEDED -> needed = in.i32();
                case Api.ACHIEVED_EPOCH -> epoch = in.i64();
                case Api.ACHIEVED_SERVER_US -> serverMicros = in.i64();
                case Api.ACHIEVED_WAIT_CAUSE -> cause = in.text();
                case Api.ACHIEVED_WAIT_NODE -> node = in.text();
                case Api.ACHIEVED_WAIT_US -> waitMicros = in.i64();
                default -> in.skip();
            }
        }
        hasTooFewOwners = owners < needed;
        hasNoOwners = owners == 0;
        if (serverMicros >= 0) {
            timing = new Timing(Duration.of(serverMicros, ChronoUnit.MICROS), cause, node, Duration.of(waitMicros, ChronoUnit.MICROS));
        }
    }
}
