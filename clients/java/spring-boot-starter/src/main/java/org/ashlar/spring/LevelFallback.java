package org.ashlar.spring;

import java.util.function.Function;
import org.ashlar.client.Consistency;
import org.ashlar.client.Reasons;
import org.ashlar.client.RejectedException;
import org.ashlar.client.Table;

/** Uses a table at the store's consistency level, or at the default level once the table has refused that because it is serial. */
final class LevelFallback {
    private volatile Table<byte[]> table;

    LevelFallback(Table<byte[]> table) {
        this.table = table;
    }

    Table<byte[]> table() {
        return table;
    }

    <R> R call(Function<Table<byte[]>, R> call) {
        try {
            return call.apply(table);
        } catch (RejectedException e) {
            if (!e.reason().equals(Reasons.QUORUM_REQUIRED)) {
                throw e;
            }
            table = table.withConsistency(Consistency.DEFAULT);
            return call.apply(table);
        }
    }
}
