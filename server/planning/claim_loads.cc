#include "server/planning/claim_loads.h"

#include <algorithm>
#include <bit>
#include <set>

namespace ashlar::server {
namespace {

/// A node's request counters are ignored as unreliable if they cover less than this time.
constexpr Duration counted_least = seconds(5);
/// Writing this many bytes costs about as much as one more request.
constexpr std::uint64_t bytes_a_request = 4096;

std::vector<Token> cuts_of(const Ring& ring) {
    std::vector<Token> out;
    for (const Claim& claim : ring.claims) out.push_back(claim.first);
    return out;
}

std::uint64_t each_minute(const wire::PartitionLoad& load, Duration counted) {
    const std::uint64_t cost = std::uint64_t{load.reads} + load.writes + load.written_bytes / bytes_a_request;
    // The counts come from another node, so cap them to keep the sums from overflowing.
    return std::min<std::uint64_t>(cost, UINT32_MAX) * static_cast<std::uint64_t>(seconds(60).us / 1000) /
           static_cast<std::uint64_t>(counted.us / 1000);
}

}  // namespace

ClaimLoads claim_loads(const KeyOwners& owners, const std::vector<balance::MeasuredNode>& measured) {
    const Ring& ring = owners.ring;
    ClaimLoads out;
    out.loads.resize(ring.claims.size());
    std::set<NodeId> known;
    std::vector<std::uint64_t> served(ring.claims.size());
    out.copies.resize(ring.claims.size());
    for (const balance::MeasuredNode& node : measured) {
        // Take the largest reported size as the partition's size. Other nodes may be missing data, or hold only
        // leftovers from a rebalancing.
        std::map<std::size_t, std::uint64_t> held;
        for (const wire::PartitionLoad& load : node.partitions) held[ring.partition_of(load.first)] += load.held_bytes;
        for (const auto& [partition, bytes] : held) out.copies[partition] = std::max(out.copies[partition], bytes);
        if (node.counted < counted_least) continue;
        known.insert(node.node);
        for (const wire::PartitionLoad& load : node.partitions)
            served[ring.partition_of(load.first)] += each_minute(load, node.counted);
    }
    std::map<NodeId, std::vector<std::size_t>> claims;
    for (std::size_t i = 0; i < ring.claims.size(); ++i) claims[ring.claims[i].owner].push_back(i);
    for (const Member& member : ring.members)
        if (claims.contains(member.node) && !known.contains(member.node)) out.unknown.push_back(member.node);
    const auto lists = owners.lists();
    out.partitions.resize(ring.claims.size());
    for (std::size_t i = 0; i < ring.claims.size(); ++i) {
        const std::span<const NodeId> all = lists->owners(i);
        const auto heard = std::ranges::count_if(all, [&known](NodeId node) { return known.contains(node); });
        for (const NodeId owner : all) {
            const std::vector<std::size_t>& owned = claims[owner];
            if (owned.empty()) continue;
            const auto next = std::ranges::lower_bound(owned, i);
            ClaimLoad& claim = out.loads[next == owned.end() ? owned.front() : *next];
            claim.bytes += out.copies[i];
            if (heard == 0) continue;
            const std::uint64_t load = served[i] / static_cast<std::uint64_t>(heard);
            claim.requests += load;
            out.partitions[i] += load;
            out.requests += load;
        }
    }
    return out;
}

std::map<NodeId, std::uint32_t> load_shares(const KeyOwners& owners, const Ring& measured, const ClaimLoads& loads) {
    const Ring& ring = owners.ring;
    std::map<NodeId, std::uint64_t> sums;
    std::uint64_t all = 0;
    const auto lists = owners.lists();
    for (const ring::CommonPart& part : ring::common_parts(cuts_of(measured), cuts_of(ring))) {
        const std::span<const NodeId> replicas = lists->owners(part.to);
        for (const NodeId owner : replicas) {
            const std::uint64_t load = loads.partitions[part.from] / part.parts / replicas.size();
            sums[owner] += load;
            all += load;
        }
    }
    // Scale the sums down so that they can be multiplied by a million without overflow.
    constexpr int bits = 40;
    const int cut = std::max(static_cast<int>(std::bit_width(all)) - bits, 0);
    std::map<NodeId, std::uint32_t> out;
    for (const Member& member : ring.members)
        out[member.node] =
            all == 0 ? 0 : static_cast<std::uint32_t>((sums[member.node] >> cut) * 1'000'000 / (all >> cut));
    return out;
}

}  // namespace ashlar::server
