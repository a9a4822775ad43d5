package org.ashlar.spring;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import org.ashlar.client.AshlarException;
import org.ashlar.client.Store;
import org.ashlar.spring.TableProbe.Role;
import org.springframework.beans.factory.ListableBeanFactory;

/**
 * The result of a health check. The status is {@code UP} only if a node has responded and each configured table has passed its
 * {@link TableProbe}. An outage of only some keys appears in the details but leaves the status {@code UP}, because every instance of the
 * application sees the same outage, and taking them all out of service would also fail the users whose keys are available.
 */
record HealthReport(String status, Map<String, String> details) {
    // The tables are probed in parallel, so that a partial outage does not cost one timeout for each.
    private static final Executor NEW_THREAD = task -> {
        Thread thread = new Thread(task, "ashlar-health");
        thread.setDaemon(true);
        thread.start();
    };

    static HealthReport of(Store store, AshlarProperties properties, ListableBeanFactory beans) {
        Map<String, String> details = new LinkedHashMap<>();
        try {
            store.ping();
        } catch (AshlarException e) {
            return new HealthReport("DOWN", Map.of("error", e.getMessage()));
        }
        Map<Role, CompletableFuture<Integer>> probes = new LinkedHashMap<>();
        for (Role role : Role.values()) {
            String name = role.tableIn(properties);
            if (name != null && !role.isSwitchedOff(beans)) {
                details.put(role.detail, name);
                probes.put(role, CompletableFuture.supplyAsync(new TableProbe(store.table(name), role)::run, NEW_THREAD));
            }
        }
        probes.forEach((role, probe) -> {
            try {
                int unavailable = probe.join();
                if (unavailable > 0) {
                    details.put(role.detail + "Unavailable", unavailable + " of " + TableProbe.KEYS + " sampled keys");
                }
            } catch (CompletionException e) {
                details.putIfAbsent("error", role.detail + ": " + e.getCause().getMessage());
            }
        });
        return new HealthReport(details.containsKey("error") ? "DOWN" : "UP", details);
    }
}
