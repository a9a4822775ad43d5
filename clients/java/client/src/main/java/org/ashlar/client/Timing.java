package org.ashlar.client;

import java.time.Duration;

/**
 * Where a request spent its time in the cluster. Nodes report this if the request was slow or its trace is sampled.
 *
 * @param duration the time from the request's arrival at the node until the response
 * @param cause the cause of the longest wait, such as {@code disk}; empty if no wait exceeded a millisecond
 * @param node the name of the node where the request waited, or whose response it waited for
 * @param waited the length of that wait
 */
public record Timing(Duration duration, String cause, String node, Duration waited) {}
