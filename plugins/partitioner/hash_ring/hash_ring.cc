#include "hash_ring.h"

#include <algorithm>
#include <map>
#include <tuple>

#include "kit/bytes.h"
#include "kit/hash.h"
#include "kit/text.h"

namespace ashlar::hash_ring {

namespace {

/// Keeps the places of nodes apart from the tokens of keys, which are hashed without a seed.
constexpr std::uint64_t place_seed = 0x706c616365;

Token place(NodeId node, std::uint64_t number) {
    Bytes name;
    kit::Writer out(name);
    out.u64(node.value);
    out.u64(number);
    return kit::hash64(name, place_seed);
}

/// How many places a node of capacity 1 has in the current ring, whatever the setting. Most nodes tell: one whose
/// machine was replaced by a larger one keeps its places until the next plan.
std::uint32_t tokens_of(const Ring* current, std::uint32_t setting) {
    if (current == nullptr || current->claims.size() < 2) return setting;
    std::map<NodeId, std::uint64_t> places;
    for (const Claim& claim : current->claims) ++places[claim.owner];
    // The cut at token 0 is no place.
    --places[current->claims.front().owner];
    std::map<std::uint64_t, std::size_t> told;
    for (const Member& member : current->members)
        if (member.capacity > 0) ++told[places[member.node] / member.capacity];
    const auto most =
        std::max_element(told.begin(), told.end(), [](const auto& a, const auto& b) { return a.second < b.second; });
    return most == told.end() || most->first == 0 ? setting : static_cast<std::uint32_t>(most->first);
}

}  // namespace

Token HashRing::token(View key) const noexcept {
    return kit::hash64(key);
}

Result<Ring> HashRing::plan(const PlanRequest& request) const noexcept {
    std::uint64_t capacity = 0;
    for (const Member& m : request.members) capacity += m.capacity;
    if (capacity == 0) return fail(Code::invalid_request, "no node can own a range: node.capacity is 0 on every node");
    const std::uint32_t tokens = tokens_of(request.current, tokens_);
    if (capacity > claims_max / tokens)
        return fail(Code::invalid_request,
                    kit::text("a total capacity of ", capacity, " times ", tokens, " tokens gives more than ",
                              claims_max, " virtual nodes: lower node.capacity or tokens"));
    Ring ring;
    ring.epoch.value = request.current != nullptr ? request.current->epoch.value + 1 : 1;
    ring.members.assign(request.members.begin(), request.members.end());
    ring.claims.reserve(static_cast<std::size_t>(capacity) * tokens + 1);
    for (const Member& m : request.members)
        for (std::uint64_t i = 0; i < std::uint64_t{m.capacity} * tokens; ++i)
            ring.claims.push_back(Claim{place(m.node, i), m.node});
    std::sort(ring.claims.begin(), ring.claims.end(),
              [](const Claim& a, const Claim& b) { return std::tie(a.first, a.owner) < std::tie(b.first, b.owner); });
    auto taken = [](const Claim& a, const Claim& b) { return a.first == b.first; };
    ring.claims.erase(std::unique(ring.claims.begin(), ring.claims.end(), taken), ring.claims.end());
    if (ring.claims.front().first != 0) ring.claims.insert(ring.claims.begin(), Claim{0, ring.claims.back().owner});
    return ring;
}

}  // namespace ashlar::hash_ring
