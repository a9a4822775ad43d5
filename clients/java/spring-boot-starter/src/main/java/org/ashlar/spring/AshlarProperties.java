package org.ashlar.spring;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The application's {@code ashlar.*} properties.
 *
 * @param nodes The nodes to contact first. The default is ASHLAR_ENDPOINTS, or else 127.0.0.1.
 * @param timeout The time for a call, including its retries. The default is two seconds.
 * @param consistency The consistency level, such as local_quorum. The default is each table's own setting.
 * @param datacentre The data centre whose nodes are tried first.
 * @param connections The maximum number of connections to each node. The default is 64.
 * @param addresses Reachable addresses for those that the nodes advertise.
 * @param deserializationFilter An ObjectInputFilter pattern that limits the classes in sessions and caches.
 * @param ssl The source of the certificates.
 * @param session The settings for Spring Session.
 * @param cache The settings for Spring's cache abstraction.
 * @param lock The settings for ShedLock.
 */
@ConfigurationProperties("ashlar")
public record AshlarProperties(@DefaultValue List<String> nodes, Duration timeout, String consistency, String datacentre, Integer connections,
        @DefaultValue Map<String, String> addresses, String deserializationFilter, @DefaultValue Ssl ssl, @DefaultValue Session session,
        @DefaultValue Cache cache, @DefaultValue Lock lock) {

    /**
     * The source of the certificates. It is not called {@code tls}, because Spring would then read the name of a bundle from the
     * environment variable {@code ASHLAR_TLS_BUNDLE}, which holds the certificates themselves.
     *
     * @param bundle The name of a Spring Boot SSL bundle.
     * @param directory A directory with the PEM files from "ashlar cert client" or cert-manager.
     */
    public record Ssl(String bundle, Path directory) {}

    /**
     * The settings for Spring Session.
     *
     * @param table The table for sessions, which must have the default resolver. Naming it enables them.
     * @param indexTable A table with key groups that lists the sessions of each user.
     * @param namespace Applications share sessions only if they have the same namespace. The default is spring.application.name.
     */
    public record Session(String table, String indexTable, String namespace) {}

    /**
     * The settings for Spring's cache abstraction.
     *
     * @param table The table for all caches. Naming it enables them.
     * @param namespace Applications share caches only if they have the same namespace. The default is spring.application.name.
     * @param timeToLive The TTL of cached values, or 0 for none. The default is the table's TTL.
     * @param caches The settings of individual caches, by name.
     */
    public record Cache(String table, String namespace, Duration timeToLive, @DefaultValue Map<String, NamedCache> caches) {}

    /**
     * The settings of one cache.
     *
     * @param timeToLive The TTL of this cache's values, or 0 for none.
     */
    public record NamedCache(Duration timeToLive) {}

    /**
     * The settings for ShedLock.
     *
     * @param table The serial table for locks. Naming it enables the lock provider.
     */
    public record Lock(String table) {}
}
