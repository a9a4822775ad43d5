package org.ashlar.client;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;

/**
 * The options of a {@link Store}. All of them are optional, and an invalid one throws {@link RejectedException}.
 *
 * <p>Unless TLS is configured here, the certificates come from the environment variable {@code ASHLAR_TLS_BUNDLE}, or else from the
 * directory in {@code ASHLAR_TLS_DIR}. Without either, connections are not encrypted.
 */
public final class StoreBuilder {
    private String nodes;
    private long timeout = 2 * Time.SECOND;
    private Consistency consistency = Consistency.DEFAULT;
    private Boolean ownersOnly;
    private String datacentre = "";
    private int connections = 64;
    private Function<Log, Supplier<SSLContext>> tls = Tls::fromEnvironment;
    private Consumer<SSLParameters> tlsParameters = parameters -> {};
    private Map<String, String> addresses = Map.of();
    private Consumer<Attempt> onCall;
    private Supplier<String> trace;
    private CallObserver around;
    private System.Logger logger;

    StoreBuilder() {}

    /**
     * Sets the nodes to contact first, separated by commas. The store learns the others from them. The default port is 7311, and a host
     * name may resolve to several nodes. The default is {@code ASHLAR_ENDPOINTS}, or else 127.0.0.1.
     */
    public StoreBuilder nodes(String nodes) {
        this.nodes = Objects.requireNonNull(nodes, "nodes");
        return this;
    }

    /** Sets the time for a call, including its retries. The default is two seconds, and the maximum is a minute. */
    public StoreBuilder timeout(Duration timeout) {
        this.timeout = Deadline.checkedTimeout(timeout);
        return this;
    }

    /** Sets the consistency level for all tables. The default is each table's own setting. */
    public StoreBuilder consistency(Consistency consistency) {
        this.consistency = Objects.requireNonNull(consistency, "consistency");
        return this;
    }

    /** Sets whether only replicas count towards a quorum, and no fallback nodes. The default is each table's own setting. */
    public StoreBuilder ownersOnly(boolean ownersOnly) {
        this.ownersOnly = ownersOnly;
        return this;
    }

    /**
     * Sets the data centre whose nodes are tried first. The default is that of the first node that responds. Calls throw
     * {@link RejectedException} until the store has seen a member of the cluster in this data centre.
     */
    public StoreBuilder datacentre(String datacentre) {
        this.datacentre = Objects.requireNonNull(datacentre, "datacentre");
        return this;
    }

    /** Sets the maximum number of connections to each node, 64 by default. Each serves one call at a time, and further calls wait. */
    public StoreBuilder connections(int connections) {
        if (connections < 1) {
            throw new RejectedException("the number of connections must be at least 1, not " + connections);
        }
        this.connections = connections;
        return this;
    }

    /**
     * Enables TLS with the PEM files that {@code ashlar cert client} or cert-manager has written to a directory. The files are checked
     * again for each new connection, so they can be renewed while the program runs.
     */
    public StoreBuilder tlsDirectory(Path directory) {
        Objects.requireNonNull(directory, "directory");
        tls = log -> new TlsDirectory(directory, log);
        return this;
    }

    /** Enables TLS with this context. The store verifies that a node's certificate matches its host name. */
    public StoreBuilder sslContext(SSLContext context) {
        Objects.requireNonNull(context, "context");
        return sslContext(() -> context);
    }

    /** Enables TLS with a context that can change. The supplier is called for each new connection, on a thread of the store. */
    public StoreBuilder sslContext(Supplier<SSLContext> contexts) {
        Objects.requireNonNull(contexts, "contexts");
        tls = log -> contexts;
        return this;
    }

    /** Sets a function that adjusts the parameters of each new TLS connection, such as its protocols. Host names are verified regardless. */
    public StoreBuilder sslParameters(Consumer<SSLParameters> adjust) {
        tlsParameters = Objects.requireNonNull(adjust, "adjust");
        return this;
    }

    /** Maps the addresses that nodes advertise to reachable ones, such as {@code 10.0.0.1:7311} to {@code localhost:17311}. */
    public StoreBuilder addresses(Map<String, String> addresses) {
        this.addresses = Map.copyOf(addresses);
        return this;
    }

    /** Sets a hook for metrics, which is called after each attempt. It must be quick and thread-safe. Its exceptions are only logged. */
    public StoreBuilder onCall(Consumer<Attempt> hook) {
        onCall = Objects.requireNonNull(hook, "hook");
        return this;
    }

    /** Sets a hook that returns the W3C {@code traceparent} of a call, or null. It runs in the caller's thread. */
    public StoreBuilder trace(Supplier<String> hook) {
        trace = Objects.requireNonNull(hook, "hook");
        return this;
    }

    /** Sets a hook for tracing, which sees the start and the end of each call of a table. */
    public StoreBuilder around(CallObserver hook) {
        around = Objects.requireNonNull(hook, "hook");
        return this;
    }

    /** Sets the logger for node failures and ring changes. The default is the system logger {@code org.ashlar.client}. */
    public StoreBuilder logger(System.Logger logger) {
        this.logger = Objects.requireNonNull(logger, "logger");
        return this;
    }

    /** Returns the store. This reads the certificates, but contacts no node: the store connects on first use. */
    public Store connect() {
        String named = nodes == null ? System.getenv("ASHLAR_ENDPOINTS") : nodes;
        if (nodes == null && (named == null || named.isBlank())) {
            named = "127.0.0.1";
        }
        List<Address> seeds = Address.parseSeeds(named);
        Log log = new Log(logger == null ? System.getLogger("org.ashlar.client") : logger);
        Quorum quorum = new Quorum(consistency, ownersOnly, false);
        Settings settings = new Settings(seeds, timeout, quorum, datacentre, connections, tls.apply(log), tlsParameters, addresses);
        return new Store(new Client(settings, new Hooks(onCall, trace, around, log), log));
    }
}
