package org.ashlar.client;

/**
 * The entry point of the library.
 *
 * <pre>{@code
 * try (Store store = Ashlar.connect("db1,db2,db3")) {
 *     Table<String> carts = store.table("carts", Values.text());
 *     carts.update("ann", cart -> cart.orElse("") + "tea\n");
 * }
 * }</pre>
 */
public final class Ashlar {
    /** The release of Ashlar that this library belongs to. */
    public static final String VERSION = "1.0.0";

    private Ashlar() {}

    /** Returns a store for the nodes in {@code ASHLAR_ENDPOINTS}, or else for 127.0.0.1. It connects on first use. */
    public static Store connect() {
        return builder().connect();
    }

    /** Returns a store for the cluster of these nodes, such as {@code "db1,db2:7311"}. It connects on first use. */
    public static Store connect(String nodes) {
        return builder().nodes(nodes).connect();
    }

    /** Returns a builder for a store with other options than the defaults. */
    public static StoreBuilder builder() {
        return new StoreBuilder();
    }
}
