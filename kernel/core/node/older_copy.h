// A node that continued on an older copy of its disk, because no other member could prove it at the start
// (remembered_identity.h).
//
// It lacks the writes that it acknowledged after the copy was made. So it does not count for reads until it was
// compared with the other replicas (tables/missing_ranges.h), and status says so. This is known at the start, or later
// from a member that had noted an incarnation which the disk does not know (address_book.h). Loop only.
#pragma once

#include <string>

#include "ashlar/host.h"
#include "ashlar/ring.h"
#include "node/remembered_identity.h"
#include "tables/missing_ranges.h"

namespace ashlar::node {

class OlderCopy {
public:
    /// `life`: the incarnation under which others know this node.
    OlderCopy(const RememberedIdentity& past, std::uint32_t life, tables::MissingRanges& missing, Log& log);

    /// Looks for an incarnation that the disk does not know. True if the message had no other purpose.
    bool hear(const Ring& ring, const wire::Sender& from, const wire::Message& message, NodeId self);
    void pump(const port::Turn& turn);
    bool is_found() const { return lost_ != 0; }
    /// For status; empty: no older copy, or compared since.
    std::string problem() const;

private:
    const std::uint32_t known_;  ///< the last incarnation on the disk at the start; 0: no member was asked
    const std::uint32_t life_;
    const bool is_confirmed_;
    tables::MissingRanges& missing_;
    Log& log_;
    std::uint32_t lost_ = 0;  ///< the latest incarnation that the disk does not know; 0: none
    enum class Gap : std::uint8_t { none, opening, open } gap_ = Gap::none;
};

}  // namespace ashlar::node
