#include "balance/cut_ring.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

namespace ashlar::balance {

bool keeps_order(const Partitioner& partitioner) {
    Token before = 0;
    // Checks the tokens of the keys "a" to "z". Hashed tokens are very unlikely to be in ascending order.
    for (char letter = 'a'; letter <= 'z'; ++letter) {
        const Token token = partitioner.token(std::string(1, letter));
        if (token <= before) return false;
        before = token;
    }
    return true;
}

CutRing cut_by_data(const Ring& ring, const std::vector<MeasuredNode>& measured) {
    struct Said {
        std::uint64_t bytes = 0;
        std::vector<std::pair<Token, std::uint64_t>> pieces;
    };
    std::vector<Said> most(ring.claims.size());
    for (const MeasuredNode& node : measured) {
        std::map<std::size_t, Said> claims;
        for (const wire::PartitionLoad& load : node.partitions) {
            Said& claim = claims[ring.partition_of(load.first)];
            claim.bytes += load.held_bytes;
            claim.pieces.emplace_back(load.first, load.held_bytes);
        }
        for (auto& [at, said] : claims)
            if (said.bytes > most[at].bytes) most[at] = std::move(said);
    }
    CutRing out{ring, {}};
    out.ring.claims.clear();
    for (std::size_t at = 0; at < ring.claims.size(); ++at) {
        std::ranges::sort(most[at].pieces);
        out.ring.claims.push_back(ring.claims[at]);
        out.bytes.push_back(0);
        for (const auto& [first, bytes] : most[at].pieces) {
            if (first > out.ring.claims.back().first) {
                out.ring.claims.push_back(Claim{first, ring.claims[at].owner});
                out.bytes.push_back(0);
            }
            out.bytes.back() += bytes;
        }
    }
    if (std::ranges::all_of(out.bytes, [](std::uint64_t bytes) { return bytes == 0; })) return {ring, {}};
    return out;
}

void add_cuts(Ring& ring, const std::vector<Token>& cuts) {
    std::vector<Claim> out;
    auto next = cuts.begin();
    for (std::size_t at = 0; at < ring.claims.size(); ++at) {
        const Token last = ring.range_of(at).last;
        out.push_back(ring.claims[at]);
        for (; next != cuts.end() && *next <= last; ++next) {
            if (*next <= out.back().first) continue;
            out.back().owner = NodeId{};
            out.push_back(Claim{*next, NodeId{}});
        }
    }
    ring.claims = std::move(out);
}

void deal_by_data(RingEdit& edit, const CutRing& cut) {
    for (const std::uint64_t bytes : cut.bytes) edit.loads.push_back({0, bytes});
    if (cut.bytes.empty()) return;
    for (const Claim& claim : cut.ring.claims) edit.cuts.push_back(claim.first);
}

}  // namespace ashlar::balance
