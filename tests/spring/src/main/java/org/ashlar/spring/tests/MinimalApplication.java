package org.ashlar.spring.tests;

import jakarta.servlet.http.HttpSession;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.web.servlet.DelegatingFilterProxyRegistrationBean;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.session.SessionRepository;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** An application that is run without ShedLock, Actuator and Spring Security. It visits itself, prints what was stored, and must then exit. */
@EnableAutoConfiguration
@RestController
public class MinimalApplication {
    @GetMapping("/")
    String visit(HttpSession session) {
        session.setAttribute("cart", "tea");
        return session.getId();
    }

    public static void main(String[] arguments) throws IOException {
        try (ConfigurableApplicationContext context = SpringApplication.run(MinimalApplication.class, arguments);
                InputStream page = URI.create("http://127.0.0.1:" + context.getEnvironment().getProperty("local.server.port")).toURL().openStream()) {
            SessionRepository<?> sessions = context.getBean(SessionRepository.class);
            Object cart = sessions.findById(new String(page.readAllBytes(), StandardCharsets.UTF_8)).getAttribute("cart");
            DelegatingFilterProxyRegistrationBean filter = context.getBean(DelegatingFilterProxyRegistrationBean.class);
            System.out.println(sessions.getClass().getSimpleName() + " has " + cart + ", filter " + filter.getOrder() + " "
                    + filter.determineDispatcherTypes());
        }
    }
}
