// The machines in the cluster metadata: their names, and their encoding from format 800 on.
#pragma once

#include <span>
#include <string>

#include "kit/bytes.h"
#include "ledger/agreed.h"

namespace ashlar::ledger {

/// Adds machine names to the metadata. ledger::follow() later removes the names of machines that have no member.
void name_machines(Agreed& agreed, std::span<const std::string> names);
/// Returns the name of a member's machine, or an empty string if the node has its own machine or is not a member.
std::string machine_name(const Agreed& agreed, NodeId node);

// These helpers validate, prune and encode the machine names. Only agreed.cc calls them.
bool has_machines(const Agreed& agreed);
void forget_unused_machines(Agreed& agreed);
void put_machines(kit::Writer& out, const Agreed& agreed);
/// Decodes the machines and assigns the members to them. The rings in `agreed` must already have been decoded.
void read_machines(kit::Reader& in, Agreed& agreed);

}  // namespace ashlar::ledger
