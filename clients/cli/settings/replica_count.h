// Compares the replicas that a table asks for with those that the ring has nodes for.
//
// A table may ask for more than there are, and gets them when nodes join.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "connection/session.h"

namespace ashlar::cli {

/// Members of the ring that hold data.
struct RingNodes {
    std::map<std::string, std::int32_t> by_datacentre;
    bool apart = false;  ///< Each data centre has all of a table's replicas (replicas_per_datacentre).
};

/// Asks the admin port; nothing when it does not say, or there is no ring.
std::optional<RingNodes> nodes_of(Session& session);

struct Copies {
    std::string datacentre;  ///< empty: of all
    std::int32_t wanted = 0;
    std::int32_t there = 0;
};
/// Without nodes, all that are wanted are believed to be there.
std::vector<Copies> copies_of(const thrift::TableDescription& table, const std::optional<RingNodes>& nodes);
/// "3", "3 of 4", "dc1=3,dc2=2 of 3"
std::string text_of(const std::vector<Copies>& copies);

}  // namespace ashlar::cli
