package org.ashlar.client;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.ReentrantLock;

/** Holds the current ring and the seeds. A seed's host name that has several addresses is replaced by one seed for each. */
final class Router {
    private static final long MIN_LOOKUP_INTERVAL = Time.SECOND;

    /** A DNS lookup of a seed's host name. */
    private static final class Lookup {
        final CountDownLatch done = new CountDownLatch(1);
        volatile Set<String> addresses = Set.of();

        void run(String host) {
            try {
                Set<String> found = new LinkedHashSet<>();
                for (InetAddress address : InetAddress.getAllByName(host)) {
                    found.add(address.getHostAddress());
                }
                addresses = found;
            } catch (UnknownHostException e) {
                // The attempt to connect reports this.
            } finally {
                done.countDown();
            }
        }
    }

    private final Client client;
    private final List<Node> originalSeeds = new ArrayList<>();
    private final Set<Node> namedSeeds = new HashSet<>();
    private final Map<Node, Lookup> lookups = new ConcurrentHashMap<>();
    private final ReentrantLock lock = new ReentrantLock();
    private volatile Ring ring;
    private volatile String datacentreError; // not null while no ring has had the configured data centre
    private boolean hasSeenDatacentre;
    private List<Node> seeds;
    private long expandedAt; // 0 unless a host name is expanded

    Router(Client client) {
        this.client = client;
        for (Address address : client.settings.seeds()) {
            Node seed = new Node(client, address, address.host());
            originalSeeds.add(seed);
            if (address.hasHostName()) {
                namedSeeds.add(seed);
            }
        }
        seeds = originalSeeds;
        ring = new Ring(new RingResponse(), client.settings.datacentre(), address -> null, seeds);
    }

    Ring ring() {
        return ring;
    }

    /** Replaces the ring with the one that the node with this ID has sent, and returns whether it is complete. */
    boolean adopt(RingResponse response, String sender) {
        lock.lock();
        try {
            Ring before = ring;
            String datacentre = before.datacentre;
            for (RingResponse.Member member : response.members) {
                if (datacentre.isEmpty() && member.id().equals(sender)) {
                    datacentre = member.datacentre();
                }
            }
            lookForDatacentre(response);
            client.tables.adoptRing(before.source, response);
            rebuild(response, datacentre);
            if (response.epoch != before.epoch()) {
                client.log.info("the ring has epoch " + response.epoch + " and " + response.members.size() + " nodes");
            }
            return ring.isComplete;
        } finally {
            lock.unlock();
        }
    }

    private void lookForDatacentre(RingResponse response) {
        String wanted = client.settings.datacentre();
        Set<String> names = new TreeSet<>();
        response.members.forEach(member -> names.add(member.datacentre()));
        names.remove("");
        hasSeenDatacentre |= wanted.isEmpty() || names.contains(wanted);
        datacentreError = hasSeenDatacentre || names.isEmpty() ? null
                : "no node is in the data centre '" + wanted + "': set the option datacentre to one of " + String.join(", ", names);
    }

    /** Throws if the configured data centre does not exist. It may be created later, so a call in the near future fetches the ring again. */
    void checkDatacentre() {
        String error = datacentreError;
        if (error != null) {
            client.ringFetcher.refetchSoon();
            throw new RejectedException(error);
        }
    }

    /** Builds the ring from the existing nodes where possible, and closes the connections to the nodes that it no longer has. */
    private void rebuild(RingResponse response, String datacentre) {
        Ring before = ring;
        Map<String, Node> known = new HashMap<>();
        for (Node node : before.nodes) {
            known.put(node.name, node);
        }
        Ring next = new Ring(response, datacentre, advertised -> {
            Address address = Address.reachable(advertised, client.settings.addresses());
            return address == null ? null : known.computeIfAbsent(address.toString(), name -> new Node(client, address, address.host()));
        }, seeds);
        Set<Node> kept = new HashSet<>(next.nodes);
        kept.forEach(node -> node.hasLeft = false);
        ring = next;
        for (Node node : before.nodes) {
            node.hasLeft = !kept.contains(node);
            if (node.hasLeft || before.members.contains(node) && !next.members.contains(node)) {
                node.closeIdleConnections();
            }
        }
    }

    /** Resolves the node if it is a seed with a host name. Returns true if several addresses have replaced it. */
    boolean expand(Node node, Deadline deadline) {
        if (!namedSeeds.contains(node) || ring.members.contains(node)) {
            return false;
        }
        Lookup lookup = lookups.computeIfAbsent(node, seed -> {
            Lookup started = new Lookup();
            client.background.start(() -> started.run(seed.address.host()));
            return started;
        });
        if (lookup.done.getCount() > 0) {
            client.background.await(lookup.done, deadline.endOfAttempt() - Time.now());
        }
        if (lookup.addresses.size() < 2) {
            return false;
        }
        lock.lock();
        try {
            List<Node> expanded = new ArrayList<>(seeds);
            if (expanded.remove(node)) {
                for (String host : lookup.addresses) {
                    expanded.add(seedAt(new Address(host, node.address.port()), node.address.host()));
                }
                seeds = expanded;
                expandedAt = Time.now();
                rebuild(ring.source, ring.datacentre);
            }
            return true;
        } finally {
            lock.unlock();
        }
    }

    private Node seedAt(Address address, String certifiedHost) {
        for (Node node : ring.nodes) {
            if (node.name.equals(address.toString())) {
                return node;
            }
        }
        return new Node(client, address, certifiedHost);
    }

    /** Restores the original seeds when no node responds, so that their host names are resolved again. */
    void resetSeeds() {
        lock.lock();
        try {
            if (expandedAt == 0) {
                lookups.values().removeIf(lookup -> lookup.done.getCount() == 0); // A name may have gained addresses.
            } else if (Time.now() - expandedAt >= MIN_LOOKUP_INTERVAL) {
                expandedAt = 0;
                lookups.clear();
                seeds = originalSeeds;
                rebuild(ring.source, ring.datacentre);
            }
        } finally {
            lock.unlock();
        }
    }
}
