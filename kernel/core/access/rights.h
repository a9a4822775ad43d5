// Who may do what by the agreed state (docs/access_control.md). Pure.
//
// A right that a user was not granted is refused only where the table or the cluster is closed: `named-only`.
#pragma once

#include "ledger/agreed.h"
#include "port/user.h"

namespace ashlar::access {

/// All names and revocations together: the agreed state travels in one message.
inline constexpr std::size_t names_bytes_max = 256 * 1024;

/// What was granted for the cluster and all tables, and for `table` unless that is nullptr.
kit::Rights granted(const ledger::Agreed& state, const port::User& user, const port::Table* table);
/// `table`: nullptr for the rights to the cluster.
bool is_closed(const ledger::Agreed& state, const port::Table* table);
bool allows(const ledger::Agreed& state, const port::User& user, kit::Rights rights, const port::Table* table);
/// Whether the user may learn that the table exists: by the right `status`, or by a right to the table.
bool may_see(const ledger::Agreed& state, const port::User& user, const port::Table& table);
/// Whether the cluster or any table refuses users without a grant.
bool is_restricted(const ledger::Agreed& state);
/// Who was granted anything, sorted.
kit::Names named_users(const ledger::Agreed& state);
/// Whether uses by others are counted or refused.
bool has_rules(const ledger::Agreed& state);
/// nullptr: there is none.
const port::Table* table_named(const ledger::Agreed& state, View name);
/// Finds a table of another epoch in `state`, even if it was renamed in between. Returns nullptr if it does not exist.
const port::Table* same_table(const ledger::Agreed& state, const port::Table& table);
/// Leaves out revocations of certificates that have long ended. Fails with invalid_request on an entry that is none,
/// and if all names together are too many.
Result<void> tidy_names(ledger::Agreed& state, WallTime now);

}  // namespace ashlar::access
