// The machines in the cluster metadata: their names, and their encoding from format 800 on.
#pragma once

#include <span>
#include <string>

#include "kit/bytes.h"
#include "ledger/agreed.h"

namespace ashlar::ledger {

/// Adds the names that are not known yet. follow() removes those of machines on which no member runs.
void name_machines(Agreed& agreed, std::span<const std::string> names);
/// Returns an empty string if the node has a machine of its own or is not a member.
std::string machine_name(const Agreed& agreed, NodeId node);

// The following functions are only for agreed.cc.
bool has_machines(const Agreed& agreed);
void forget_unused_machines(Agreed& agreed);
void put_machines(kit::Writer& out, const Agreed& agreed);
/// The rings must already have been decoded.
void take_machines(kit::Reader& in, Agreed& agreed);

}  // namespace ashlar::ledger
