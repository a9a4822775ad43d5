package org.ashlar.spring;

import jakarta.servlet.DispatcherType;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.EnumSet;
import java.util.Set;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingClass;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.convert.DurationUnit;
import org.springframework.boot.web.servlet.DelegatingFilterProxyRegistrationBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import org.springframework.session.web.http.CookieSerializer;
import org.springframework.session.web.http.DefaultCookieSerializer;
import org.springframework.session.web.http.SessionRepositoryFilter;

/**
 * Applies Spring Boot's properties for the session cookie and the session filter. Spring Boot 4 does that itself only with its module
 * {@code spring-boot-session}, on which the starter cannot depend because it does not work with Spring Boot 3.
 */
@Configuration(proxyBeanMethods = false)
@ConditionalOnMissingClass({AshlarSessionAutoConfiguration.BOOT_3, AshlarSessionAutoConfiguration.BOOT_4})
class ServletSessionDefaults {
    // The constant in that class cannot be read without Spring Security.
    private static final String REMEMBER_ME_ATTRIBUTE =
            "org.springframework.session.security.web.authentication.SpringSessionRememberMeServices" + "REMEMBER_ME_LOGIN_ATTR";

    enum SameSite { Strict, Lax, None, Omitted }

    record CookieProperties(@DefaultValue("SESSION") String name, String domain, String path, @DefaultValue("true") boolean httpOnly,
            Boolean secure, @DurationUnit(ChronoUnit.SECONDS) Duration maxAge, @DefaultValue("Lax") SameSite sameSite, boolean partitioned) {}

    record FilterProperties(Integer filterOrder, @DefaultValue({"ASYNC", "ERROR", "REQUEST"}) Set<DispatcherType> filterDispatcherTypes) {}

    @Bean
    @ConditionalOnMissingBean(CookieSerializer.class)
    DefaultCookieSerializer cookieSerializer(Environment environment) {
        CookieProperties cookie = Binder.get(environment).bindOrCreate("server.servlet.session.cookie", CookieProperties.class);
        DefaultCookieSerializer serializer = new DefaultCookieSerializer();
        serializer.setCookieName(cookie.name());
        serializer.setUseHttpOnlyCookie(cookie.httpOnly());
        serializer.setSameSite(cookie.sameSite() == SameSite.Omitted ? null : cookie.sameSite().name());
        serializer.setPartitioned(cookie.partitioned());
        serializer.setRememberMeRequestAttribute(REMEMBER_ME_ATTRIBUTE);
        if (cookie.domain() != null) {
            serializer.setDomainName(cookie.domain());
        }
        if (cookie.path() != null) {
            serializer.setCookiePath(cookie.path());
        }
        if (cookie.secure() != null) {
            serializer.setUseSecureCookie(cookie.secure());
        }
        if (cookie.maxAge() != null) {
            serializer.setCookieMaxAge(Math.toIntExact(cookie.maxAge().toSeconds()));
        }
        return serializer;
    }

    @Bean
    DelegatingFilterProxyRegistrationBean sessionRepositoryFilterRegistration(Environment environment) {
        FilterProperties filter = Binder.get(environment).bindOrCreate("spring.session.servlet", FilterProperties.class);
        DelegatingFilterProxyRegistrationBean registration = new DelegatingFilterProxyRegistrationBean("springSessionRepositoryFilter");
        EnumSet<DispatcherType> types = EnumSet.noneOf(DispatcherType.class);
        types.addAll(filter.filterDispatcherTypes());
        registration.setDispatcherTypes(types);
        registration.setOrder(filter.filterOrder() != null ? filter.filterOrder() : SessionRepositoryFilter.DEFAULT_ORDER);
        return registration;
    }
}
