// The cluster at one moment, as `ashlar cluster autoscale` sees it, and what is asked about its nodes.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "ashlar_admin_types.h"

namespace ashlar::cli::autoscale {

struct Seen {
    std::vector<thrift::CapacityAdvice> advice;
    std::vector<thrift::NodeStanding> nodes;  ///< all that are known: members, and those that wait
    bool moves = false;
    std::int64_t epoch = 0;  ///< of the ring that the asked node knows
};

/// An empty name is the whole cluster.
bool is_in(const thrift::NodeStanding& node, const std::string& datacentre);
/// It waits to be taken in.
bool is_new(const thrift::NodeStanding& node);
bool is_member(const Seen& seen, const std::string& name);
/// A change of the ring waits for it. Who was given up stays a member until its partitions have moved.
bool is_dead(const Seen& seen, const thrift::NodeStanding& node);
/// Whether free_name() gives such names there.
bool is_own_name(const thrift::NodeStanding& node);
/// Whether a node of this name is in the ring or waits to be taken in. Gossip knows a former one of its name for a
/// while, and a node that has just started takes that for alive.
bool is_in_use(const Seen& seen, const std::string& name);
/// "east-5": the lowest number that nobody has. Gossip still knows those that have left for a while.
std::string free_name(const Seen& seen, const std::string& datacentre, const std::set<std::string>& taken);
/// Machines that were asked for and run on, although their nodes have left.
std::vector<std::string> find_idle(const Seen& seen, const std::string& datacentre,
                                   const std::set<std::string>& awaited);
/// A machine that was asked for here, and whose node says that it is elsewhere.
const thrift::NodeStanding* find_misplaced(const Seen& seen, const std::string& datacentre);

}  // namespace ashlar::cli::autoscale
