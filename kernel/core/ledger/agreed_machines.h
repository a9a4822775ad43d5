// The machines of the agreed state: their names, and their bytes from format 800 on. Pure.
#pragma once

#include <span>
#include <string>

#include "kit/bytes.h"
#include "ledger/agreed.h"

namespace ashlar::ledger {

/// Notes them, once each. follow() forgets those on which no member runs.
void name_machines(Agreed& agreed, std::span<const std::string> names);
/// Of a member; empty: it has a machine to itself, or is no member.
std::string machine_name(const Agreed& agreed, NodeId node);

// For agreed.cc.
bool has_machines(const Agreed& agreed);
void forget_unused_machines(Agreed& agreed);
void put_machines(kit::Writer& out, const Agreed& agreed);
/// The rings must have been taken.
void take_machines(kit::Reader& in, Agreed& agreed);

}  // namespace ashlar::ledger
