package com.example.shop;

import java.io.Serializable;
import java.time.Instant;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.stereotype.Service;

/** Stands for a slow service. The time in a quote shows whether it came from the cache. */
@Service
public class Prices {
    public record Quote(String item, int cents, Instant calculated) implements Serializable {}

    @Cacheable(cacheNames = "prices", sync = true)
    public Quote quote(String item) {
        return new Quote(item, 100 * item.length(), Instant.now());
    }
}
