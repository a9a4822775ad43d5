package org.ashlar.spring;

import java.io.ObjectInputFilter;
import java.util.Optional;
import org.ashlar.client.Ashlar;
import org.ashlar.client.Consistency;
import org.ashlar.client.Store;
import org.ashlar.client.StoreBuilder;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.boot.ssl.SslOptions;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import org.springframework.util.Assert;

/** Provides the {@link Store}, which connects on first use, and the serializer. Without this class, the starter provides nothing. */
@AutoConfiguration
@ConditionalOnProperty(name = "ashlar.enabled", matchIfMissing = true)
@EnableConfigurationProperties(AshlarProperties.class)
public final class AshlarAutoConfiguration {
    AshlarAutoConfiguration() {}

    @Bean
    static StoreCloser ashlarStoreCloser() {
        return new StoreCloser();
    }

    @Bean(destroyMethod = "")
    @ConditionalOnMissingBean
    Store ashlarStore(AshlarProperties properties, ObjectProvider<SslBundles> bundles, ObjectProvider<AshlarStoreCustomizer> customizers,
            StoreCloser closer, Environment environment) {
        StoreBuilder builder = Ashlar.builder().addresses(properties.addresses());
        if (!properties.nodes().isEmpty()) {
            builder.nodes(String.join(",", properties.nodes()));
        }
        if (properties.timeout() != null) {
            builder.timeout(properties.timeout());
        }
        if (properties.consistency() != null) {
            builder.consistency(Consistency.valueOf(properties.consistency()));
        }
        // Another component in AshlarProperties would change the constructor of that public record.
        Binder.get(environment).bind("ashlar.owners-only", Boolean.class).ifBound(builder::ownersOnly);
        if (properties.datacentre() != null) {
            builder.datacentre(properties.datacentre());
        }
        if (properties.connections() != null) {
            builder.connections(properties.connections());
        }
        configureTls(builder, properties.ssl(), bundles);
        customizers.orderedStream().forEach(customizer -> customizer.customize(builder));
        return closer.adopt(builder.connect());
    }

    private static void configureTls(StoreBuilder builder, AshlarProperties.Ssl ssl, ObjectProvider<SslBundles> provider) {
        Assert.state(ssl.bundle() == null || ssl.directory() == null, "set either ashlar.ssl.bundle or ashlar.ssl.directory, but not both");
        if (ssl.directory() != null) {
            builder.tlsDirectory(ssl.directory());
        } else if (ssl.bundle() != null) {
            SslBundles bundles = provider.getObject();
            bundles.getBundle(ssl.bundle()).createSslContext(); // A wrong name or an unreadable file must fail the start.
            // Each connection looks the bundle up again, because Spring Boot replaces it when it reloads the certificates.
            builder.sslContext(() -> bundles.getBundle(ssl.bundle()).createSslContext());
            builder.sslParameters(parameters -> {
                SslOptions options = bundles.getBundle(ssl.bundle()).getOptions();
                Optional.ofNullable(options.getEnabledProtocols()).ifPresent(parameters::setProtocols);
                Optional.ofNullable(options.getCiphers()).ifPresent(parameters::setCipherSuites);
            });
        }
    }

    @Bean
    @ConditionalOnMissingBean
    AshlarSerializer ashlarSerializer(AshlarProperties properties, ApplicationContext context) {
        String pattern = properties.deserializationFilter();
        return AshlarSerializer.java(context.getClassLoader(), pattern == null ? null : ObjectInputFilter.Config.createFilter(pattern));
    }

    /** Returns the configured namespace of sessions or caches, or else the application's name. */
    static String namespace(String configured, Environment environment) {
        return configured != null ? configured : environment.getProperty("spring.application.name", "");
    }
}
