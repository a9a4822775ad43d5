package org.ashlar.spring;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.ashlar.client.Values;
import org.ashlar.spring.SessionRecord.Field;
import org.ashlar.spring.SessionRecord.State;

/**
 * The stored form of a {@link SessionRecord}, before {@link Compression}. It begins with a letter for the state. A live session continues
 * with its floor and its fields, each with a name, a timestamp, a length (-1 for a tombstone) and a value. An end marker continues with
 * its successors. Merging and ending a session therefore need none of the application's classes.
 */
final class SessionFormat implements Values<SessionRecord> {
    private static final int TOMBSTONE = -1;

    private final RepeatedWarning unreadable;

    SessionFormat(RepeatedWarning unreadable) {
        this.unreadable = unreadable;
    }

    @Override
    public byte[] encode(SessionRecord record) throws IOException {
        return bytesOf(record);
    }

    static int storedBytes(SessionRecord record) {
        try {
            return bytesOf(record).length;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static byte[] bytesOf(SessionRecord record) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        if (record.isLive()) {
            out.writeByte('S');
            out.writeLong(record.floor());
            for (Map.Entry<String, Field> field : record.fields().entrySet()) {
                ByteBuffer value = field.getValue().value();
                out.writeUTF(field.getKey());
                out.writeLong(field.getValue().timestamp());
                out.writeInt(value == null ? TOMBSTONE : value.capacity());
                out.write(value == null ? new byte[0] : value.array());
            }
        } else {
            out.writeByte(record.state() == State.MOVED ? 'M' : 'E');
            for (String id : record.successors()) {
                out.writeUTF(id);
            }
        }
        return Compression.pack(bytes.toByteArray());
    }

    @Override
    public SessionRecord decode(byte[] data) {
        try {
            DataInputStream in = new DataInputStream(new ByteArrayInputStream(Compression.unpack(data)));
            return switch (in.readByte()) {
                case 'S' -> readSession(in);
                case 'M' -> readMarker(State.MOVED, in);
                case 'E' -> readMarker(State.LOGGED_OUT, in);
                default -> throw new IOException("the value is not a session");
            };
        } catch (IOException e) {
            unreadable.log(e);
            return SessionRecord.ABSENT;
        }
    }

    private static SessionRecord readSession(DataInputStream in) throws IOException {
        long floor = in.readLong();
        Map<String, Field> fields = new TreeMap<>();
        while (in.available() > 0) {
            String name = in.readUTF();
            long timestamp = in.readLong();
            int length = in.readInt();
            if (length < TOMBSTONE || length > in.available()) {
                throw new IOException("a field has the invalid length " + length);
            }
            fields.put(name, new Field(timestamp, length == TOMBSTONE ? null : ByteBuffer.wrap(in.readNBytes(length))));
        }
        for (String name : SessionValues.REQUIRED) {
            Field field = fields.get(name);
            if (field == null || field.value() == null || field.value().capacity() != Long.BYTES) {
                throw new IOException("the field '" + name + "' is missing or invalid");
            }
        }
        return new SessionRecord(State.LIVE, fields, floor, List.of());
    }

    private static SessionRecord readMarker(State state, DataInputStream in) throws IOException {
        List<String> successors = new ArrayList<>();
        while (in.available() > 0 && successors.size() < SessionRecord.MAX_SUCCESSORS) {
            successors.add(in.readUTF());
        }
        return new SessionRecord(state, Map.of(), 0, successors);
    }
}
