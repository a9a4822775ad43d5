package org.ashlar.client;

import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** Decodes a response in Thrift's binary protocol. It skips unknown fields, and checks each length before it allocates. */
final class WireReader {
    static final byte BOOL = 2;
    static final byte I32 = 8;
    static final byte I64 = 10;
    static final byte STRING = 11;
    static final byte STRUCT = 12;
    static final byte LIST = 15;
    private static final byte BYTE = 3;
    private static final byte DOUBLE = 4;
    private static final byte I16 = 6;
    private static final byte MAP = 13;
    private static final byte SET = 14;
    private static final int REPLY = 0x80010002;
    private static final int EXCEPTION = 0x80010003;
    private static final int MAX_DEPTH = 64;

    /** Reads the fields of one struct. */
    @FunctionalInterface
    interface Struct<T> {
        T read(WireReader in) throws ProtocolException;
    }

    /** The outcome of a request. Exactly one component is not null. */
    record Reply<T>(T result, NodeError error) {}

    private final ByteBuffer data;
    private byte type; // the type of the next value
    private int depth; // the nesting depth of the value that is being skipped

    WireReader(ByteBuffer frame) {
        data = frame;
    }

    /** Decodes a whole frame, without its length prefix. */
    <T> Reply<T> reply(int sequence, Struct<T> success) throws ProtocolException {
        int kind = require(Integer.BYTES).getInt();
        advance(require(Integer.BYTES).getInt());
        int received = require(Integer.BYTES).getInt();
        if (received != sequence) {
            throw new ProtocolException("received the response to request " + received + " instead of " + sequence);
        }
        Reply<T> reply = null;
        while ((type = require(1).get()) != 0) {
            int id = require(Short.BYTES).getShort();
            if (kind == REPLY && id == 0 && type == STRUCT) {
                reply = new Reply<>(success.read(this), null);
            } else if (kind == REPLY && id == 1 && type == STRUCT) {
                reply = new Reply<>(null, Response.readError(this));
            } else if (kind == EXCEPTION && id == 1 && type == STRING) {
                String detail = "the node runs an older release that does not support this call: " + text();
                reply = new Reply<>(null, new NodeError(ErrorCode.UNSUPPORTED, "", detail, 0, false, 0, null));
            } else {
                skip();
            }
        }
        if (reply == null || data.hasRemaining()) {
            throw malformed();
        }
        return reply;
    }

    /** Returns the ID of a struct's next field, whose value must then be read or skipped. It returns 0 after the last field. */
    int field() throws ProtocolException {
        while ((type = require(1).get()) != 0) {
            int id = require(Short.BYTES).getShort();
            if (id > 0) {
                return id;
            }
            skip();
        }
        return 0;
    }

    boolean flag() throws ProtocolException {
        return expect(BOOL, 1).get() != 0;
    }

    int i32() throws ProtocolException {
        return expect(I32, Integer.BYTES).getInt();
    }

    long i64() throws ProtocolException {
        return expect(I64, Long.BYTES).getLong();
    }

    byte[] bytes() throws ProtocolException {
        int size = expect(STRING, Integer.BYTES).getInt();
        require(size);
        byte[] value = new byte[size];
        data.get(value);
        return value;
    }

    String text() throws ProtocolException {
        return new String(bytes(), StandardCharsets.UTF_8);
    }

    void beginStruct() throws ProtocolException {
        expect(STRUCT, 0);
    }

    <T> List<T> structs(Struct<T> element) throws ProtocolException {
        byte elementType = expect(LIST, 1 + Integer.BYTES).get();
        int size = data.getInt();
        if (size < 0 || size > 0 && elementType != STRUCT) {
            throw malformed();
        }
        List<T> all = new ArrayList<>(Math.min(size, 1024));
        while (all.size() < size) {
            all.add(element.read(this));
        }
        return all;
    }

    /** Skips the remaining fields of a struct, and returns this reader. */
    WireReader skipFields() throws ProtocolException {
        while (field() != 0) {
            skip();
        }
        return this;
    }

    void skip() throws ProtocolException {
        if (++depth > MAX_DEPTH) {
            throw malformed();
        }
        switch (type) {
            case BOOL, BYTE -> advance(1);
            case I16 -> advance(Short.BYTES);
            case I32 -> advance(Integer.BYTES);
            case I64, DOUBLE -> advance(Long.BYTES);
            case STRING -> advance(require(Integer.BYTES).getInt());
            case STRUCT -> skipFields();
            case LIST, SET -> skipElements(require(1).get());
            case MAP -> skipElements(require(2).get(), data.get());
            default -> throw malformed();
        }
        depth--;
    }

    private void skipElements(byte... types) throws ProtocolException {
        for (int left = require(Integer.BYTES).getInt(); left > 0; left--) {
            for (byte elementType : types) {
                type = elementType;
                skip();
            }
        }
    }

    private void advance(int size) throws ProtocolException {
        require(size).position(data.position() + size);
    }

    private ByteBuffer expect(byte wanted, int size) throws ProtocolException {
        if (type != wanted) {
            throw malformed();
        }
        return require(size);
    }

    private ByteBuffer require(int size) throws ProtocolException {
        if (size < 0 || size > data.remaining()) {
            throw malformed();
        }
        return data;
    }

    private static ProtocolException malformed() {
        return new ProtocolException("malformed response");
    }
}
