// Checks whether another ring could still serve the tables at their consistency levels. These functions are pure.
#pragma once

#include <optional>
#include <string>

#include "balance/ring_plan.h"

namespace ashlar::balance {

struct UnservedTable {
    std::string name;
    std::string why;
};

/// Returns the first table whose consistency levels the ring `now` can satisfy, but the ring `then` cannot.
std::optional<UnservedTable> unserved_then(const PlacedTables& now, const PlacedTables& then);

/// Returns the names of the tables that no node of the ring stores, because none of their data centres has a node.
std::vector<std::string> unplaced_tables(const PlacedTables& placed);
/// Returns the names of the tables that no node stores in the target ring of this cluster metadata.
std::vector<std::string> unplaced_tables(const ledger::Agreed& state, const ring::Replicators& replicators);
/// Returns advice for a table that no node stores, worded as the end of a sentence.
std::string unplaced_table_advice(const std::string& table);

}  // namespace ashlar::balance
