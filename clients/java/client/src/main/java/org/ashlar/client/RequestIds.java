package org.ashlar.client;

import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.util.concurrent.atomic.AtomicLong;

/** Generates the IDs by which nodes recognise the retry of a write. */
final class RequestIds {
    private static final long STEP = 0x9E3779B97F4A7C15L; // It is odd, so the sequence repeats only after 2^64 IDs.
    // Only the start is drawn from SecureRandom, which takes a lock and a system call.
    private static final AtomicLong SEQUENCE = new AtomicLong(new SecureRandom().nextLong());

    private RequestIds() {}

    /** An ID begins with the time, from which a serial table can tell whether an unknown ID is new or may have been forgotten. */
    static byte[] next() {
        return ByteBuffer.allocate(16).putLong(System.currentTimeMillis() << 16 | 'm' << 8 | 's').putLong(SEQUENCE.addAndGet(STEP)).array();
    }
}
