// Records which ring determines the replicas of each partition during rebalancing. It is part of the cluster metadata.
//
// The members agree on a new ring, the *wanted* ring, in one step. It takes effect partition by partition, as the new
// replicas receive the data. Until then a partition keeps the replicas that an earlier ring gave it
// (docs/internals/protocols.md, "Moving partitions").
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "ashlar/ring.h"
#include "ashlar/types.h"

namespace ashlar::port {

/// The stage that a partition has reached in its move to the wanted ring.
enum class MoveStage : std::uint8_t {
    stable,    ///< The current replicas serve reads and writes. Any next replicas are being sent the data.
    joint,     ///< Writes need a quorum of both the current and the next replicas. Reads go to the current ones.
    switched,  ///< Writes still need both quorums, but reads go to the next replicas.
};

/// An earlier ring, with everything that is needed to find the replicas of the partitions that still follow it.
struct FormerRing {
    Ring ring;                                                 ///< Its epoch is the one in which it was agreed.
    std::vector<std::pair<TableId, Replication>> replication;  ///< The tables' former replication, where it differs.
    std::string replicator{};                                  ///< See ledger::Agreed::replicator.
    bool operator==(const FormerRing&) const = default;
};

/// A range of adjacent partitions that are at the same stage of a move. It extends from `first` to the next span.
struct RingSpan {
    static constexpr std::uint32_t wanted = ~std::uint32_t{0};

    Token first = 0;
    std::uint32_t layout = 0;  ///< The index in RingMove::former of the ring in force, or former.size() for the target.
    MoveStage stage = MoveStage::stable;
    Epoch term;  ///< The epoch in which the replicas or the stage of these partitions last changed.
    /// The ring to which the partitions are moving. It is `wanted`, or an index into RingMove::former if a later plan
    /// has superseded their destination. Such partitions finish their current move first.
    std::uint32_t towards = wanted;
    bool operator==(const RingSpan&) const = default;
};

struct RingMove {
    static constexpr std::size_t former_max = 8;

    std::vector<FormerRing> former;  ///< Oldest first. If it is empty, nothing moves and all fields are empty.
    std::vector<RingSpan> spans;     ///< Sorted. The first span begins at token 0.
    std::vector<NodeId> dead;        ///< The force-removed nodes, sorted. No step waits for them.
    std::vector<Member> leaving;     ///< Former members that may still have hints to deliver, sorted.
    bool paused = false;             ///< No partition begins to move, and no data is sent ahead of a move.
    std::uint64_t plan = 0;          ///< The ID of the plan that was committed last.

    bool any() const { return !former.empty(); }
    /// Returns the ring to which a span is moving: an index into `former`, or its size for the wanted ring.
    std::size_t next_of(const RingSpan& span) const {
        return span.towards == RingSpan::wanted ? former.size() : span.towards;
    }
    /// Returns the epoch in which the move finished, or nothing if some partition still follows a former ring.
    std::optional<Epoch> finished_in() const {
        std::optional<Epoch> last;
        for (const RingSpan& span : spans) {
            if (span.layout != former.size()) return std::nullopt;
            last = std::max(last.value_or(span.term), span.term);
        }
        return last;
    }
    bool operator==(const RingMove&) const = default;
};

/// Merges neighbouring token ranges that have the same ring, stage, epoch and destination.
inline void join_spans(RingMove& move) {
    const auto alike = [](const RingSpan& a, const RingSpan& b) {
        return a.layout == b.layout && a.stage == b.stage && a.term == b.term && a.towards == b.towards;
    };
    move.spans.erase(std::unique(move.spans.begin(), move.spans.end(), alike), move.spans.end());
}

}  // namespace ashlar::port
