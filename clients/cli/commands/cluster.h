// The functions that the subcommands of `ashlar cluster` share.
#pragma once

#include "arguments/verb.h"

namespace ashlar::cli {

/// The default time to wait for the members to agree on a ring change.
inline constexpr std::int64_t ring_agree_ms = 10'000;

/// Sends the request to a node, and prints the plan or the ring's state from its response.
Exit change_ring(const thrift::ChangeRingRequest& asked, Session& session);
/// Adds the options for the rules that decide how many nodes the cluster needs.
void capacity_options(Verb& verb, thrift::CapacityRules& rules);

}  // namespace ashlar::cli
