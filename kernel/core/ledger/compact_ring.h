// The encoding of a ring in which a claim takes one or two bytes. Every format uses it while partitions move, and
// format 1000 always does. docs/internals/disk.md, section "Cluster metadata", describes the fields.
#pragma once

#include <cstdint>
#include <vector>

#include "ashlar/ring.h"
#include "kit/bytes.h"

namespace ashlar::ledger {

/// Finds a member's position in a ring in constant time, for loops over all claims. The ring must outlive it.
class MemberIndex {
public:
    explicit MemberIndex(const Ring& ring);
    /// Returns the number of members if the node is not one of them.
    std::size_t of(NodeId node) const;

private:
    std::size_t slot_of(NodeId node) const { return (node.value * 0x9e3779b97f4a7c15) >> shift_; }

    const Ring& ring_;
    int shift_;
    std::vector<std::uint32_t> slots_;  ///< A guess for each slot. A wrong guess falls back to a binary search.
};

/// If `base` has the same partitions, only the claims that differ from it are written.
void put_compact_ring(kit::Writer& out, const Ring& ring, const Ring* base = nullptr);
/// Marks the reader as failed if the bytes are malformed. The caller checks that the ring is well-formed.
Ring take_compact_ring(kit::Reader& in, const Ring* base = nullptr);

}  // namespace ashlar::ledger
