// A node that continued on an older copy of its disk, because no other member could prove it at the start
// (remembered_identity.h).
//
// It lacks the writes that it acknowledged after the copy was made. So it does not count for reads until it was
// compared with the other replicas (tables/missing_ranges.h), and status says so. This is known at the start, or later
// from a member that had noted an incarnation or a lease which the disk does not know (address_book.h). If
// that member may have purged tombstones which the disk lacks, the node must stop serving. Loop only.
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
              Duration tombstone_grace, tables::MissingRanges& missing, Log& log);

    /// Looks for an incarnation or a lease that the disk does not know. True if the message had no other purpose.
    bool hear(const Ring& ring, const wire::Sender& from, const wire::Message& message, NodeId self, WallTime now);
    void pump(const port::Turn& turn);
    bool is_found() const { return past_.is_older(); }
    /// Whether the node must stop serving, as it would have refused to start had the members answered in time.
    bool is_proven() const { return is_proven_; }
    std::string refusal() const { return past_.refusal(); }
    /// For status; empty: no older copy, or compared since.
    std::string problem() const;

private:
    bool hear_entry(const Ring& ring, NodeId from, const wire::GossipDelta& delta, NodeId self, WallTime now);
    bool is_lost_life(std::uint32_t life, bool is_note) const;

    RememberedIdentity past_;  ///< as of the start, with the lost incarnation and lease that were heard since
    const std::uint32_t life_;
    const request::DotCounters& dots_;
    const std::uint64_t first_lease_;  ///< taken at this start
    const Duration tombstone_grace_;
    tables::MissingRanges& missing_;
    Log& log_;
    std::set<NodeId> witnesses_;
    bool is_proven_ = false;
    enum class Gap : std::uint8_t { none, opening, open } gap_ = Gap::none;
};

}  // namespace ashlar::node
