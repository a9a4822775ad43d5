package org.ashlar.tests;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.ResourceBundle;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.ashlar.client.Ashlar;
import org.ashlar.client.Attempt;
import org.ashlar.client.Consistency;
import org.ashlar.client.Entry;
import org.ashlar.client.Increment;
import org.ashlar.client.Keys;
import org.ashlar.client.OutcomeUnknownException;
import org.ashlar.client.Page;
import org.ashlar.client.SiblingsException;
import org.ashlar.client.Store;
import org.ashlar.client.StoreBuilder;
import org.ashlar.client.Table;

/** Runs the suite's commands on one store, and records what its hooks and its logger receive. */
final class Session implements System.Logger {
    /** The exception of the program's own functions and hooks. */
    static final class OwnException extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    // The entries outlive a store, so that a case can pass one to another store.
    private static final Map<String, Entry<?>> ENTRIES = new ConcurrentHashMap<>();
    private static final Map<String, byte[]> VALUES = new ConcurrentHashMap<>(); // the values that a `save` without one writes

    volatile OutcomeUnknownException lastUnknown;
    private final List<Object> events = Collections.synchronizedList(new ArrayList<>());
    private final List<Object> calls = Collections.synchronizedList(new ArrayList<>());
    private final List<Object> log = Collections.synchronizedList(new ArrayList<>());
    private final Store store;
    private final String merge;
    private volatile boolean hasIncremented;

    Session(Command options) {
        StoreBuilder builder = Ashlar.builder().nodes(String.join(",", options.list("nodes").toArray(new String[0])))
                .timeout(Duration.ofMillis(options.number("timeout_ms"))).datacentre(options.text("datacentre")).logger(this);
        if (options.has("consistency")) {
            builder.consistency(Consistency.valueOf(options.text("consistency")));
        }
        if (options.has("connections")) {
            builder.connections((int) options.number("connections"));
        }
        if (options.has("tls")) {
            builder.tlsDirectory(Path.of(options.text("tls")));
        }
        if (options.fields().get("addresses") instanceof Map<?, ?> given) {
            Map<String, String> addresses = new HashMap<>();
            given.forEach((advertised, reachable) -> addresses.put((String) advertised, (String) reachable));
            builder.addresses(addresses);
        }
        if (options.text("hooks").equals("fail")) {
            builder.onCall(attempt -> fail()).trace(Session::fail).around((call, table) -> (failure, timing) -> fail());
        } else {
            builder.onCall(this::record).trace(() -> options.text("trace"))
                    .around((call, table) -> (failure, timing) -> calls.add(List.of(call, table, failure.isPresent())));
        }
        merge = options.text("merge");
        store = builder.connect();
    }

    private static <T> T fail() {
        throw new OwnException();
    }

    private void record(Attempt attempt) {
        Map<String, Object> event = new HashMap<>(Map.of("call", attempt.call(), "table", attempt.table(), "node", attempt.node()));
        event.put("try", attempt.number());
        event.put("error", attempt.failed() ? attempt.code().number() : null);
        events.add(event);
    }

    /** Returns the command's result. It throws UnsupportedOperationException for a feature that the library or the language lacks. */
    Object run(Command command) {
        Table<byte[]> table = table(command);
        String key = command.key("key");
        Duration ttl = command.ttl();
        switch (command.text("do")) {
            case "close" -> store.close();
            case "ping" -> {
                if (command.has("timeout_ms")) {
                    store.ping(Duration.ofMillis(command.number("timeout_ms")));
                } else {
                    store.ping();
                }
            }
            case "put" -> {
                if (command.has("then") || !(command.fields().get("value") instanceof String)) {
                    throw new UnsupportedOperationException("values are typed, and a call blocks its thread");
                } else if (ttl == null) {
                    table.put(key, command.bytes("value"));
                } else {
                    table.put(key, command.bytes("value"), ttl);
                }
            }
            case "put_many" -> {
                Map<String, byte[]> values = new LinkedHashMap<>();
                for (Object item : command.list("items")) {
                    values.put(Command.keyOf(((List<?>) item).get(0)), Command.bytesOf(((List<?>) item).get(1)));
                }
                if (ttl == null) {
                    table.putMany(values);
                } else {
                    table.putMany(values, ttl);
                }
            }
            case "save" -> {
                byte[] value = valueToSave(command, key);
                ENTRIES.put(key, ttl == null ? table.save(ENTRIES.get(key), value) : table.save(ENTRIES.get(key), value, ttl));
            }
            case "create" -> remember(ttl == null ? table.create(key, command.bytes("value")) : table.create(key, command.bytes("value"), ttl));
            case "update" -> {
                Function<Optional<byte[]>, byte[]> append =
                        old -> command.flag("raise") ? fail() : Command.bytesOf(old.map(Session::textOf).orElse("") + command.text("add"));
                remember(ttl == null ? table.update(key, append) : table.update(key, append, ttl));
            }
            default -> {
                return query(command, table, key);
            }
        }
        return null;
    }

