package org.ashlar.client;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Objects;

/**
 * Converts between keys and their stored bytes, for programs with binary keys.
 *
 * <p>A key is stored as UTF-8. A byte that is not part of valid UTF-8 is represented by an unpaired surrogate from U+DC80 to U+DCFF, so
 * every key that a scan returns can be used in other calls.
 */
public final class Keys {
    static final char REPLACEMENT = 0xFFFD;
    private static final int ESCAPE = 0xDC00;

    private Keys() {}

    /** Returns the key that is stored as these bytes. */
    public static String fromBytes(byte[] bytes) {
        String text = new String(bytes, StandardCharsets.UTF_8);
        if (text.indexOf(REPLACEMENT) < 0) {
            return text;
        }
        CharsetDecoder decoder = StandardCharsets.UTF_8.newDecoder();
        ByteBuffer in = ByteBuffer.wrap(bytes);
        CharBuffer out = CharBuffer.allocate(bytes.length);
        while (decoder.decode(in, out, true).isError()) {
            out.put((char) (ESCAPE | in.get() & 0xFF));
        }
        return out.flip().toString();
    }

    /**
     * Returns the bytes that a key is stored as.
     *
     * @throws RejectedException if the key has an unpaired surrogate that does not represent a byte
     */
    public static byte[] toBytes(String key) {
        if (!hasSurrogate(Objects.requireNonNull(key, "key"))) {
            return key.getBytes(StandardCharsets.UTF_8);
        }
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        for (int point : key.codePoints().toArray()) {
            if (point >= ESCAPE + 0x80 && point <= ESCAPE + 0xFF) {
                out.write(point - ESCAPE);
            } else if (point >= Character.MIN_SURROGATE && point <= Character.MAX_SURROGATE) {
                throw new RejectedException("the key is not valid Unicode, because it contains an unpaired surrogate");
            } else {
                out.writeBytes(Character.toString(point).getBytes(StandardCharsets.UTF_8));
            }
        }
        return out.toByteArray();
    }

    static boolean hasSurrogate(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (Character.isSurrogate(text.charAt(i))) {
                return true;
            }
        }
        return false;
    }
}
