// The compact encoding of a ring, with one or two bytes per partition. Every metadata format uses it while partitions
// move, and format 1000 always does. docs/internals/disk.md, section "Cluster metadata", describes the fields.
#pragma once

#include <cstdint>
#include <vector>

#include "ashlar/ring.h"
#include "kit/bytes.h"

namespace ashlar::ledger {

/// Finds a member's position in a ring in constant time, for loops over all partitions. The ring must outlive it.
class MemberIndex {
public:
    explicit MemberIndex(const Ring& ring);
    /// Returns the node's index in Ring::members, or the number of members if the node is not a member.
    std::size_t of(NodeId node) const;

private:
    std::size_t slot_of(NodeId node) const { return (node.value * 0x9e3779b97f4a7c15) >> shift_; }

    const Ring& ring_;
    int shift_;
    std::vector<std::uint32_t> slots_;  ///< A hash table of member indices. Collisions fall back to binary search.
};

/// Encodes a ring. If `base` has the same partitions, only those that are assigned differently are written.
void put_compact_ring(kit::Writer& out, const Ring& ring, const Ring* base = nullptr);
/// Decodes what put_compact_ring() wrote, or marks the reader as failed. The caller validates the ring.
Ring read_compact_ring(kit::Reader& in, const Ring* base = nullptr);

}  // namespace ashlar::ledger
