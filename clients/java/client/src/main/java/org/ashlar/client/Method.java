package org.ashlar.client;

import java.nio.charset.StandardCharsets;
import java.util.Locale;

/** The calls of the Thrift API that the library makes. */
enum Method {
    HELLO(0, false),
    RING(0, false),
    GET(Api.GET_REQUEST_OPTIONS, false),
    PUT(Api.PUT_REQUEST_OPTIONS, true),
    PUT_IF(Api.PUT_IF_REQUEST_OPTIONS, true),
    REMOVE(Api.REMOVE_REQUEST_OPTIONS, true),
    INCREMENT(Api.INCREMENT_REQUEST_OPTIONS, true),
    SETTLE(Api.SETTLE_REQUEST_OPTIONS, false),
    MULTI_GET(Api.MULTI_GET_REQUEST_OPTIONS, false),
    MULTI_PUT(Api.MULTI_PUT_REQUEST_OPTIONS, true),
    SCAN(Api.SCAN_REQUEST_OPTIONS, false);

    final String wireName = name().toLowerCase(Locale.ROOT);
    final byte[] encodedName = wireName.getBytes(StandardCharsets.US_ASCII);
    final int optionsField; // 0 if the request has no RequestOptions
    final boolean isWrite;

    Method(int optionsField, boolean isWrite) {
        this.optionsField = optionsField;
        this.isWrite = isWrite;
    }
}
