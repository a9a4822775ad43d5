// Renames a table in the cluster metadata. Entries, hints, Merkle trees and requests in flight refer to a table by its
// ID, so nothing else has to change.
#pragma once

#include "ledger/agreed.h"
#include "port/admin_calls.h"

namespace ashlar::request {

/// Sets `renamed` to the table under its new name. After a failure, `state` is unchanged. The old name never exists
/// afterwards, so a second attempt fails instead of undoing the first.
Result<void> rename_table(const port::RenameTable& call, ledger::Agreed& state, port::Table& renamed);

}  // namespace ashlar::request
