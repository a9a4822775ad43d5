// What a node's watermark (watermark.h) says about the time before its start. The node uses it to tell how old its data
// is when a member knows more about it than its disk does, and to tell the members how recent its own notes are.
#pragma once

#include <algorithm>
#include <vector>

#include "ashlar/types.h"

namespace ashlar::node {

/// A start since which the node has not heard from all members. It may have started from an outdated copy then, so it
/// keeps this record across further starts until those members have returned.
struct UnconfirmedStart {
    WallTime ran_until{0};          ///< LastRun::until as it was before the unconfirmed start.
    std::uint32_t life = 0;         ///< The incarnation before the unconfirmed start.
    std::uint32_t next_life = 0;    ///< The next incarnation that was announced, or `life` if there is none.
    std::uint64_t lease = 0;        ///< The counter lease before the unconfirmed start.
    std::uint64_t next_lease = 0;   ///< The next lease that the node took in the incarnation `life`.
    std::vector<NodeId> unheard{};  ///< The members not heard from. If it is empty, there is no such start.

    /// Whether the unconfirmed start skipped this incarnation or lease, so that only a lost run can have announced it.
    bool has_skipped(std::uint32_t noted_life, std::uint64_t noted_lease) const {
        if (unheard.empty()) return false;
        return noted_life == life ? lease < noted_lease && noted_lease < next_lease
                                  : life < noted_life && noted_life < next_life;
    }
};

struct LastRun {
    WallTime until{0};       ///< The node was still running at this time. It is 0 if there is no watermark.
    bool is_latest = false;  ///< The node has not run since, as it would have under a release without watermarks.
    UnconfirmedStart start{};

    /// The latest time at which this node can have exchanged data with a member, or 0 if that is unknown.
    WallTime last_contact(NodeId member) const {
        if (!is_latest) return WallTime{0};
        return start.ran_until.us > 0 && std::ranges::count(start.unheard, member) != 0 ? start.ran_until : until;
    }
};

}  // namespace ashlar::node
