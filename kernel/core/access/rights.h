// Evaluates the permissions that the cluster metadata grants (docs/access_control.md).
//
// A user without a grant is rejected only if the table or the cluster is restricted (`named_only`).
#pragma once

#include "ledger/agreed.h"
#include "port/user.h"

namespace ashlar::access {

/// The limit for all grants and revocations together, because the cluster metadata must fit into one message.
inline constexpr std::size_t names_bytes_max = 256 * 1024;

/// Returns the user's grants on the cluster and on all tables, plus those on `table` unless it is nullptr.
kit::Rights granted(const ledger::Agreed& state, const port::User& user, const port::Table* table);
/// Whether only users with a grant may use the table or, if `table` is nullptr, make admin calls.
bool is_closed(const ledger::Agreed& state, const port::Table* table);
bool allows(const ledger::Agreed& state, const port::User& user, kit::Rights rights, const port::Table* table);
/// Whether the user may learn that the table exists, which takes `status` or any permission on the table.
bool may_see(const ledger::Agreed& state, const port::User& user, const port::Table& table);
/// Whether the cluster or any table rejects users without a grant.
bool is_restricted(const ledger::Agreed& state);
/// Returns the sorted names of all users that have a grant.
kit::Names named_users(const ledger::Agreed& state);
/// Whether there is any grant or restriction, so that requests without a grant are counted or rejected.
bool has_rules(const ledger::Agreed& state);
/// Returns nullptr if there is no such table.
const port::Table* table_named(const ledger::Agreed& state, View name);
/// Returns the table in `state` that corresponds to `table` from another epoch, even if it was renamed, or nullptr.
const port::Table* same_table(const ledger::Agreed& state, const port::Table& table);
/// Removes the revocations of certificates that expired long ago. Fails with invalid_request if a revocation is
/// malformed, or if the grants and revocations exceed names_bytes_max.
Result<void> tidy_names(ledger::Agreed& state, WallTime now);

}  // namespace ashlar::access
