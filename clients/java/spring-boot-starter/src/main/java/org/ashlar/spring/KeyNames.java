package org.ashlar.spring;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/** Builds the keys under which sessions and cached values are stored. */
final class KeyNames {
    private static final int MAX_LENGTH = 250;

    private KeyNames() {}

    /** Returns a prefix such as {@code spring:cache:shop:prices:}. Colons are escaped, so that different parts never share keys. */
    static String prefix(String... parts) {
        StringBuilder prefix = new StringBuilder("spring:");
        for (String part : parts) {
            prefix.append(part.replace("%", "%25").replace(":", "%3A")).append(':');
        }
        return prefix.toString();
    }

    /** Returns whether the text is short enough to be part of a key, and is certain to have an encoding in UTF-8. */
    static boolean isStorable(String text) {
        return text.length() <= MAX_LENGTH && text.codePoints().noneMatch(point -> Character.getType(point) == Character.SURROGATE);
    }

    /** Returns the SHA-256 hash of any string, in hex. */
    static String hash(String text) {
        ByteBuffer characters = ByteBuffer.allocate(2 * text.length());
        characters.asCharBuffer().put(text);
        try {
            return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(characters.array()));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java platform must provide SHA-256", e);
        }
    }
}
