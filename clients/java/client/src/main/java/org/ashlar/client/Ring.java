package org.ashlar.client;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import java.util.function.Predicate;

/** Routes keys to their replicas. It is immutable, and is replaced as a whole. */
final class Ring {
    private record Owner(Node node, boolean isLocal) {}

    /** The response that this ring was built from. Its epoch is 0 until a node has sent one. */
    final RingResponse source;
    /** The data centre whose nodes are tried first. */
    final String datacentre;
    final Set<Node> members = new LinkedHashSet<>();
    /** The members, followed by the seeds that are not members. */
    final List<Node> nodes;
    /** Whether all addresses and token ranges were valid. If not, the ring is fetched again. */
    final boolean isComplete;
    private final String tokenFunction;
    private final Map<String, byte[]> separators = new HashMap<>();
    private final long[] firstTokens; // The sign bit is flipped, so that signed comparisons give the unsigned order.
    private final List<Owner> owners = new ArrayList<>();

    /**
     * Builds a ring. {@code nodeOf} maps an advertised address to its node, or to null if the address is invalid. The keys of such a
     * member are routed to the member of the preceding range.
     */
    Ring(RingResponse source, String datacentre, Function<String, Node> nodeOf, List<Node> seeds) {
        this.source = source;
        this.datacentre = datacentre;
        tokenFunction = source.tokenFunction;
        List<Owner> byIndex = new ArrayList<>();
        Map<String, Node> byName = new LinkedHashMap<>();
        for (RingResponse.Member member : source.members) {
            Node node = nodeOf.apply(member.address());
            byIndex.add(node == null ? null : new Owner(node, member.datacentre().equals(datacentre)));
            if (node != null) {
                members.add(node);
                byName.put(node.name, node);
            }
        }
        for (Node seed : seeds) {
            byName.putIfAbsent(seed.name, seed);
        }
        nodes = List.copyOf(byName.values());
        long[] tokens = new long[source.claims.size()];
        for (RingResponse.Claim claim : source.claims) {
            if (claim.owner() >= 0 && claim.owner() < byIndex.size() && byIndex.get(claim.owner()) != null) {
                tokens[owners.size()] = claim.first() ^ Long.MIN_VALUE;
                owners.add(byIndex.get(claim.owner()));
            }
        }
        firstTokens = Arrays.copyOf(tokens, owners.size());
        isComplete = source.epoch > 0 && members.size() == source.members.size() && owners.size() == source.claims.size();
        for (RingResponse.TableInfo table : source.tables) {
            if (table.separator().length > 0) {
                separators.put(table.name(), table.separator());
            }
        }
    }

    long epoch() {
        return source.epoch;
    }

    boolean anyNode(Predicate<Node> test) {
        for (Node node : nodes) {
            if (test.test(node)) {
                return true;
            }
        }
        return false;
    }

    /** Returns the partition key that all keys with this prefix share, or null if they do not share one. */
    byte[] groupOfPrefix(String table, byte[] prefix) {
        byte[] separator = separators.get(table);
        for (int at = 0; separator != null && at + separator.length <= prefix.length; at++) {
            if (Arrays.equals(prefix, at, at + separator.length, separator, 0, separator.length)) {
                return at == 0 ? null : Arrays.copyOf(prefix, at);
            }
        }
        return null;
    }

    byte[] partitionKey(String table, byte[] key) {
        byte[] group = groupOfPrefix(table, key);
        return group == null ? key : group;
    }

    /** Returns the index of the token range that contains the keys of a request, or -1 if the request can go to any node. */
    int rangeOf(Request request) {
        byte[] key = request.key != null ? partitionKey(request.table, request.key) : request.group == null ? null : request.group.apply(this);
        long token;
        if (key == null || owners.isEmpty()) {
            return -1;
        } else if (tokenFunction.equals("xxh3") && key.length <= Tokens.MAX_HASHED_BYTES) {
            token = Tokens.xxh3(key);
        } else if (tokenFunction.equals("key_prefix")) {
            token = Tokens.keyPrefix(key);
        } else {
            return -1;
        }
        int found = Arrays.binarySearch(firstTokens, token ^ Long.MIN_VALUE);
        return found >= 0 ? found : Math.floorMod(-found - 2, firstTokens.length);
    }

    /** Like {@link #walk}, for a request that can go to any node. It starts at a random token range. */
    Node walkFromAnywhere(Predicate<Node> accepts) {
        return owners.isEmpty() ? null : walk(ThreadLocalRandom.current().nextInt(owners.size()), false, accepts);
    }

    /**
     * Goes round the ring from a token range, and returns the first node that is accepted, or null. It may offer a node several times.
     * Local nodes come first, except in a serial table, where plain ring order puts the key's leader first.
     */
    Node walk(int range, boolean isSerial, Predicate<Node> accepts) {
        for (int pass = 0; pass < 2; pass++) {
            for (int step = 0; step < owners.size(); step++) {
                Owner owner = owners.get((range + step) % owners.size());
                if ((isSerial || owner.isLocal) == (pass == 0) && accepts.test(owner.node)) {
                    return owner.node;
                }
            }
        }
        return null;
    }
}
