package org.ashlar.spring;

import org.ashlar.client.Store;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Provides the health indicator {@code ashlar}. Spring Boot 4 has moved the health classes, so there is one variant for each release. */
@AutoConfiguration(after = AshlarAutoConfiguration.class)
@ConditionalOnBean(AshlarAutoConfiguration.class)
public final class AshlarHealthAutoConfiguration {
    AshlarHealthAutoConfiguration() {}

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "org.springframework.boot.actuate.autoconfigure.health.ConditionalOnEnabledHealthIndicator")
    static class Boot3 {
        @Bean
        @ConditionalOnMissingBean(name = {"ashlarHealthIndicator", "ashlarHealthContributor"})
        @org.springframework.boot.actuate.autoconfigure.health.ConditionalOnEnabledHealthIndicator("ashlar")
        org.springframework.boot.actuate.health.HealthIndicator ashlarHealthIndicator(Store store, AshlarProperties properties, ApplicationContext context) {
            return () -> {
                HealthReport report = HealthReport.of(store, properties, context);
                return org.springframework.boot.actuate.health.Health.status(report.status()).withDetails(report.details()).build();
            };
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator")
    static class Boot4 {
        @Bean
        @ConditionalOnMissingBean(name = {"ashlarHealthIndicator", "ashlarHealthContributor"})
        @org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator("ashlar")
        org.springframework.boot.health.contributor.HealthIndicator ashlarHealthIndicator(Store store, AshlarProperties properties,
                ApplicationContext context) {
            return () -> {
                HealthReport report = HealthReport.of(store, properties, context);
                return org.springframework.boot.health.contributor.Health.status(report.status()).withDetails(report.details()).build();
            };
        }
    }
}
