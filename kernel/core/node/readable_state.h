// Rejects changes to the cluster metadata that some member could not read. Event loop only.
#pragma once

#include "ledger/ledger.h"
#include "member/members.h"

namespace ashlar::node {

/// Fails with unsupported, naming the nodes, if `next` needs a newer protocol than some of its members speak.
/// Force-removed members are skipped. `noted` supplies the stored protocol of members that gossip does not know yet.
Result<void> check_readable(const ledger::Agreed& before, const ledger::Agreed& next, const member::Members& members,
                            const std::vector<ledger::Address>& noted);

}  // namespace ashlar::node
