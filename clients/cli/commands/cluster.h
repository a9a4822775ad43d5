// What the verbs of `ashlar cluster` share.
#pragma once

#include "arguments/verb.h"

namespace ashlar::cli {

/// For the members to agree.
inline constexpr std::int64_t ring_agree_ms = 10'000;

/// Asks a node, and prints what it says of the ring or the plan.
Exit change_ring(const thrift::ChangeRingRequest& asked, Session& session);
/// The options by which the number of nodes is judged.
void capacity_options(Verb& verb, thrift::CapacityRules& rules);

}  // namespace ashlar::cli
