package org.ashlar.client;

import java.net.ProtocolException;

/** A node's response to the handshake that begins each connection. */
record Hello(String node, long epoch, int apiVersion, int maxEntryBytes, int maxBatchItems, int maxFrameBytes) {
    /** The API version of 0.15.0, the oldest release that this library supports. */
    static final int OLDEST_API_VERSION = 11;

    static void writeRequest(WireWriter out) {
        out.text(Api.HELLO_REQUEST_CLIENT, "ashlar-java " + Ashlar.VERSION);
        out.i32(Api.HELLO_REQUEST_API_VERSION, Api.API_VERSION);
        out.flag(Api.HELLO_REQUEST_OMIT_NEWEST_VALUE, true);
    }

    static Hello read(WireReader in) throws ProtocolException {
        String node = "";
        long epoch = 0;
        int apiVersion = 0;
        int maxEntryBytes = 0;
        int maxBatchItems = 0;
        int maxFrameBytes = 0;
        for (int id; (id = in.field()) != 0;) {
            switch (id) {
                case Api.HELLO_RESPONSE_NODE -> node = in.text();
                case Api.HELLO_RESPONSE_EPOCH -> epoch = in.i64();
                case Api.HELLO_RESPONSE_API_VERSION -> apiVersion = in.i32();
                case Api.HELLO_RESPONSE_ENTRY_BYTES_MAX -> maxEntryBytes = in.i32();
                case Api.HELLO_RESPONSE_BATCH_MAX -> maxBatchItems = in.i32();
                case Api.HELLO_RESPONSE_FRAME_BYTES_MAX -> maxFrameBytes = in.i32();
                default -> in.skip();
            }
        }
        return new Hello(node, epoch, apiVersion, maxEntryBytes, maxBatchItems, maxFrameBytes);
    }
}
