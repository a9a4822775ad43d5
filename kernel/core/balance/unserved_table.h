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

}  // namespace ashlar::balance
