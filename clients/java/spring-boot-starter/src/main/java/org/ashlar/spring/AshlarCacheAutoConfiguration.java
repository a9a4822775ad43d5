package org.ashlar.spring;

import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.List;
import org.ashlar.client.Store;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.cache.CacheManager;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;
import org.springframework.util.StringUtils;

/** Provides the cache manager if {@code ashlar.cache.table} is set. */
@AutoConfiguration(after = AshlarAutoConfiguration.class, beforeName = {"org.springframework.boot.autoconfigure.cache.CacheAutoConfiguration",
        "org.springframework.boot.cache.autoconfigure.CacheAutoConfiguration"})
@ConditionalOnProperty("ashlar.cache.table")
@Conditional(AshlarCacheAutoConfiguration.NoOtherCacheType.class)
@ConditionalOnBean(AshlarAutoConfiguration.class)
public final class AshlarCacheAutoConfiguration {
    AshlarCacheAutoConfiguration() {}

    @Bean
    @ConditionalOnMissingBean(CacheManager.class)
    AshlarCacheManager cacheManager(Store store, AshlarSerializer serializer, AshlarProperties properties, Environment environment) {
        AshlarProperties.Cache cache = properties.cache();
        CacheTtls ttls = new CacheTtls(Binder.get(environment));
        AshlarCacheManager manager = new AshlarCacheManager(store, cache.table(), AshlarAutoConfiguration.namespace(cache.namespace(), environment),
                serializer, ttls::of);
        ttls.names().forEach(manager::getCache);
        Binder.get(environment).bind("spring.cache.cache-names", Bindable.listOf(String.class)).orElse(List.of()).forEach(manager::getCache);
        return manager;
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(MeterBinder.class)
    static class WithMicrometer {
        @Bean
        MeterBinder ashlarCacheMetrics(ListableBeanFactory beans) {
            return registry -> beans.getBeansOfType(AshlarCacheManager.class).forEach((name, manager) -> CacheMetrics.register(registry, name, manager));
        }
    }

    /** Leaves the choice to Spring Boot if {@code spring.cache.type} is set, which is how tests usually switch caching off. */
    static final class NoOtherCacheType implements Condition {
        @Override
        public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
            return !StringUtils.hasText(context.getEnvironment().getProperty("spring.cache.type"));
        }
    }
}
