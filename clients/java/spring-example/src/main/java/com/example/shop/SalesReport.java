package com.example.shop;

import java.time.Instant;
import net.javacrumbs.shedlock.spring.annotation.SchedulerLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/** A job that every instance schedules, but that only one at a time may run. */
@Component
public class SalesReport {
    private static final Logger LOG = LoggerFactory.getLogger(SalesReport.class);

    @Scheduled(fixedDelayString = "${shop.report.interval}")
    @SchedulerLock(name = "sales-report")
    public void write() throws InterruptedException {
        Instant start = Instant.now();
        Thread.sleep(200); // This stands for the real work.
        LOG.info("The sales report ran from {} to {}", start, Instant.now());
    }
}
