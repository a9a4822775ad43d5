package org.ashlar.spring;

import net.javacrumbs.shedlock.core.LockProvider;
import org.ashlar.client.Store;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Provides ShedLock's lock provider if {@code ashlar.lock.table} is set. */
@AutoConfiguration(after = AshlarAutoConfiguration.class)
@ConditionalOnProperty("ashlar.lock.table")
@ConditionalOnBean(AshlarAutoConfiguration.class)
public final class AshlarLockAutoConfiguration {
    AshlarLockAutoConfiguration() {}

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(LockProvider.class)
    static class WithShedLock {
        @Bean
        @ConditionalOnMissingBean(LockProvider.class)
        AshlarLockProvider lockProvider(Store store, AshlarProperties properties) {
            return new AshlarLockProvider(store, properties.lock().table());
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnMissingClass("net.javacrumbs.shedlock.core.LockProvider")
    static class WithoutShedLock {
        WithoutShedLock() {
            throw new IllegalStateException("ashlar.lock.table is set, but ShedLock is missing: add net.javacrumbs.shedlock:shedlock-spring");
        }
    }
}
