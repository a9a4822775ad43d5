// Describes the difference between two versions of the cluster metadata, for the history and the audit log.
#pragma once

#include <string>
#include <vector>

#include "ledger/ledger.h"

namespace ashlar::access {

/// A change that would make a line longer than this starts a new line.
inline constexpr std::size_t difference_line_bytes = 850;

/// Lines such as "alter the cluster: status +ann; alter table 'carts': readers +web,-old, ttl 1h (was 0s)". Each line
/// can be read on its own, and together they name every change of tables, settings and members. Revocations come last,
/// so that a long list does not displace a grant from the first line. `here` supplies the names of nodes.
std::vector<std::string> describe_difference(const ledger::Agreed& before, const ledger::Agreed& next,
                                             const ledger::State& here);

}  // namespace ashlar::access
