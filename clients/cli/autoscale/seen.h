// A snapshot of the cluster as `ashlar cluster autoscale` sees it, and queries about its nodes.
#pragma once

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "ashlar_admin_types.h"

namespace ashlar::cli::autoscale {

using Place = std::pair<std::string, std::string>;  ///< A data centre and a rack.

/// The machine names that an autoscaler is using, which it tells the others through the nodes.
struct Claims {
    std::set<std::string> requested;  ///< These machines have been requested, and must not be released.
    std::set<std::string> reserved;   ///< These machines are being released, and must not be requested.

    bool operator==(const Claims&) const = default;
    bool includes(const Claims& other) const {
        return std::ranges::includes(requested, other.requested) && std::ranges::includes(reserved, other.reserved);
    }
};

struct Seen {
    std::vector<thrift::CapacityAdvice> advice;
    std::vector<thrift::NodeStanding> nodes;  ///< All known nodes, whether or not they are members.
    bool moves = false;
    std::int64_t epoch = 0;              ///< The ring epoch of the responding node.
    bool is_from_former_member = false;  ///< The responding node has left the cluster.
    /// The names of the nodes, or of their machines, that have left but are still attended (see is_attended).
    std::set<std::string> attended = {};
    bool is_paused = false;      ///< An operator has paused the rebalancing.
    std::string responder = {};  ///< The name of the responding node.
    Claims others = {};          ///< The claims of all other autoscalers.
    /// The machines of which a node was ever force-removed. The autoscaler neither requests nor releases a machine of
    /// such a name, because its disks may hold the last copy of some writes, even if a new node has run on it since.
    std::set<std::string> force_removed = {};
    /// The names of the nodes, or of their machines, that are no longer members but have not confirmed that they have
    /// handed over their data. A restore from snapshots leaves such nodes behind.
    std::set<std::string> unconfirmed = {};
};

/// Whether a program other than the one that has asked for this status is connected to the node's admin port. A backup
/// stays connected to every node that was a member when it began, and fails if one of them stops or restarts. The
/// status must include the counters.
bool is_attended(const thrift::StatusResponse& status);
/// Whether the node is up, and has been a member but no longer is.
bool is_former_member(const thrift::NodeStanding& node);
/// Whether the advice is to add nodes now.
bool is_short(const thrift::CapacityAdvice& advice);
/// Whether the node is in the data centre. An empty `datacentre` matches every node.
bool is_in(const thrift::NodeStanding& node, const std::string& datacentre);
bool lies_in(const Place& where, const std::string& datacentre);
/// Whether the node is up and waiting to join for the first time.
bool is_new(const thrift::NodeStanding& node);
bool is_member(const Seen& seen, const std::string& name);
/// Whether a node of this name is waiting to join, but could not store any data because its disk is full.
bool has_no_room(const Seen& seen, const std::string& name);
/// Whether the node is a member that is down and blocks ring changes. This excludes a force-removed node, which stays a
/// member until its partitions have moved.
bool is_dead(const Seen& seen, const thrift::NodeStanding& node);
/// Returns the names of the nodes for which is_dead() is true.
std::vector<std::string> find_dead(const Seen& seen);
/// Explains why a rebalancing cannot finish by itself, or returns an empty string. The autoscaler can do nothing else
/// until it has finished.
std::string stall_of(const Seen& seen);
/// Whether most of the members are up, as far as the node that lists them can tell.
bool reaches_majority(const std::vector<thrift::NodeStanding>& nodes);
/// Whether no running node knows a newer ring than the one that has responded.
bool is_current(const Seen& seen);
/// Returns a member whose heartbeat is overdue, or nullptr. The failure detector takes several seconds longer to notice
/// a node that hangs, and a removal that began meanwhile would wait for that node.
const thrift::NodeStanding* find_silent(const Seen& seen);
/// Whether the node's name has the form that free_name() generates for its data centre.
bool is_own_name(const thrift::NodeStanding& node);
/// Whether a node with this name is a member or is waiting to join. A node that merely appears to be up does not count,
/// because gossip may still remember an earlier node of that name.
bool is_in_use(const Seen& seen, const std::string& name);
/// Returns an unused name such as "east-5", with the lowest possible number. A name is unused if it is not in `taken`,
/// is_in_use() is false for it, and no node with that name seems to be up.
std::string free_name(const Seen& seen, const std::string& datacentre, const std::set<std::string>& taken);
/// Returns the autoscaler's machines that are still running although their nodes have left.
std::vector<std::string> find_idle(const Seen& seen, const std::string& datacentre,
                                   const std::set<std::string>& awaited);
/// Returns a node that was requested for this data centre but reports another one, or nullptr.
const thrift::NodeStanding* find_misplaced(const Seen& seen, const std::string& datacentre);

}  // namespace ashlar::cli::autoscale
