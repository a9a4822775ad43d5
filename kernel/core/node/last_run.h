// What a node's watermark (watermark.h) records about its previous run. The node uses this to work out how old its data
// is if its disk turns out to be an outdated copy, and to tell other members how recent its records of them are.
#pragma once

#include <algorithm>
#include <vector>

#include "ashlar/types.h"

namespace ashlar::node {

/// Describes a start of this node that some members have not confirmed, because they have not been heard from since.
/// They may yet reveal that the disk was outdated. A *lease* is the highest version counter that a node has reserved.
struct UnconfirmedStart {
    WallTime ran_until{0};          ///< The last time that the node was known to run before that start.
    std::uint32_t life = 0;         ///< The incarnation before the unconfirmed start.
    std::uint32_t next_life = 0;    ///< The incarnation announced after that start, or `life` if there is none.
    std::uint64_t lease = 0;        ///< The highest reserved version counter before that start.
    std::uint64_t next_lease = 0;   ///< The lease after that start, or UINT64_MAX if it announced a new incarnation.
    std::vector<NodeId> unheard{};  ///< The members not heard from since. Empty if no start is unconfirmed.

    /// Whether a member reports an incarnation or a lease between the values before and after this start. This disk
    /// never used those values, so another copy of the disk did, and this one is outdated.
    bool has_skipped(std::uint32_t noted_life, std::uint64_t noted_lease) const {
        if (unheard.empty()) return false;
        return noted_life == life ? lease < noted_lease && noted_lease < next_lease
                                  : life < noted_life && noted_life < next_life;
    }
};

struct LastRun {
    WallTime until{0};       ///< The node was still running at this time. It is 0 if there is no watermark.
    bool is_latest = false;  ///< False if the node has since run under an older release, which writes no watermark.
    UnconfirmedStart start{};

    /// The latest time at which this node can have exchanged data with a member, or 0 if that is unknown.
    WallTime last_contact(NodeId member) const {
        if (!is_latest) return WallTime{0};
        return start.ran_until.us > 0 && std::ranges::count(start.unheard, member) != 0 ? start.ran_until : until;
    }
};

}  // namespace ashlar::node
