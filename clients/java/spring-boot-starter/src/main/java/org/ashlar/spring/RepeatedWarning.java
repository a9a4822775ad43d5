package org.ashlar.spring;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

/** A warning that every request might cause, and that is therefore logged at most once a minute. */
final class RepeatedWarning {
    private static final Log LOG = LogFactory.getLog(RepeatedWarning.class.getPackageName());

    private final String message;
    private final AtomicLong quietUntil = new AtomicLong(System.nanoTime());

    RepeatedWarning(String message) {
        this.message = message;
    }

    void log(Object reason) {
        long now = System.nanoTime();
        long until = quietUntil.get();
        if (now - until >= 0 && quietUntil.compareAndSet(until, now + TimeUnit.MINUTES.toNanos(1))) {
            LOG.warn(message + ": " + reason);
        }
    }
}
