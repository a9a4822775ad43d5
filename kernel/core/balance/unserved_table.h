// Whether tables could still be served at their own levels by another ring. Pure.
#pragma once

#include <optional>
#include <string>

#include "balance/ring_plan.h"

namespace ashlar::balance {

struct UnservedTable {
    std::string name;
    std::string why;
};

/// The first table that is served now, at its own levels, and would not be then.
std::optional<UnservedTable> unserved_then(const PlacedTables& now, const PlacedTables& then);

/// Returns the names of the tables that no node of the ring stores, because none of their data centres has a node.
std::vector<std::string> unplaced_tables(const PlacedTables& placed);
/// The same for the wanted ring of a state.
std::vector<std::string> unplaced_tables(const ledger::Agreed& state, const ring::Replicators& replicators);
/// Returns the commands that help such a table, as the end of a sentence.
std::string unplaced_table_advice(const std::string& table);

}  // namespace ashlar::balance
