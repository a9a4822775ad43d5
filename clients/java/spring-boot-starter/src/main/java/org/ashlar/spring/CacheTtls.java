package org.ashlar.spring;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.context.properties.bind.handler.NoUnboundElementsBindHandler;
import org.springframework.boot.context.properties.source.UnboundElementsSourceFilter;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.util.Assert;

/**
 * The TTLs in the properties below {@code ashlar.cache}, where an unknown property is an error. They are bound as text, because the key
 * of a map of objects would end at the first dot in a cache's name.
 */
final class CacheTtls {
    record Properties(String table, String namespace, Duration timeToLive, @DefaultValue Map<String, String> caches) {}

    private static final Pattern NAMED = Pattern.compile("(.+)\\.time[-_.]?to[-_.]?live", Pattern.CASE_INSENSITIVE);

    private final Map<String, Duration> named = new LinkedHashMap<>();
    private final Duration others;

    CacheTtls(Binder binder) {
        Properties properties = binder.bindOrCreate("ashlar.cache", Bindable.of(Properties.class),
                new NoUnboundElementsBindHandler(BindHandler.DEFAULT, new UnboundElementsSourceFilter()));
        others = AshlarCacheManager.checkTimeToLive(properties.timeToLive());
        properties.caches().forEach((key, value) -> {
            Matcher name = NAMED.matcher(key);
            Assert.state(name.matches(), () -> "ashlar.cache.caches." + key + " is unknown: a cache has only the property time-to-live");
            if (!value.isBlank()) {
                named.putIfAbsent(name.group(1), DurationStyle.detectAndParse(value));
            }
        });
    }

    Set<String> names() {
        return named.keySet();
    }

    /** Unless the name is configured as it is, only its letters and digits count, because an environment variable keeps nothing else. */
    Duration of(String name) {
        return named.containsKey(name) ? named.get(name)
                : named.keySet().stream().filter(key -> relaxed(key).equals(relaxed(name))).findFirst().map(named::get).orElse(others);
    }

    private static String relaxed(String name) {
        return name.replaceAll("[^\\p{L}\\p{N}]", "").toLowerCase(Locale.ROOT);
    }
}
