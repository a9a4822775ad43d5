package org.ashlar.client;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Writes the store's log, which never contains a key or a value. */
final class Log {
    private static final long INTERVAL = 60 * Time.SECOND;

    private final System.Logger logger;
    private final Map<String, Long> loggedAt = new ConcurrentHashMap<>();

    Log(System.Logger logger) {
        this.logger = logger;
    }

    void info(String message) {
        write(System.Logger.Level.INFO, message, null);
    }

    /** Logs at most one message a minute about each subject. */
    void info(String subject, String message) {
        if (isDue(subject)) {
            info(message);
        }
    }

    /** Logs at most one warning a minute about each subject. The cause may be null. */
    void warn(String subject, String message, Throwable cause) {
        if (isDue(subject)) {
            write(System.Logger.Level.WARNING, message, cause);
        }
    }

    private boolean isDue(String subject) {
        long now = Time.now();
        Long before = loggedAt.putIfAbsent(subject, now);
        return before == null || now - before >= INTERVAL && loggedAt.replace(subject, before, now);
    }

    private void write(System.Logger.Level level, String message, Throwable cause) {
        try {
            logger.log(level, message, cause);
        } catch (RuntimeException e) {
            // A broken logger must not fail a write that has been applied, and there is nowhere else to report it.
        }
    }
}
