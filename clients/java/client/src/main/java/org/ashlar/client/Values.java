package org.ashlar.client;

import java.io.IOException;
import java.util.Objects;
import java.util.function.Function;

/**
 * Converts between the values of a table and the stored bytes. If a conversion throws, the call fails with {@link RejectedException}.
 *
 * @param <T> the type of the values
 */
public interface Values<T> {
    /** Returns the bytes to store for a value. The array must not be changed afterwards. */
    byte[] encode(T value) throws IOException;

    /** Returns the value, never null, for the stored bytes. */
    T decode(byte[] data) throws IOException;

    /** Stores byte arrays as they are. */
    static Values<byte[]> bytes() {
        return StandardValues.BYTES;
    }

    /** Stores strings as UTF-8. Malformed text is rejected, not replaced. */
    static Values<String> text() {
        return StandardValues.TEXT;
    }

    /** Converts values with two functions. */
    static <T> Values<T> of(Function<? super T, byte[]> encode, Function<byte[], ? extends T> decode) {
        Objects.requireNonNull(encode, "encode");
        Objects.requireNonNull(decode, "decode");
        return new Values<>() {
            @Override
            public byte[] encode(T value) {
                return encode.apply(value);
            }

            @Override
            public T decode(byte[] data) {
                return decode.apply(data);
            }
        };
    }
}
