package org.ashlar.spring;

import java.io.IOException;
import java.io.ObjectInputFilter;

/** Converts session attributes and cached values to bytes and back. A bean of this type replaces Java serialization. */
public interface AshlarSerializer {
    /** Returns the bytes for a value, which is never null. */
    byte[] serialize(Object value) throws IOException;

    /** Returns the value for these bytes. If it throws, the session or the cached value counts as missing. */
    Object deserialize(byte[] data) throws IOException, ClassNotFoundException;

    /** Returns Java serialization with this class loader. The filter may be null, and applies in addition to the JVM's own. */
    static AshlarSerializer java(ClassLoader classLoader, ObjectInputFilter filter) {
        return new JavaSerializer(classLoader, filter);
    }
}
