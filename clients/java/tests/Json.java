package org.ashlar.tests;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The subset of JSON that the shared client suite uses. All numbers are integers. */
final class Json {
    private final String text;
    private int at;

    private Json(String text) {
        this.text = text;
    }

    static Object parse(String text) {
        return new Json(text).value();
    }

    private char peek() {
        while (" ,:".indexOf(text.charAt(at)) >= 0) {
            at++;
        }
        return text.charAt(at);
    }

    private Object value() {
        char first = peek();
        int start = at++;
        if (first == '{') {
            Map<Object, Object> object = new LinkedHashMap<>();
            while (peek() != '}') {
                object.put(value(), value());
            }
            at++;
            return object;
        } else if (first == '[') {
            List<Object> array = new ArrayList<>();
            while (peek() != ']') {
                array.add(value());
            }
            at++;
            return array;
        } else if (first == '"') {
            return string();
        }
        while (Character.isLetterOrDigit(text.charAt(at))) {
            at++;
        }
        String word = text.substring(start, at);
        return switch (word) {
            case "null" -> null;
            case "true", "false" -> Boolean.valueOf(word);
            default -> Long.valueOf(word);
        };
    }

    private String string() {
        StringBuilder out = new StringBuilder();
        for (char c; (c = text.charAt(at++)) != '"';) {
            if (c != '\\') {
                out.append(c);
            } else if (text.charAt(at) == 'u') {
                out.append((char) Integer.parseInt(text, at + 1, at + 5, 16));
                at += 5;
            } else {
                out.append("\b\f\n\r\t\"\\/".charAt("bfnrt\"\\/".indexOf(text.charAt(at++))));
            }
        }
        return out.toString();
    }

    /** Appends a value. A byte array becomes a string with one character for each byte. */
    static StringBuilder write(StringBuilder out, Object value) {
        String separator = "";
        if (value instanceof Map<?, ?> object) {
            out.append('{');
            for (Map.Entry<?, ?> field : object.entrySet()) {
                write(write(out.append(separator), field.getKey()).append(':'), field.getValue());
                separator = ",";
            }
            return out.append('}');
        } else if (value instanceof Collection<?> array) {
            out.append('[');
            for (Object element : array) {
                write(out.append(separator), element);
                separator = ",";
            }
            return out.append(']');
        } else if (value instanceof byte[] bytes) {
            return write(out, new String(bytes, StandardCharsets.ISO_8859_1));
        } else if (value instanceof String string) {
            out.append('"');
            for (char c : string.toCharArray()) {
                if (c < ' ' || c > '~' || c == '"' || c == '\\') {
                    out.append("\\u").append(HexFormat.of().toHexDigits(c));
                } else {
                    out.append(c);
                }
            }
            return out.append('"');
        }
        return out.append(value);
    }
}
