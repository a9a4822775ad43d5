package org.ashlar.spring;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.ashlar.client.AshlarException;
import org.ashlar.client.Consistency;
import org.ashlar.client.Store;
import org.ashlar.client.Table;

/**
 * The result of a health check. The status is {@code UP} only if a node has responded, and each configured table has served a read and has
 * a suitable resolver. The check ends at the first failure, so that an outage costs only one timeout.
 */
record HealthReport(String status, Map<String, String> details) {
    private static final String PROBE_KEY = KeyNames.prefix("health");

    static HealthReport of(Store store, AshlarProperties properties) {
        Map<String, String> details = new LinkedHashMap<>();
        try {
            store.ping();
            probe(store, "sessionTable", properties.session().table(), SessionTable::requireDefaultResolver, details);
            probe(store, "sessionIndexTable", properties.session().indexTable(), table -> {}, details);
            probe(store, "cacheTable", properties.cache().table(), table -> {}, details);
            probe(store, "lockTable", properties.lock().table(), HealthReport::requireSerial, details);
            return new HealthReport("UP", details);
        } catch (AshlarException | IllegalStateException e) {
            details.put("error", e.getMessage());
            return new HealthReport("DOWN", details);
        }
    }

    private static void probe(Store store, String role, String name, Consumer<Table<?>> checkResolver, Map<String, String> details) {
        if (name != null) {
            details.put(role, name);
            Table<?> table = store.table(name);
            Table<?> withOwnLevel = table.withConsistency(Consistency.DEFAULT); // A serial table rejects other levels.
            checkResolver.accept(withOwnLevel);
            (withOwnLevel.isSerial() ? withOwnLevel : table).exists(PROBE_KEY);
        }
    }

    private static void requireSerial(Table<?> table) {
        if (!table.isSerial()) {
            throw new IllegalStateException("locks need a serial table, and " + table.name()
                    + " is not one: create one with `ashlar table create NAME --resolver serial`");
        }
    }
}
