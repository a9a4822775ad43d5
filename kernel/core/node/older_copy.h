// Handles a node that has started from an outdated copy of its disk, because no member could prove in time that the
// copy was outdated (disk_verdict.h).
//
// Such a node lacks the writes that it acknowledged after the copy was made. It therefore does not count towards read
// quorums until anti-entropy has repaired it (tables/missing_ranges.h). The copy is detected, at the start or later,
// when a member reports an incarnation or reserved version counters that the disk does not record (address_book.h). If
// that member may have purged tombstones that the disk lacks, the node must stop serving. Event loop only.
#pragma once

#include <map>
#include <string>

#include "ashlar/host.h"
#include "ashlar/ring.h"
#include "node/remembered_identity.h"
#include "request/versions/dot_counters.h"
#include "tables/missing_ranges.h"

namespace ashlar::node {

class OlderCopy {
public:
    /// `life` is the incarnation under which the other members know this node.
    OlderCopy(const RememberedIdentity& past, std::uint32_t life, const request::DotCounters& dots,
              Duration tombstone_grace, tables::MissingRanges& missing, Log& log);

    /// Checks gossip for evidence that this disk is outdated. Returns true if the message needs no further handling.
    bool hear(const Ring& ring, const wire::Sender& from, const wire::Message& message, NodeId self, WallTime now);
    void pump(const port::Turn& turn);
    bool is_found() const { return past_.is_older(); }
    /// Whether the evidence of an outdated disk is so strong that the node must stop serving requests.
    bool is_proven() const { return past_.verdict.state == DiskVerdict::State::outdated; }
    /// Judges the incarnations after the running one that peers gossip for this node (Members::later_incarnations).
    /// Returns the latest if they show that the node must stop serving, and 0 otherwise.
    std::uint32_t superseding_incarnation(const std::map<NodeId, std::uint32_t>& reported,
                                          std::size_t live_peers) const;
    std::string refusal() const { return past_.refusal(); }
    /// Returns a warning for the status, or an empty string if the disk is current or has been repaired.
    std::string problem() const;

private:
    void judge(const Ring& ring, const MemberReport& report);

    RememberedIdentity past_;  ///< What the members remembered of this node at its start, or reported later.
    const std::uint32_t life_;
    const request::DotCounters& dots_;
    const std::uint64_t first_lease_;  ///< The highest version counter that was reserved at this start.
    const Duration tombstone_grace_;
    tables::MissingRanges& missing_;
    Log& log_;
    enum class Gap : std::uint8_t { none, opening, open } gap_ = Gap::none;
};

}  // namespace ashlar::node
