package org.ashlar.client;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/** Encodes requests in the subset of Thrift's framed binary protocol that the API needs. */
final class WireWriter {
    private static final int INITIAL_BYTES = 512;
    private static final int KEPT_BYTES = 64 << 10;
    private static final int MAX_BYTES = 1 << 30;
    private static final int CALL = 0x80010001;

    private ByteBuffer buffer = ByteBuffer.allocate(INITIAL_BYTES);

    /** Starts a request. Write the fields of its struct next, and then call {@link #end}. */
    void begin(Method method, int sequence) {
        buffer.clear().putInt(0).putInt(CALL);
        element(method.encodedName);
        buffer.putInt(sequence);
        struct(1);
    }

    void end() {
        stop();
        stop();
        buffer.putInt(0, buffer.position() - Integer.BYTES);
    }

    byte[] array() {
        return buffer.array();
    }

    int size() {
        return buffer.position();
    }

    /** Frees the memory of a large request, so that an idle connection does not keep it. */
    void shrink() {
        if (buffer.capacity() > KEPT_BYTES) {
            buffer = ByteBuffer.allocate(INITIAL_BYTES);
        }
    }

    void struct(int id) {
        header(WireReader.STRUCT, id);
    }

    void stop() {
        reserve(1).put((byte) 0);
    }

    /** Writes a boolean field only if it is true. */
    void flag(int id, boolean value) {
        if (value) {
            bool(id, true);
        }
    }

    void bool(int id, boolean value) {
        header(WireReader.BOOL, id).put((byte) (value ? 1 : 0));
    }

    void i32(int id, int value) {
        header(WireReader.I32, id).putInt(value);
    }

    void i64(int id, long value) {
        header(WireReader.I64, id).putLong(value);
    }

    void text(int id, String value) {
        bytes(id, value.getBytes(StandardCharsets.UTF_8));
    }

    void bytes(int id, byte[] value) {
        header(WireReader.STRING, id);
        element(value);
    }

    void bytesUnlessEmpty(int id, byte[] value) {
        if (value.length > 0) {
            bytes(id, value);
        }
    }

    void list(int id, byte type, int size) {
        header(WireReader.LIST, id).put(type).putInt(size);
    }

    /** Writes a string without a field header, as in a list. */
    void element(byte[] value) {
        reserve((long) Integer.BYTES + value.length).putInt(value.length).put(value);
    }

    /** Writes a field header, and reserves room for a value of a fixed size. */
    private ByteBuffer header(byte type, int id) {
        return reserve(3 + Long.BYTES).put(type).putShort((short) id);
    }

    private ByteBuffer reserve(long size) {
        if (buffer.remaining() < size) {
            long needed = buffer.position() + size;
            if (needed > MAX_BYTES) {
                throw new RejectedException("the request has more than " + MAX_BYTES + " bytes, which no node accepts");
            }
            buffer = ByteBuffer.allocate((int) Math.min(MAX_BYTES, Math.max(needed + INITIAL_BYTES, 2L * buffer.capacity()))).put(buffer.flip());
        }
        return buffer;
    }
}
