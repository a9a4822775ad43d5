package org.ashlar.client;

import java.time.Duration;
import java.util.Optional;

/**
 * The result of an {@link Increment}.
 *
 * @param value the new value
 * @param expiresIn the key's remaining TTL by the cluster's clock; empty if it has none
 */
public record Counted(long value, Optional<Duration> expiresIn) {}
