// What a node's watermark (watermark.h) records about its previous run. The node uses this to work out how old its data
// is if its disk turns out to be an outdated copy, and to tell other members how recent its records of them are.
#pragma once

#include <algorithm>
#include <vector>

#include "ashlar/types.h"

namespace ashlar::node {

/// A start of this node after which some members have not been heard from. Those members might still reveal that the
/// node started from an outdated disk, so this record is kept across restarts until they have all returned.
struct UnconfirmedStart {
    WallTime ran_until{0};          ///< LastRun::until as it was before the unconfirmed start.
    std::uint32_t life = 0;         ///< The incarnation before the unconfirmed start.
    std::uint32_t next_life = 0;    ///< The next incarnation that was announced, or `life` if there is none.
    std::uint64_t lease = 0;        ///< The counter lease before the unconfirmed start.
    std::uint64_t next_lease = 0;   ///< The next lease that the node took in the incarnation `life`.
    std::vector<NodeId> unheard{};  ///< The members not heard from since. Empty if no start is unconfirmed.

    /// Whether the unconfirmed start skipped this incarnation or lease, which is then from a run that the disk lacks.
    bool has_skipped(std::uint32_t noted_life, std::uint64_t noted_lease) const {
        if (unheard.empty()) return false;
        return noted_life == life ? lease < noted_lease && noted_lease < next_lease
                                  : life < noted_life && noted_life < next_life;
    }
};

struct LastRun {
    WallTime until{0};       ///< The node was still running at this time. It is 0 if there is no watermark.
    bool is_latest = false;  ///< False if the node has run since `until` under a release without watermarks.
    UnconfirmedStart start{};

    /// The latest time at which this node can have exchanged data with a member, or 0 if that is unknown.
    WallTime last_contact(NodeId member) const {
        if (!is_latest) return WallTime{0};
        return start.ran_until.us > 0 && std::ranges::count(start.unheard, member) != 0 ? start.ran_until : until;
    }
};

}  // namespace ashlar::node
