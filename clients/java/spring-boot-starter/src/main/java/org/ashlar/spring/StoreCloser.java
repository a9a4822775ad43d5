package org.ashlar.spring;

import java.time.Duration;
import org.apache.commons.logging.LogFactory;
import org.ashlar.client.Store;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;

/**
 * Closes the starter's store once it holds no lock. Spring creates a post-processor before all ordinary beans, and therefore destroys it
 * after them. By then every scheduler has waited for its jobs or interrupted them.
 */
final class StoreCloser implements BeanFactoryPostProcessor, DisposableBean {
    /** How long the shutdown waits for jobs to release their locks. The JVM may halt right afterwards. */
    private static final Duration PATIENCE = Duration.ofSeconds(10);

    private volatile Store store; // null if the application has its own

    Store adopt(Store created) {
        store = created;
        return created;
    }

    @Override
    public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {}

    @Override
    public void destroy() {
        if (store == null || closeWithin(PATIENCE)) {
            return;
        }
        LogFactory.getLog(StoreCloser.class).warn("A job still holds a lock. If the process exits before the job ends, the lock stays until it expires");
        Thread closer = new Thread(() -> closeWithin(Duration.ofDays(365)), "ashlar-closer");
        closer.setDaemon(true);
        closer.start();
    }

    private boolean closeWithin(Duration timeout) {
        try {
            if (HeldLocks.of(store).awaitNone(timeout)) {
                store.close();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return store.isClosed();
    }
}
