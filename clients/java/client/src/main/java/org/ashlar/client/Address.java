package org.ashlar.client;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** A host name or an IP address, and a port. */
record Address(String host, int port) {
    private static final int DEFAULT_PORT = 7311;

    /** Parses the distinct addresses of a comma-separated list. */
    static List<Address> parseSeeds(String list) {
        Map<String, Address> seeds = new LinkedHashMap<>();
        for (String part : list.split(",")) {
            String text = part.strip();
            if (text.startsWith("memory:")) {
                throw new RejectedException("the Java library has no in-memory store: start a node with `ashlar playground`");
            } else if (!text.isEmpty()) {
                Address address = parse(text, DEFAULT_PORT);
                if (address == null) {
                    throw new RejectedException("'" + text + "' is not the address of a node: write HOST or HOST:PORT");
                }
                seeds.put(address.toString(), address);
            }
        }
        if (seeds.isEmpty()) {
            throw new RejectedException("a store needs the address of at least one node");
        }
        return List.copyOf(seeds.values());
    }

    /** Returns null if the text is not an address. With a default port of 0, the text must have a port. */
    static Address parse(String text, int defaultPort) {
        int colon = text.lastIndexOf(':');
        boolean hasPort = colon >= 0 && (text.indexOf(':') == colon || text.startsWith("]:", colon - 1));
        String host = hasPort ? text.substring(0, colon) : text;
        if (host.startsWith("[") && host.endsWith("]")) {
            host = host.substring(1, host.length() - 1);
        }
        try {
            int port = hasPort ? Integer.parseInt(text.substring(colon + 1)) : defaultPort;
            return host.isEmpty() || host.contains("/") || host.contains(" ") || port < 1 || port > 0xFFFF ? null : new Address(host, port);
        } catch (NumberFormatException e) {
            return null;
        }
    }

    /** Translates an advertised address with a map whose keys are either host:port or a host alone. Returns null if it is invalid. */
    static Address reachable(String advertised, Map<String, String> map) {
        Address address = parse(advertised, 0);
        String mapped = map.getOrDefault(advertised, address == null ? null : map.get(address.host));
        return mapped == null ? address : parse(mapped, address == null ? 0 : address.port);
    }

    boolean hasHostName() {
        for (char c : host.toCharArray()) {
            if (c != '.' && (c < '0' || c > '9')) {
                return host.indexOf(':') < 0;
            }
        }
        return false;
    }

    @Override
    public String toString() {
        return (host.indexOf(':') < 0 ? host : "[" + host + "]") + ":" + port;
    }
}
