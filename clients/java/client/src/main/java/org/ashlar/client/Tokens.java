package org.ashlar.client;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.HexFormat;

/** Computes the token of a partition key, as the bundled partitioners do. */
final class Tokens {
    /** Longer keys would need another part of XXH3, so they are sent to any node. */
    static final int MAX_HASHED_BYTES = 240;

    private static final long PRIME_1 = 0x9E3779B185EBCA87L;
    private static final long PRIME_2 = 0xC2B2AE3D27D4EB4FL;
    private static final long PRIME_3 = 0x165667B19E3779F9L;
    private static final long PRIME_MX1 = 0x165667919E3779F9L;
    private static final long PRIME_MX2 = 0x9FB21C651E98DF25L;
    // Keys of at most MAX_HASHED_BYTES use only this first part of the default secret.
    private static final ByteBuffer SECRET = littleEndian(HexFormat.of().parseHex(
            "b8fe6c3923a44bbe7c01812cf721ad1cded46de9839097db7240a4a4b7b3671fcb79e64eccc0e578825ad07dccff7221"
            + "b8084674f743248ee03590e6813a264c3c2852bb91c300cb88d0658b1b532ea371644897a20df94e3819ef46a9deacd8"
            + "a8fa763fe39c343ff9dcbbc7c70b4f1d8a51e04bcdb45931c89f7ec9d9787364eac5ac8334d3ebc3c581a0fffa1363eb"));

    private Tokens() {}

    /** Returns the first eight bytes as a number. */
    static long keyPrefix(byte[] key) {
        return ByteBuffer.wrap(Arrays.copyOf(key, Long.BYTES)).getLong();
    }

    /** Returns the 64-bit XXH3 hash with seed 0 (github.com/Cyan4973/xxHash, doc/xxhash_spec.md). */
    static long xxh3(byte[] bytes) {
        ByteBuffer key = littleEndian(bytes);
        int size = bytes.length;
        long hash = size * PRIME_1;
        if (size > 128) {
            for (int i = 0; i < 8; i++) {
                hash += mix(key, 16 * i, 16 * i);
            }
            hash = avalanche(hash);
            for (int i = 8; i < size >> 4; i++) {
                hash += mix(key, 16 * i, 16 * i - 125);
            }
            return avalanche(hash + mix(key, size - 16, 119));
        } else if (size > 16) {
            for (int i = 0; i <= (size - 1) >> 5; i++) {
                hash += mix(key, 16 * i, 32 * i) + mix(key, size - 16 * i - 16, 32 * i + 16);
            }
            return avalanche(hash);
        } else if (size > 8) {
            long low = key.getLong(0) ^ SECRET.getLong(24) ^ SECRET.getLong(32);
            long high = key.getLong(size - 8) ^ SECRET.getLong(40) ^ SECRET.getLong(48);
            return avalanche(size + Long.reverseBytes(low) + high + fold(low, high));
        } else if (size > 3) {
            hash = (Integer.toUnsignedLong(key.getInt(size - 4)) + ((long) key.getInt(0) << 32)) ^ SECRET.getLong(8) ^ SECRET.getLong(16);
            hash = (hash ^ Long.rotateLeft(hash, 49) ^ Long.rotateLeft(hash, 24)) * PRIME_MX2;
            hash = (hash ^ ((hash >>> 35) + size)) * PRIME_MX2;
            return hash ^ hash >>> 28;
        } else if (size > 0) {
            int combined = (bytes[0] & 0xFF) << 16 | bytes[size >> 1] << 24 | bytes[size - 1] & 0xFF | size << 8;
            hash = Integer.toUnsignedLong(combined ^ SECRET.getInt(0) ^ SECRET.getInt(4));
        } else {
            hash = SECRET.getLong(56) ^ SECRET.getLong(64);
        }
        hash = (hash ^ hash >>> 33) * PRIME_2;
        hash = (hash ^ hash >>> 29) * PRIME_3;
        return hash ^ hash >>> 32;
    }

    private static ByteBuffer littleEndian(byte[] bytes) {
        return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    }

    private static long mix(ByteBuffer key, int at, int secretAt) {
        return fold(key.getLong(at) ^ SECRET.getLong(secretAt), key.getLong(at + 8) ^ SECRET.getLong(secretAt + 8));
    }

    /** Returns the XOR of the two halves of the unsigned 128-bit product. */
    private static long fold(long a, long b) {
        return (Math.multiplyHigh(a, b) + (a >> 63 & b) + (b >> 63 & a)) ^ a * b;
    }

    private static long avalanche(long hash) {
        long mixed = (hash ^ hash >>> 37) * PRIME_MX1;
        return mixed ^ mixed >>> 32;
    }
}
