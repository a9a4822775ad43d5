package org.ashlar.spring;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.ObjectInputFilter;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import org.springframework.core.ConfigurableObjectInputStream;

/** Java serialization with the application's class loader, which differs from the starter's own under Spring Boot's DevTools. */
record JavaSerializer(ClassLoader classLoader, ObjectInputFilter filter) implements AshlarSerializer {
    @Override
    public byte[] serialize(Object value) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (ObjectOutputStream out = new ObjectOutputStream(bytes)) {
            out.writeObject(value);
        }
        return bytes.toByteArray();
    }

    @Override
    public Object deserialize(byte[] data) throws IOException, ClassNotFoundException {
        try (ObjectInputStream in = new ConfigurableObjectInputStream(new ByteArrayInputStream(data), classLoader)) {
            if (filter != null) {
                in.setObjectInputFilter(ObjectInputFilter.merge(filter, in.getObjectInputFilter()));
            }
            return in.readObject();
        }
    }
}
