package org.ashlar.client;

import java.time.Duration;

/**
 * One attempt to send a request, as the {@link StoreBuilder#onCall} hook sees it. It contains no key or value.
 *
 * @param call the name of the request in the Thrift API, such as {@code put_if}
 * @param table the name of the table
 * @param node the address of the node
 * @param number 1 for the first attempt of the request
 * @param duration how long the attempt took
 * @param failed whether the attempt failed
 * @param code the node's error code, or {@link ErrorCode#NONE} if the attempt succeeded or the node did not respond
 * @param bytes the size of the request
 */
public record Attempt(String call, String table, String node, int number, Duration duration, boolean failed, ErrorCode code, int bytes) {}
