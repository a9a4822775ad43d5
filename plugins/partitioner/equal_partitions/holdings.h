// Counts the replicas that each member holds if each partition is stored on the next distinct nodes clockwise, and
// predicts how the counts change when some partitions are assigned to another node.
#pragma once

#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "kit/member_sites.h"
#include "neighbours.h"

namespace ashlar::equal_partitions {

/// A range of neighbouring partitions that is given to one new owner. It does not wrap around the end of the ring.
struct Handover {
    std::size_t first = 0, end = 0;
    std::uint32_t taker = nobody;
};

struct Effect {
    /// Pairs of a member and the number of replicas that it gains.
    std::vector<std::pair<std::uint32_t, std::int64_t>> changes;
    /// The change in the number of replica pairs that share a rack, and that share a data centre.
    std::int64_t same_rack = 0, same_datacentre = 0;

    std::int64_t gain_of(std::uint32_t member) const;
};

class Holdings {
public:
    Holdings(Owners owners, std::span<const Member> members, std::uint32_t window);

    const Owners& owners() const { return owners_; }
    std::int64_t held(std::uint32_t member) const { return held_[member]; }
    std::uint32_t rack(std::uint32_t member) const { return sites_.rack[member]; }
    bool has_several_datacentres() const { return sites_.datacentres > 1; }
    Effect effect_of(const Handover& handover) const;
    void apply(const Handover& handover);

private:
    using Replicas = std::vector<std::uint32_t>;
    std::uint32_t owner_after(const Handover& handover, std::size_t partition) const;
    Replicas replicas_of(std::size_t partition, const Handover& handover) const;
    void step_back(Replicas& replicas, std::uint32_t owner) const;
    void count_in(Effect& effect, const Replicas& replicas, std::int64_t partitions) const;

    Owners owners_;
    kit::MemberSites sites_;
    std::uint32_t window_;
    std::vector<std::int64_t> held_;
};

}  // namespace ashlar::equal_partitions
