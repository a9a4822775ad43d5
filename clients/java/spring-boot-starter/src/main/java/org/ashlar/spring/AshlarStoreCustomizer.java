package org.ashlar.spring;

import org.ashlar.client.StoreBuilder;

/** A bean of this type adjusts the auto-configured store after the properties have been applied, for example to add hooks. */
@FunctionalInterface
public interface AshlarStoreCustomizer {
    /** Changes the options of the store. */
    void customize(StoreBuilder builder);
}
