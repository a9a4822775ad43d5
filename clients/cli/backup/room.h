// Checks that a cluster has enough disk space for the tables of a backup.
#pragma once

#include <memory>
#include <vector>

#include "backup/manifest.h"
#include "backup/restored_table.h"
#include "connection/session.h"

namespace ashlar::cli::backup {

/// The disk space of one ring member.
struct NodeRoom {
    std::string name;
    std::int64_t capacity = 1;  ///< The node's share of the data, relative to the other nodes.
    std::uint64_t free = 0;     ///< Free bytes above the node's disk reserve.
};
/// Identifies the node that lacks the most disk space for a restore, and the bytes that this node would have to store.
/// `node` is null if the data fits on every node.
struct Shortage {
    const NodeRoom* node = nullptr;
    std::uint64_t needed = 0;
};
Shortage shortage_of(const std::vector<NodeRoom>& nodes, std::uint64_t bytes);

/// Fails if the tables do not fit. Succeeds if a node does not report its free space.
Result<Done> check_room(Session& session, const Manifest& manifest,
                        const std::vector<std::unique_ptr<RestoredTable>>& tables);

}  // namespace ashlar::cli::backup
