// Contract of a partitioner: keys to tokens, members to rings.
//
// Pure and deterministic: the same arguments give the same answer on every node, compiler and day (no
// floating point, std::hash or <random> in a decision). Cluster-affecting: nodes with different
// partitioners refuse each other, and so does a cluster a new node with other settings of it, unless plans go by
// the ring (plans_by_ring). Source: DeCandia et al., Dynamo, SOSP 2007, 6.2.
#pragma once

#include <cstdint>
#include <span>

#include "ashlar/result.h"
#include "ashlar/ring.h"
#include "ashlar/types.h"

namespace ashlar {

/// A bit of Descriptor::capabilities: token() does not depend on the settings, and plan() takes what the current ring
/// shows of them from there. So nodes with other settings work together, and the ring stays as it was first made.
inline constexpr std::uint64_t plans_by_ring = 1u << 7;
/// Another one: a key that sorts behind another, as unsigned bytes, never has a lower token. So a scan reads only the
/// keys of its prefix or range, and tables need no groups.
inline constexpr std::uint64_t keeps_key_order = 1u << 8;
/// These bits state how token() works, so that clients can send a request directly to a replica. The token is either
/// the key's 64-bit XXH3 hash with seed 0, or its first eight bytes as a big-endian number, padded with zero bytes.
/// Since revision 6.
inline constexpr std::uint64_t xxh3_tokens = 1u << 11;
inline constexpr std::uint64_t key_prefix_tokens = 1u << 12;

/// Measured weight of one claim of the current ring, in any unit as long as all use the same.
struct ClaimLoad {
    std::uint64_t requests = 0;
    std::uint64_t bytes = 0;
};

struct PlanRequest {
    std::span<const Member> members;    ///< who should share the ring, sorted by node, at least one with capacity
    const Ring* current = nullptr;      ///< nullptr before the first ring
    std::span<const ClaimLoad> loads;   ///< one per claim of `current`, or empty: spread by capacity alone
    std::uint32_t replicas = 3;         ///< the largest N in use: so many consecutive claims should differ
};

class Partitioner {
public:
    virtual ~Partitioner() = default;

    /// Position of a key of 1 byte or more. Any thread; the hottest call of all: no allocation.
    virtual Token token(View key) const noexcept = 0;

    /// The next ring: epoch of current + 1 (1 if none), members as given, claims covering the circle.
    /// Moves as little as it can: a node that joins or leaves should move at most 1.1 x the least
    /// possible. Any `replicas` consecutive claims lie on distinct nodes, and on distinct racks and data
    /// centres, where the members allow it. Any thread; may take milliseconds.
    /// Fails with invalid_request if no member has capacity.
    virtual Result<Ring> plan(const PlanRequest& request) const noexcept = 0;
};

}  // namespace ashlar
