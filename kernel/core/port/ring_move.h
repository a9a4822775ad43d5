// By which ring each partition lives while data moves to another one.
//
// A change of the ring is agreed at once, and takes effect partition by partition, when their new owners have the data.
// Until then a partition keeps the owners that an earlier ring gave it (docs/internals/protocols.md, "Moving
// partitions"). Plain values; part of the agreed state.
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

/// How far a partition is on its way to the wanted ring.
enum class MoveStage : std::uint8_t {
    settled,   ///< its owners read and write; the next ones are being sent its data
    joint,     ///< writes need a quorum of its owners and one of the next owners; its owners are read
    switched,  ///< the same, but the next owners are read
};

/// A ring that was wanted before, with what it needs to find the owners of a partition that still lives by it.
struct FormerRing {
    Ring ring;                                                 ///< its epoch: when it was agreed
    std::vector<std::pair<TableId, Replication>> replication;  ///< of tables that have another one now; sorted
    std::string replicator{};                                  ///< as ledger::Agreed::replicator
    bool operator==(const FormerRing&) const = default;
};

/// From `first` to just before the next span's first, all partitions are equally far.
struct RingSpan {
    static constexpr std::uint32_t wanted = ~std::uint32_t{0};

    Token first = 0;
    std::uint32_t layout = 0;  ///< index in RingMove::former of the ring they live by; the size of that: the wanted one
    MoveStage stage = MoveStage::settled;
    Epoch term;  ///< the epoch in which their owners or their stage last changed
    /// Whose owners come next, for partitions that are changing owners: `wanted`, or an index in RingMove::former if a
    /// later plan has overtaken them. They end this step first.
    std::uint32_t towards = wanted;
    bool operator==(const RingSpan&) const = default;
};

struct RingMove {
    static constexpr std::size_t former_max = 8;
    /// Nodes that speak a protocol below 5 read no more, and no partitions that were overtaken.
    static constexpr std::size_t former_max_before_5 = 3;

    std::vector<FormerRing> former;  ///< oldest first; empty: nothing moves, and the rest is empty too
    std::vector<RingSpan> spans;     ///< sorted; the first one begins at 0
    std::vector<NodeId> dead;        ///< sorted; an operator has said that they never come back: nobody waits for them
    std::vector<Member> leaving;     ///< sorted; of rings given up meanwhile: they may still have hints to deliver
    bool paused = false;             ///< no partition sets out, and no data is sent ahead
    std::uint64_t plan = 0;          ///< names the plan that was committed last

    bool any() const { return !former.empty(); }
    /// The ring whose owners come next: index in `former`, or its size for the wanted one.
    std::size_t next_of(const RingSpan& span) const {
        return span.towards == RingSpan::wanted ? former.size() : span.towards;
    }
    /// Returns the epoch of the last step, if all partitions live by the wanted ring.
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

/// Makes one span of neighbours that are equally far.
inline void join_spans(RingMove& move) {
    const auto alike = [](const RingSpan& a, const RingSpan& b) {
        return a.layout == b.layout && a.stage == b.stage && a.term == b.term && a.towards == b.towards;
    };
    move.spans.erase(std::unique(move.spans.begin(), move.spans.end(), alike), move.spans.end());
}

}  // namespace ashlar::port
