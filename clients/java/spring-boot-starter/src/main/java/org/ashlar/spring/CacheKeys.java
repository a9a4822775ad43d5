package org.ashlar.spring;

import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.Buffer;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collection;
import java.util.Date;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.springframework.cache.interceptor.SimpleKey;
import org.springframework.util.ReflectionUtils;

/**
 * Converts cache keys to text that is the same in every process. Composite keys are taken apart and their parts are escaped, because their
 * {@code toString} is ambiguous: the arguments ("a, b", "c") and ("a", "b, c") would share a cached result. Each kind of composite
 * except a list begins with a backslash and a letter, which escaped text never contains.
 */
final class CacheKeys {
    private static final Pattern SPECIAL = Pattern.compile("[\\\\,\\[\\]]");
    private static final Field SIMPLE_KEY_PARAMETERS = ReflectionUtils.findField(SimpleKey.class, "params");

    private CacheKeys() {}

    /**
     * Returns the text for a key, or its hash if the text is long.
     *
     * @throws IllegalArgumentException if the key or one of its parts has only the default {@code toString}
     */
    static String toText(Object key) {
        String text = encode(key);
        return KeyNames.isStorable(text) ? text : "\\#" + KeyNames.hash(text);
    }

    private static String encode(Object key) {
        if (key == null) {
            return "\\0";
        } else if (key instanceof CharSequence || key instanceof Number) {
            return escape(key.toString());
        } else if (key.getClass() == SimpleKey.class) {
            return "\\k" + joinArray(read(SIMPLE_KEY_PARAMETERS, key));
        } else if (key.getClass().isArray()) {
            return "\\a" + joinArray(key);
        } else if (key instanceof Set<?> set) {
            return "\\s" + join(set.stream().map(CacheKeys::encode).sorted());
        } else if (key instanceof Collection<?> collection) {
            return join(collection.stream().map(CacheKeys::encode));
        } else if (key instanceof Map<?, ?> map) {
            return "\\m" + join(map.entrySet().stream().map(CacheKeys::encode).sorted());
        } else if (key instanceof Map.Entry<?, ?> entry) {
            return "\\e" + join(Stream.of(encode(entry.getKey()), encode(entry.getValue())));
        } else if (key instanceof Optional<?> optional) {
            return "\\o" + join(optional.stream().map(CacheKeys::encode));
        } else if (key instanceof ByteBuffer buffer) {
            byte[] bytes = new byte[buffer.remaining()];
            buffer.duplicate().get(bytes);
            return "\\b" + HexFormat.of().formatHex(bytes);
        } else if (key instanceof Buffer) {
            throw new IllegalArgumentException("a " + key.getClass().getName() + " cannot be part of a cache key, because its toString omits "
                    + "its content: use an array");
        } else if (key instanceof Date date) {
            return instantOf(date).toString(); // Its toString drops the milliseconds and depends on the time zone.
        }
        return encodeObject(key);
    }

    private static String encodeObject(Object key) {
        Class<?> type = key.getClass();
        Method toString = ReflectionUtils.findMethod(type, "toString");
        if (toString.getDeclaringClass() == Object.class) {
            throw new IllegalArgumentException("a " + type.getName() + " cannot be part of a cache key, because its text differs for each "
                    + "instance: override toString, or choose the key with @Cacheable(key = ...)");
        }
        if (type.isRecord() && Modifier.isFinal(toString.getModifiers())) { // The toString that the compiler generates is final.
            return escape(type.getName()) + join(Arrays.stream(type.getRecordComponents())
                    .map(component -> encode(read(ReflectionUtils.findField(type, component.getName()), key))));
        }
        return escape(key.toString());
    }

    private static Instant instantOf(Date date) {
        try {
            return date.toInstant(); // This includes the nanoseconds of a java.sql.Timestamp.
        } catch (UnsupportedOperationException e) {
            return Instant.ofEpochMilli(date.getTime());
        }
    }

    private static String joinArray(Object array) {
        return join(IntStream.range(0, Array.getLength(array)).mapToObj(i -> encode(Array.get(array, i))));
    }

    private static Object read(Field field, Object owner) {
        ReflectionUtils.makeAccessible(field);
        return ReflectionUtils.getField(field, owner);
    }

    private static String join(Stream<String> parts) {
        // Each part is terminated rather than separated, so that an empty list differs from a list with one empty string.
        return parts.map(part -> part + ",").collect(Collectors.joining("", "[", "]"));
    }

    private static String escape(String text) {
        return SPECIAL.matcher(text).replaceAll("\\\\$0");
    }
}
