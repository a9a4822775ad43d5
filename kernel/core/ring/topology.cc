#include "ring/topology.h"

#include <algorithm>
#include <cstring>
#include <functional>
#include <type_traits>
#include <utility>

#include "kit/invariant.h"

namespace ashlar::ring {
namespace {

/// Returns the sorted partition boundaries of all rings, together with the boundaries of the moving ranges.
std::vector<Token> cuts_of(const std::vector<std::shared_ptr<const Ring>>& layouts, const port::RingMove& move) {
    std::vector<Token> out;
    const auto add = [&out](const auto& parts) {
        const auto known = static_cast<std::ptrdiff_t>(out.size());
        for (const auto& part : parts) out.push_back(part.first);
        std::inplace_merge(out.begin(), out.begin() + known, out.end());
        out.erase(std::unique(out.begin(), out.end()), out.end());
    };
    for (const auto& layout : layouts) add(layout->claims);
    add(move.spans);
    out.shrink_to_fit();
    return out;
}

/// Whether every token belongs to exactly one of these ranges, each of which is given by its first token.
template <class Part>
bool covers_all_tokens(const std::vector<Part>& parts) {
    return !parts.empty() && parts.front().first == 0 &&
           std::ranges::adjacent_find(parts, std::greater_equal<>(), &Part::first) == parts.end();
}

constexpr const char* ring_is_covered = "the partitions of a ring cover every token exactly once";

}  // namespace

bool same_layout(const Ring& one, const Ring& other) {
    static_assert(std::has_unique_object_representations_v<Claim>);
    if (&one == &other) return true;
    return one.claims.size() == other.claims.size() && one.members == other.members &&
           (one.claims.empty() ||
            std::memcmp(one.claims.data(), other.claims.data(), one.claims.size() * sizeof(Claim)) == 0);
}

Topology::Topology(std::shared_ptr<const Ring> ring, std::string replicator)
    : ring_(std::move(ring)), layouts_{ring_}, replicator_(std::move(replicator)) {
    // A node has no partitions until its cluster has formed.
    kit::invariant(ring_->claims.empty() || covers_all_tokens(ring_->claims), ring_is_covered);
    cuts_ = std::make_shared<const std::vector<Token>>(cuts_of(layouts_, move_));
    move_.spans.push_back(port::RingSpan{0, 0, port::MoveStage::stable, ring_->epoch});
}

Topology::Topology(const Ring& wanted, std::vector<Member> members, port::RingMove move, std::string replicator)
    : move_(std::move(move)), replicator_(std::move(replicator)) {
    for (const port::FormerRing& former : move_.former) layouts_.push_back(std::make_shared<const Ring>(former.ring));
    layouts_.push_back(std::make_shared<const Ring>(wanted));
    for (const auto& layout : layouts_) kit::invariant(covers_all_tokens(layout->claims), ring_is_covered);
    kit::invariant(covers_all_tokens(move_.spans), "the spans of a rebalancing cover every token exactly once");
    auto ring = std::make_shared<Ring>();
    ring->epoch = wanted.epoch;
    ring->members = std::move(members);
    cuts_ = std::make_shared<const std::vector<Token>>(cuts_of(layouts_, move_));
    ring->claims.reserve(cuts_->size());
    for (const Token first : *cuts_) {
        const Ring& layout = *layouts_[read_layout(span_of(first))];
        ring->claims.push_back(Claim{first, layout.claims[partition_in(layout, first)].owner});
    }
    ring_ = std::move(ring);
}

const port::RingSpan& Topology::span_of(Token token) const {
    if (move_.spans.size() == 1) return move_.spans.front();
    auto after = std::ranges::upper_bound(move_.spans, token, {}, &port::RingSpan::first);
    return *std::prev(after);
}

Epoch Topology::term(const TokenRange& tokens) const {
    if (!moves()) return ring_->epoch;
    const port::RingSpan* span = &span_of(tokens.first);
    const port::RingSpan* const end = move_.spans.data() + move_.spans.size();
    Epoch latest;
    for (; span != end && span->first <= tokens.last; ++span) latest = std::max(latest, span->term);
    return latest;
}

}  // namespace ashlar::ring
