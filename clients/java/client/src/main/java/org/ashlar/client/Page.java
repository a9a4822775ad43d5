package org.ashlar.client;

import java.util.List;
import java.util.Optional;

/**
 * One page of a scan.
 *
 * @param <T> the type of the values
 * @param entries the entries of this page
 * @param next a URL-safe token for the following page, which may be empty; the last page has no token
 */
public record Page<T>(List<Entry<T>> entries, Optional<String> next) {}
