package org.ashlar.client;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;

/** Converts a table's values, and resolves siblings with the merge function (which may be null) or by choosing the latest. */
record Decoder<T>(Values<T> values, Function<? super List<T>, ? extends T> merge, boolean prefersLatest) {
    byte[] encode(T value) {
        Objects.requireNonNull(value, "a value must not be null: remove the key instead");
        try {
            return Objects.requireNonNull(values.encode(value), "the encoder returned null");
        } catch (IOException | RuntimeException e) {
            throw conversionFailure(ErrorCode.INVALID_REQUEST, "encode", e);
        }
    }

    private T decode(byte[] data) {
        try {
            return Objects.requireNonNull(values.decode(data), "the decoder returned null");
        } catch (IOException | RuntimeException e) {
            throw conversionFailure(ErrorCode.UNSUPPORTED, "decode", e);
        }
    }

    // The cause's message is left out, because parsers often quote their input.
    private static RejectedException conversionFailure(ErrorCode code, String verb, Exception cause) {
        return new RejectedException(code, "cannot " + verb + " the value: " + cause.getClass().getName(), cause);
    }

    Entry<T> entry(RawTable table, String key, Response read) {
        return entry(table, key, read, false);
    }

    /** With {@code mustResolve}, the latest sibling stands in for a missing merge function. */
    Entry<T> entry(RawTable table, String key, Response read, boolean mustResolve) {
        List<Version> versions = read.versions;
        if (versions.isEmpty()) {
            return new Entry<>(table, key, read.context, null, List.of(), 0, 0, Expiry.TABLE_DEFAULT, read.isDegraded());
        }
        Version latest = versions.get(0);
        if (versions.size() == 1) {
            T value = decode(latest.value());
            return new Entry<>(table, key, read.context, value, List.of(value), 1, latest.writtenMicros(), Expiry.at(latest.expiresMicros()),
                    read.isDegraded());
        }
        long end = latest.expiresMicros();
        for (Version version : versions) {
            latest = version.isLaterThan(latest) ? version : latest;
            // A merged value lives as long as the longest-lived sibling.
            end = end == 0 || version.expiresMicros() == 0 ? 0 : Math.max(end, version.expiresMicros());
        }
        List<T> siblings = new ArrayList<>();
        Set<ByteBuffer> seen = new HashSet<>(); // A retried write may have been stored twice.
        T value = null;
        for (Version version : versions) {
            if (seen.add(ByteBuffer.wrap(version.value()))) {
                siblings.add(decode(version.value()));
                value = Arrays.equals(version.value(), latest.value()) ? siblings.get(siblings.size() - 1) : value;
            }
        }
        if (siblings.size() > 1 && merge != null) {
            value = Objects.requireNonNull(merge.apply(new ArrayList<>(siblings)), "the merge function returned null");
        } else if (siblings.size() > 1 && !prefersLatest && !mustResolve) {
            value = null;
        }
        Expiry expiry = Expiry.at(prefersLatest ? latest.expiresMicros() : end);
        return new Entry<>(table, key, read.context, value, List.copyOf(siblings), versions.size(), latest.writtenMicros(), expiry,
                read.isDegraded());
    }
}
