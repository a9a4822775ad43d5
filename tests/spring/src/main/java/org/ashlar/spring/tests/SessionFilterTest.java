package org.ashlar.spring.tests;

import static org.ashlar.spring.tests.Fixtures.JAVA;
import static org.ashlar.spring.tests.Fixtures.STORE;
import static org.ashlar.spring.tests.Fixtures.unique;
import static org.assertj.core.api.Assertions.assertThat;

import jakarta.servlet.Filter;
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.Files;
import java.util.Base64;
import org.apache.catalina.LifecycleException;
import org.apache.catalina.startup.Tomcat;
import org.ashlar.spring.AshlarSessionRepository;
import org.junit.jupiter.api.Test;
import org.springframework.session.web.http.SessionRepositoryFilter;

/** Sends requests through Spring Session's filter in a real servlet container. */
class SessionFilterTest {
    private static final class Logout extends HttpServlet {
        private static final long serialVersionUID = 1;

        @Override
        protected void doGet(HttpServletRequest request, HttpServletResponse response) {
            if (request.getSession(request.getParameter("create") != null) != null) {
                if (request.getParameter("move") != null) {
                    request.changeSessionId();
                }
                request.getSession().invalidate();
            }
        }
    }

    private static Tomcat startWith(Filter filter) throws IOException, LifecycleException {
        Tomcat tomcat = new Tomcat();
        tomcat.setBaseDir(Files.createTempDirectory("tomcat").toString());
        tomcat.setPort(0);
        tomcat.getConnector().setProperty("address", "127.0.0.1");
        tomcat.addContext("", null).addServletContainerInitializer((classes, context) -> {
            context.addServlet("logout", new Logout()).addMapping("/logout");
            context.addFilter("sessions", filter).addMappingForUrlPatterns(null, false, "/*");
        }, null);
        tomcat.start();
        return tomcat;
    }

    @Test
    void theLogoutOfAnAnonymousClientStoresNothing() throws IOException, LifecycleException {
        String namespace = unique();
        Tomcat tomcat = startWith(new SessionRepositoryFilter<>(new AshlarSessionRepository(STORE, "sessions", null, namespace, JAVA)));
        try {
            for (String query : new String[] {"", "?create", "?create&move"}) {
                URI page = URI.create("http://127.0.0.1:" + tomcat.getConnector().getLocalPort() + "/logout" + query);
                HttpURLConnection request = (HttpURLConnection) page.toURL().openConnection(Proxy.NO_PROXY);
                request.setRequestProperty("Cookie", "SESSION=" + Base64.getEncoder().encodeToString(unique().getBytes()));
                assertThat(request.getResponseCode()).isEqualTo(200);
                assertThat(STORE.table("sessions").keys("spring:session:" + namespace)).as("/logout" + query).isEmpty();
            }
        } finally {
            tomcat.stop();
            tomcat.destroy();
        }
    }
}
