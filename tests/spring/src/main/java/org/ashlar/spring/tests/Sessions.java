package org.ashlar.spring.tests;

import java.time.Instant;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.springframework.session.FindByIndexNameSessionRepository;
import org.springframework.session.Session;

/** Uses any session repository in the way that web requests do. */
record Sessions(FindByIndexNameSessionRepository<Session> repository) {
    static final String USER = FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME;

    @SuppressWarnings("unchecked")
    static Sessions of(FindByIndexNameSessionRepository<? extends Session> repository) {
        return new Sessions((FindByIndexNameSessionRepository<Session>) repository);
    }

    /** Stores a new session with these attributes, and returns its ID. */
    String create(Map<String, ?> attributes) {
        Session session = repository.createSession();
        attributes.forEach(session::setAttribute);
        repository.save(session);
        return session.getId();
    }

    /** Begins a request. */
    Session begin(String id) {
        Session session = repository.findById(id);
        session.setLastAccessedTime(Instant.now());
        return session;
    }

    /** Ends a request after this change, and returns the session's ID. */
    String finish(Session session, Consumer<Session> change) {
        change.accept(session);
        repository.save(session);
        return session.getId();
    }

    String request(String id, Consumer<Session> change) {
        return finish(begin(id), change);
    }

    /** Returns the attributes of the stored session, or null if there is none. */
    Map<String, Object> attributes(String id) {
        Session session = repository.findById(id);
        if (session == null) {
            return null;
        }
        Map<String, Object> attributes = new TreeMap<>();
        session.getAttributeNames().forEach(name -> attributes.put(name, session.getAttribute(name)));
        return attributes;
    }

    static void logIn(Session session) {
        session.changeSessionId();
        session.setAttribute("user", "ann");
    }
}
