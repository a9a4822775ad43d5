package org.ashlar.spring;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import org.ashlar.client.Store;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.convert.DurationUnit;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.Environment;
import org.springframework.security.core.session.SessionRegistry;
import org.springframework.session.SessionIdGenerator;
import org.springframework.session.SessionRepository;
import org.springframework.session.config.SessionRepositoryCustomizer;
import org.springframework.session.config.annotation.web.http.SpringHttpSessionConfiguration;
import org.springframework.session.security.SpringSessionBackedSessionRegistry;

/** Provides the session repository, and makes it store the {@code HttpSession}, if {@code ashlar.session.table} is set. */
@AutoConfiguration(after = AshlarAutoConfiguration.class, beforeName = {AshlarSessionAutoConfiguration.BOOT_3, AshlarSessionAutoConfiguration.BOOT_4})
@ConditionalOnProperty("ashlar.session.table")
@ConditionalOnMissingBean(SessionRepository.class)
@ConditionalOnBean(AshlarAutoConfiguration.class)
public final class AshlarSessionAutoConfiguration {
    static final String BOOT_3 = "org.springframework.boot.autoconfigure.session.SessionAutoConfiguration";
    static final String BOOT_4 = "org.springframework.boot.session.autoconfigure.SessionAutoConfiguration";

    record TimeoutProperty(@DurationUnit(ChronoUnit.SECONDS) Duration timeout) {}

    AshlarSessionAutoConfiguration() {}

    @Bean
    AshlarSessionRepository sessionRepository(Store store, AshlarSerializer serializer, AshlarProperties properties, Environment environment,
            ObjectProvider<SessionIdGenerator> idGenerator, ObjectProvider<SessionRepositoryCustomizer<AshlarSessionRepository>> customizers) {
        AshlarProperties.Session session = properties.session();
        AshlarSessionRepository repository = new AshlarSessionRepository(store, session.table(), session.indexTable(),
                AshlarAutoConfiguration.namespace(session.namespace(), environment), serializer);
        Binder binder = Binder.get(environment);
        TimeoutProperty property = binder.bind("spring.session", TimeoutProperty.class)
                .orElseGet(() -> binder.bindOrCreate("server.servlet.session", TimeoutProperty.class));
        if (property.timeout() != null) {
            repository.setDefaultMaxInactiveInterval(property.timeout());
        }
        idGenerator.ifAvailable(repository::setSessionIdGenerator);
        customizers.orderedStream().forEach(customizer -> customizer.customize(repository));
        return repository;
    }

    /** Spring Security's own registry knows only one instance, and needs session events to notice a logout. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(SessionRegistry.class)
    static class WithSpringSecurity {
        @Bean
        @ConditionalOnMissingBean
        SessionRegistry ashlarSessionRegistry(AshlarSessionRepository repository) {
            return new SpringSessionBackedSessionRegistry<>(repository) {
                /** This is called for each request, but only under a limit on sessions, which ends the least recently used one. */
                @Override
                public void refreshLastRequest(String id) {
                    repository.recordAccess(id);
                }
            };
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
    @Import({ServletSessionDefaults.class, SpringHttpSessionConfiguration.class})
    static class InServletApplication {}

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.REACTIVE)
    static class InReactiveApplication {
        InReactiveApplication() {
            throw new IllegalStateException("Ashlar cannot store the sessions of a WebFlux application: remove ashlar.session.table");
        }
    }
}
