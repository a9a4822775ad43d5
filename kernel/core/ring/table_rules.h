// The rules that every table definition must satisfy.
#pragma once

#include "ashlar/result.h"
#include "port/request.h"

namespace ashlar::ring {

inline constexpr std::size_t table_name_max = 48;
/// This limit keeps the cluster metadata small, and bounds the preference lists that each ring change computes.
inline constexpr std::size_t tables_max = 1024;

/// Whether the name matches [a-z0-9_-]{1,48}.
bool table_name_ok(View name);
/// Checks the name, the TTL, the replica count and the consistency levels. The plugins check the rest themselves.
Result<void> check_table(const port::Table& table, bool is_serial);

}  // namespace ashlar::ring
