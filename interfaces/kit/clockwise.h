// Lists the members of a ring clockwise from a token, which is the order in which a replicator considers them. The code
// is pure, and may run on any thread.
#pragma once

#include <algorithm>
#include <bit>
#include <cstdint>
#include <vector>

#include "ashlar/ring.h"

namespace ashlar::kit {

/// A hash table from node ID to member index. A walk around the ring makes thousands of lookups, so the slots hold the
/// IDs themselves, which avoids cache misses.
class MemberIndex {
public:
    explicit MemberIndex(const std::vector<Member>& members)
        : none_(static_cast<std::uint32_t>(members.size())),
          slots_(std::bit_ceil(members.size() * 2 + 1), Slot{{}, none_}) {
        for (std::uint32_t i = 0; i < none_; ++i) slots_[slot_of(members[i].node)] = Slot{members[i].node, i};
    }
    /// Returns the node's index, or members.size() if it is not a member.
    std::size_t of(NodeId node) const { return slots_[slot_of(node)].member; }

private:
    struct Slot {
        NodeId node;
        std::uint32_t member;
    };

    /// Returns the node's slot, or the free slot where it would be inserted.
    std::size_t slot_of(NodeId node) const {
        const std::size_t mask = slots_.size() - 1;
        std::size_t slot = (node.value ^ node.value >> 32) & mask;
        while (slots_[slot].member != none_ && slots_[slot].node != node) slot = (slot + 1) & mask;
        return slot;
    }

    std::uint32_t none_;
    std::vector<Slot> slots_;
};

/// A resumable walk around the ring. It visits each member that can hold data once, clockwise from a token, and ends
/// with the members that own no partition.
class ClockwiseWalk {
public:
    ClockwiseWalk(const Ring& ring, Token token)
        : ring_(ring),
          index_(ring.members),
          passed_(ring.members.size() + 1, 1),
          claim_(ring.claims.empty() ? 0 : ring.partition_of(token)),
          claims_left_(ring.claims.size()) {
        for (std::size_t i = 0; i < ring.members.size(); ++i) {
            if (ring.members[i].capacity == 0) continue;
            passed_[i] = 0;
            ++able_;
        }
    }

    /// Continues the walk until it has visited `count` members, or all members if there are fewer.
    void extend(std::size_t count) {
        count = std::min(count, able_);
        met_.reserve(count);
        for (; claims_left_ > 0 && met_.size() < count; --claims_left_) {
            meet(index_.of(ring_.claims[claim_].owner));
            if (++claim_ == ring_.claims.size()) claim_ = 0;
        }
        for (std::size_t i = 0; met_.size() < count; ++i) meet(i);
    }
    /// Returns the members met so far, as indices into Ring::members.
    const std::vector<std::size_t>& met() const { return met_; }
    bool is_complete() const { return met_.size() == able_; }

private:
    void meet(std::size_t member) {
        if (passed_[member] != 0) return;
        passed_[member] = 1;
        met_.push_back(member);
    }

    const Ring& ring_;
    MemberIndex index_;
    /// Which members to skip. The extra last element is for nodes that are not members.
    std::vector<unsigned char> passed_;
    std::size_t claim_;
    std::size_t claims_left_;
    std::size_t able_ = 0;
    std::vector<std::size_t> met_;
};

/// Returns the result of a complete ClockwiseWalk. kit/short_walk.h is much faster on large rings.
inline std::vector<std::size_t> clockwise(const Ring& ring, Token token) {
    ClockwiseWalk walk(ring, token);
    walk.extend(ring.members.size());
    return walk.met();
}

}  // namespace ashlar::kit
