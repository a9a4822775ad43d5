// Keeps out of the agreed state what some member could not read. Loop only.
#pragma once

#include "ledger/ledger.h"
#include "member/members.h"

namespace ashlar::node {

/// Fails with unsupported, and names them, if the next state needs a newer protocol than members of it speak. Whoever
/// is given up for dead is not asked. Of a member that was not heard since this node started `noted` tells.
Result<void> check_readable(const ledger::Agreed& before, const ledger::Agreed& next, const member::Members& members,
                            const std::vector<ledger::Address>& noted);

/// The same of nodes that `next` takes in, once entries may have request records.
Result<void> check_reads_records(const ledger::State& state, const ledger::Agreed& next,
                                 const member::Members& members);

}  // namespace ashlar::node
