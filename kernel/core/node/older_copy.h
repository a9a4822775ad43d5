// A node that continued on an older copy of its disk, because no other member could prove it at the start
// (remembered_identity.h).
//
// It lacks the writes that it acknowledged after the copy was made. So it does not count for reads until it was
// compared with the other replicas (tables/missing_ranges.h), and status says so. This is known at the start, or later
// from a member that had noted an incarnation or a lease which the disk does not know (address_book.h). Loop only.
#pragma once

#include <set>
#include <string>

#include "ashlar/host.h"
#include "ashlar/ring.h"
#include "node/remembered_identity.h"
#include "request/versions/dot_counters.h"
#include "tables/missing_ranges.h"

namespace ashlar::node {

class OlderCopy {
public:
    /// `life`: the incarnation under which others know this node.
    OlderCopy(const RememberedIdentity& past, std::uint32_t life, const request::DotCounters& dots,
              tables::MissingRanges& missing, Log& log);

    /// Looks for an incarnation or a lease that the disk does not know. True if the message had no other purpose.
    bool hear(const Ring& ring, const wire::Sender& from, const wire::Message& message, NodeId self);
    void pump(const port::Turn& turn);
    bool is_found() const { return lost_ != 0; }
    /// Whether at least half of the other members have heard such a lease themselves. The node must stop serving then,
    /// as it would have refused to start had they answered in time. This waits until its ranges are durably marked as
    /// missing, because the members forget the lease once they hear the present one.
    bool is_proven() const { return is_proven_ && gap_ == Gap::open; }
    std::string refusal() const;
    /// For status; empty: no older copy, or compared since.
    std::string problem() const;

private:
    bool hear_lease(const Ring& ring, NodeId from, const wire::GossipDelta& delta, NodeId self);

    const std::uint32_t known_;  ///< the last incarnation on the disk at the start; 0: no member was asked
    const std::uint32_t life_;
    const bool is_confirmed_;
    const request::DotCounters& dots_;
    const std::uint64_t old_lease_;    ///< on the disk before this start
    const std::uint64_t first_lease_;  ///< taken at this start
    tables::MissingRanges& missing_;
    Log& log_;
    std::uint32_t lost_ = 0;  ///< the latest incarnation that the disk does not know, or knows only in part; 0: none
    std::uint64_t lost_lease_ = 0;
    std::set<NodeId> witnesses_;
    bool is_proven_ = false;
    enum class Gap : std::uint8_t { none, opening, open } gap_ = Gap::none;
};

}  // namespace ashlar::node
