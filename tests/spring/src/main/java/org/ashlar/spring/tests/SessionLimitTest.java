package org.ashlar.spring.tests;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.security.Principal;
import org.junit.jupiter.api.Test;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import org.springframework.security.config.Customizer;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.config.annotation.web.configuration.EnableWebSecurity;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.provisioning.InMemoryUserDetailsManager;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** Tests Spring Security's limit on the sessions of a user, in two instances of an application that configures no session registry. */
class SessionLimitTest {
    @EnableAutoConfiguration
    @EnableWebSecurity
    @RestController
    static class Application {
        @Bean
        SecurityFilterChain security(HttpSecurity http, Environment environment) throws Exception {
            return http.csrf(csrf -> csrf.disable()).formLogin(Customizer.withDefaults())
                    .sessionManagement(sessions -> sessions.maximumSessions(2).maxSessionsPreventsLogin(environment.containsProperty("prevents"))).build();
        }

        @Bean
        InMemoryUserDetailsManager users() {
            return new InMemoryUserDetailsManager(User.withUsername("ann").password("{noop}tea").build());
        }

        @GetMapping("/")
        String greet(Principal user) {
            return user == null ? "" : user.getName();
        }
    }

    private final String namespace = Fixtures.unique();

    private ConfigurableApplicationContext start(String option) {
        return SpringApplication.run(Application.class, option, "--server.address=127.0.0.1", "--server.port=0", "--ashlar.nodes=" + Fixtures.NODE,
                "--ashlar.timeout=1m", "--ashlar.session.table=sessions", "--ashlar.session.index-table=session-index",
                "--ashlar.session.namespace=" + namespace);
    }

    private static HttpURLConnection send(ConfigurableApplicationContext instance, String method, String path, String cookie) throws IOException {
        URI page = URI.create("http://127.0.0.1:" + instance.getEnvironment().getProperty("local.server.port") + path);
        HttpURLConnection request = (HttpURLConnection) page.toURL().openConnection(Proxy.NO_PROXY);
        request.setInstanceFollowRedirects(false);
        request.setRequestMethod(method);
        request.setRequestProperty("Cookie", cookie);
        assertThat(request.getResponseCode()).isLessThan(400);
        return request;
    }

    /** Returns the cookie, or null if the login was refused. */
    private static String logIn(ConfigurableApplicationContext instance) throws IOException {
        HttpURLConnection response = send(instance, "POST", "/login?username=ann&password=tea", "");
        return response.getHeaderField("Location").contains("error") ? null : response.getHeaderField("Set-Cookie").split(";")[0];
    }

    private static boolean isLoggedIn(ConfigurableApplicationContext instance, String cookie) throws IOException {
        return new String(send(instance, "GET", "/", cookie).getInputStream().readAllBytes()).equals("ann");
    }

    @Test
    void theLimitSpansInstancesIsFreedByALogoutAndEndsTheLeastRecentlyUsedSession() throws IOException, InterruptedException {
        try (ConfigurableApplicationContext refusing = start("--prevents"); ConfigurableApplicationContext ending = start("--ends")) {
            String active = logIn(ending);
            String loggedOut = logIn(refusing);
            assertThat(logIn(refusing)).isNull();
            send(refusing, "POST", "/logout", loggedOut);
            String idle = logIn(refusing);
            assertThat(idle).isNotNull();

            Thread.sleep(1100); // Access times are stored to within a second.
            assertThat(isLoggedIn(refusing, active)).isTrue();
            assertThat(logIn(ending)).isNotNull();
            assertThat(isLoggedIn(refusing, active)).isTrue();
            assertThat(isLoggedIn(refusing, idle)).isFalse();
        }
    }
}
