package org.ashlar.spring;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.ashlar.client.Store;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.cache.CacheManager;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;
import org.springframework.util.StringUtils;

/** Provides the cache manager if {@code ashlar.cache.table} is set. */
@AutoConfiguration(after = AshlarAutoConfiguration.class, beforeName = {"org.springframework.boot.autoconfigure.cache.CacheAutoConfiguration",
        "org.springframework.boot.cache.autoconfigure.CacheAutoConfiguration"})
@ConditionalOnProperty("ashlar.cache.table")
@Conditional(AshlarCacheAutoConfiguration.NoOtherCacheType.class)
public final class AshlarCacheAutoConfiguration {
    AshlarCacheAutoConfiguration() {}

    @Bean
    @ConditionalOnMissingBean(CacheManager.class)
    AshlarCacheManager cacheManager(Store store, AshlarSerializer serializer, AshlarProperties properties, Environment environment) {
        AshlarProperties.Cache cache = properties.cache();
        Map<String, Duration> ttls = new HashMap<>();
        cache.caches().forEach((name, settings) -> ttls.put(name, settings.timeToLive()));
        AshlarCacheManager manager = new AshlarCacheManager(store, cache.table(), AshlarAutoConfiguration.namespace(cache.namespace(), environment),
                serializer, name -> ttls.getOrDefault(name, cache.timeToLive()));
        AshlarCacheManager.checkTimeToLive(cache.timeToLive());
        ttls.keySet().forEach(manager::getCache);
        Binder.get(environment).bind("spring.cache.cache-names", Bindable.listOf(String.class)).orElse(List.of()).forEach(manager::getCache);
        return manager;
    }

    /** Leaves the choice to Spring Boot if {@code spring.cache.type} is set, which is how tests usually switch caching off. */
    static final class NoOtherCacheType implements Condition {
        @Override
        public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
            return !StringUtils.hasText(context.getEnvironment().getProperty("spring.cache.type"));
        }
    }
}
