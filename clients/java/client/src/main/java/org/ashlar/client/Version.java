package org.ashlar.client;

import java.net.ProtocolException;
import java.util.Arrays;

/** One stored version of a key. The times count from 1970, and {@code expiresMicros} is 0 if the value has no TTL. */
record Version(byte[] value, long writtenMicros, long expiresMicros, String kind) {
    static Version read(WireReader in) throws ProtocolException {
        byte[] value = Response.EMPTY;
        long written = 0;
        long expires = 0;
        String kind = "";
        for (int id; (id = in.field()) != 0;) {
            switch (id) {
                case Api.VERSION_VALUE_VALUE -> value = in.bytes();
                case Api.VERSION_VALUE_WRITTEN_US -> written = in.i64();
                case Api.VERSION_VALUE_EXPIRES_US -> expires = in.i64();
                case Api.VERSION_VALUE_KIND -> kind = in.text();
                default -> in.skip();
            }
        }
        return new Version(value, written, expires, kind);
    }

    /** Ties are broken by value, so that every client picks the same sibling. */
    boolean isLaterThan(Version other) {
        return writtenMicros == other.writtenMicros ? Arrays.compareUnsigned(value, other.value) > 0 : writtenMicros > other.writtenMicros;
    }
}
