package org.ashlar.client;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** The conversions that {@link Values} offers. */
final class StandardValues {
    // A value is copied, so that a retry sends the same bytes even if the application has reused its array.
    static final Values<byte[]> BYTES = Values.of(byte[]::clone, data -> data);

    static final Values<String> TEXT = new Values<>() {
        @Override
        public byte[] encode(String value) throws CharacterCodingException {
            if (!Keys.hasSurrogate(value)) {
                return value.getBytes(StandardCharsets.UTF_8);
            }
            ByteBuffer encoded = StandardCharsets.UTF_8.newEncoder().encode(CharBuffer.wrap(value));
            return Arrays.copyOf(encoded.array(), encoded.limit());
        }

        @Override
        public String decode(byte[] data) throws CharacterCodingException {
            String text = new String(data, StandardCharsets.UTF_8);
            return text.indexOf(Keys.REPLACEMENT) < 0 ? text : StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(data)).toString();
        }
    };

    private StandardValues() {}
}
