// Rejects changes to the cluster metadata that some member could not read. Event loop only.
#pragma once

#include "ledger/ledger.h"
#include "member/members.h"

namespace ashlar::node {

/// Fails with unsupported, naming the nodes, if `next` needs a newer protocol than some of its members speak.
/// Force-removed members are skipped. `noted` has the protocols of members not heard from since this start.
Result<void> check_readable(const ledger::Agreed& before, const ledger::Agreed& next, const member::Members& members,
                            const std::vector<ledger::Address>& noted);

/// Fails with unsupported if entries may contain request records, and `next` adds a node that cannot read them.
Result<void> check_reads_records(const ledger::State& state, const ledger::Agreed& next,
                                 const member::Members& members);

}  // namespace ashlar::node