    /** Runs the commands that have a result. */
    private Object query(Command command, Table<byte[]> table, String key) {
        return switch (command.text("do")) {
            case "events" -> List.copyOf(events);
            case "calls" -> List.copyOf(calls);
            case "log" -> List.copyOf(log);
            case "get" -> get(command, table, key);
            case "get_many" -> table.getMany(command.keys()).stream().map(Session::describe).toList();
            case "save_if_unchanged" -> {
                byte[] value = valueToSave(command, key);
                Optional<Entry<byte[]>> saved = command.ttl() == null ? table.saveIfUnchanged(ENTRIES.get(key), value)
                        : table.saveIfUnchanged(ENTRIES.get(key), value, command.ttl());
                saved.ifPresent(entry -> ENTRIES.put(key, entry));
                yield saved.isPresent();
            }
            case "remove" -> {
                VALUES.remove(key);
                yield command.flag("entry") ? table.remove(ENTRIES.get(key)) : table.remove(key);
            }
            case "remove_many" -> table.removeMany(command.keys());
            case "remove_all" -> table.removeAll(command.range());
            case "count" -> table.count(command.range());
            case "scan" -> pairs(table.scan(command.range()));
            case "keys" -> table.keys(command.range()).map(Keys::toBytes).toList();
            case "page" -> {
                Page<byte[]> page = table.page(command.range(), command.has("after") ? command.text("after") : null);
                Map<String, Object> result = new HashMap<>(Map.of("entries", pairs(page.entries().stream())));
                result.put("next", page.next().orElse(null));
                yield result;
            }
            case "increment" -> Long.toString(table.increment(key, increment(command)).value());
            case "settle" -> hasIncremented ? lastUnknown.settleIncrement().<Object>map(counted -> Long.toString(counted.value())).orElse(false)
                    : lastUnknown.settle();
            case "operate", "merged" -> {
                if (!command.text("type").equals("counter")) {
                    throw new UnsupportedOperationException("the only CRDT is the counter");
                }
                yield command.has("steps") ? table.counter(key).add((Long) ((List<?>) command.list("steps").get(0)).get(1))
                        : table.counter(key).value();
            }
            default -> throw new UnsupportedOperationException("the library has no " + command.text("do"));
        };
    }

    private Table<byte[]> table(Command command) {
        Table<byte[]> table = store.table(command.has("table") ? command.text("table") : "t");
        table = switch (merge) {
            case "latest" -> table.withLatest();
            case "join" -> table.withMerge(all -> Command.bytesOf(String.join("+", all.stream().map(Session::textOf).sorted().toList())));
            case "fail" -> table.withMerge(all -> fail());
            default -> table;
        };
        table = command.has("consistency") ? table.withConsistency(Consistency.valueOf(command.text("consistency"))) : table;
        table = command.has("owners_only") ? table.withOwnersOnly(command.flag("owners_only")) : table;
        return command.has("timeout_ms") ? table.withTimeout(Duration.ofMillis(command.number("timeout_ms"))) : table;
    }

    private static Object get(Command command, Table<byte[]> table, String key) {
        Entry<byte[]> entry;
        try {
            entry = command.has("touch_s") ? table.touch(key, Duration.ofSeconds(command.number("touch_s"))) : table.get(key);
        } catch (SiblingsException e) {
            ENTRIES.put(key, e.entry());
            throw e;
        }
        remember(entry);
        Map<String, Object> result = describe(entry);
        if (command.has("default")) {
            result.put("or", entry.orElse(command.bytes("default")));
        }
        return result;
    }

    private static void remember(Entry<byte[]> entry) {
        ENTRIES.put(entry.key(), entry);
        VALUES.put(entry.key(), entry.orElse(new byte[0]));
    }

    private static byte[] valueToSave(Command command, String key) {
        if (command.has("value")) {
            VALUES.put(key, command.bytes("value"));
            return command.bytes("value");
        }
        return VALUES.getOrDefault(key, new byte[0]);
    }

    private Increment increment(Command command) {
        hasIncremented = true;
        try {
            Increment increment = Increment.by(command.has("by") ? Long.parseLong(command.text("by")) : 1);
            increment = command.has("min") ? increment.min(Long.parseLong(command.text("min"))) : increment;
            increment = command.has("max") ? increment.max(Long.parseLong(command.text("max"))) : increment;
            return command.has("ttl_s") ? increment.ttl(command.ttl()) : increment;
        } catch (NumberFormatException e) {
            throw new UnsupportedOperationException("the compiler refuses a number beyond 64 bits");
        }
    }

    private static Map<String, Object> describe(Entry<byte[]> entry) {
        Map<String, Object> result = new HashMap<>();
        result.put("exists", entry.exists());
        result.put("value", entry.orElse(null));
        result.put("degraded", entry.isDegraded());
        entry.written().ifPresent(time -> result.put("written_ms", time.toEpochMilli()));
        entry.expires().ifPresent(time -> result.put("expires_ms", time.toEpochMilli()));
        return result;
    }

    private static Object pairs(Stream<Entry<byte[]>> entries) {
        return entries.map(entry -> List.of(Keys.toBytes(entry.key()), entry.value())).toList();
    }

    private static String textOf(byte[] bytes) {
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }

    @Override
    public String getName() {
        return "suite";
    }

    @Override
    public boolean isLoggable(Level level) {
        return true;
    }

    @Override
    public void log(Level level, ResourceBundle bundle, String message, Throwable cause) {
        log.add(message);
    }

    @Override
    public void log(Level level, ResourceBundle bundle, String format, Object... arguments) {
        log.add(format);
    }
}
