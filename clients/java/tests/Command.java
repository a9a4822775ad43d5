package org.ashlar.tests;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.ashlar.client.Keys;
import org.ashlar.client.Range;

/** One command of the shared client suite. In its keys and values, each character stands for one byte. */
record Command(Map<?, ?> fields) {
    static byte[] bytesOf(Object text) {
        return ((String) text).getBytes(StandardCharsets.ISO_8859_1);
    }

    static String keyOf(Object text) {
        return Keys.fromBytes(bytesOf(text));
    }

    boolean has(String name) {
        return fields.get(name) != null;
    }

    boolean flag(String name) {
        return Boolean.TRUE.equals(fields.get(name));
    }

    String text(String name) {
        return has(name) ? fields.get(name).toString() : "";
    }

    long number(String name) {
        return has(name) ? (Long) fields.get(name) : 0;
    }

    byte[] bytes(String name) {
        return bytesOf(text(name));
    }

    String key(String name) {
        return keyOf(text(name));
    }

    List<?> list(String name) {
        return (List<?>) fields.get(name);
    }

    List<String> keys() {
        return list("keys").stream().map(Command::keyOf).toList();
    }

    /** Returns null if the command has no TTL. */
    Duration ttl() {
        return has("ttl_s") ? Duration.ofSeconds(number("ttl_s")) : null;
    }

    Range range() {
        Range range = Range.prefix(key("prefix")).from(key("from_key")).to(key("to_key"));
        range = flag("reverse") ? range.reversed() : range;
        return has("limit") ? range.limit((int) number("limit")) : range;
    }
}
