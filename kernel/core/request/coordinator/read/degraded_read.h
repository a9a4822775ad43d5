// Decides whether a client's read may succeed although too few replicas have responded.
//
// In a sloppy quorum, a read needs R reachable nodes, one of which knows the key (docs/consistency.md). Fallback nodes
// and replicas that are being rebuilt are *substitutes*: they make up the number, and the result is marked as degraded.
// A replica with complete data always knows the key. A substitute knows it only if it has a value, because it cannot
// tell whether the replicas hold a version that it has never seen. It never knows the whole of a CRDT.
#pragma once

#include "request/coordinator/operation/operation.h"
#include "tables/catalogue.h"

namespace ashlar::request {

enum class Substitutes : std::uint8_t {
    with_key,  ///< Only fallback nodes that have the key. They may take the place of a replica that is merely slow.
    all,  ///< Every substitute that has responded. Use this only once the missing replicas have failed or are silent.
};

/// Returns the read's quorum as it would be if the substitutes counted.
Quorum with_substitutes(const Operation& op, const tables::ServedTable& table, Substitutes which);

/// If the substitutes complete the quorum and a node knows the key, counts them, marks the read as degraded and returns
/// true. Otherwise it changes nothing.
bool accept_degraded(const port::Turn& turn, Operation& op, const tables::ServedTable& table, Substitutes which);

/// Returns the error for a read that has reached enough nodes, none of which knows the key.
Error no_replica_knows(const tables::ServedTable& table);

}  // namespace ashlar::request
