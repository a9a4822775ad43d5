package org.ashlar.spring;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;

/** Compresses large values, so that more fits into the default limit of 10 KiB. A first byte says whether the rest is compressed. */
final class Compression {
    private static final byte PLAIN = 1;
    private static final byte DEFLATED = 2;
    private static final int MIN_BYTES = 1024;
    private static final int MAX_EXPANDED_BYTES = 16 << 20;

    private Compression() {}

    static byte[] pack(byte[] data) throws IOException {
        ByteArrayOutputStream packed = new ByteArrayOutputStream();
        // A value that unpack() would refuse is left uncompressed, so that the nodes reject it as too large.
        if (data.length >= MIN_BYTES && data.length <= MAX_EXPANDED_BYTES) {
            packed.write(DEFLATED);
            try (OutputStream out = new DeflaterOutputStream(packed)) {
                out.write(data);
            }
            if (packed.size() <= data.length) {
                return packed.toByteArray();
            }
            packed.reset();
        }
        packed.write(PLAIN);
        packed.write(data);
        return packed.toByteArray();
    }

    static byte[] unpack(byte[] packed) throws IOException {
        if (packed.length == 0 || packed[0] != PLAIN && packed[0] != DEFLATED) {
            throw new IOException("the value was written by another program");
        }
        if (packed[0] == PLAIN) {
            return Arrays.copyOfRange(packed, 1, packed.length);
        }
        try (InputStream in = new InflaterInputStream(new ByteArrayInputStream(packed, 1, packed.length - 1))) {
            byte[] data = in.readNBytes(MAX_EXPANDED_BYTES);
            if (in.read() >= 0) {
                throw new IOException("the value expands to more than " + MAX_EXPANDED_BYTES + " bytes");
            }
            return data;
        }
    }
}
