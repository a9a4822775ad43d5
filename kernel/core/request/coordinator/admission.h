// Checks a request before anything is done: deadline, table, key, sizes, context, consistency level.
//
// Only the coordinator enforces limits on content. Replicas, hints and repair accept every well-formed entry, else the
// replicas could never agree. Every refusal names the numbers. Loop only.
#pragma once

#include "access/guard.h"
#include "ashlar/partitioner.h"
#include "port/limits.h"
#include "port/turn.h"
#include "request/coordinator/operation.h"
#include "request/versions/client_context.h"
#include "request/versions/dot_counters.h"
#include "request/versions/recent_requests.h"
#include "tables/catalogue.h"
#include "tables/epoch_fence.h"
#include "tables/hybrid_clock.h"
#include "tables/past_actors.h"
#include "tables/replica_selection.h"

namespace ashlar::request {

/// What this node knows when it judges a request.
struct AdmissionContext {
    const Partitioner& partitioner;
    const port::Limits& limits;
    tables::Catalogue& catalogue;
    const DotCounters& dots;
    const tables::Health& health;
    tables::HybridClock& stamps;
    const tables::EpochFence& fence;
    const RecentRequests& taken;  ///< writes that this node stored as a replica
    tables::PastActors& past;
    access::Guard& guard;
};

/// Checks the request as a whole: deadline, table, level, number of items.
Result<tables::ServedTable*> admit_request(const AdmissionContext& gate, const port::Turn& turn,
                                           const port::Request& request);

/// Checks one key of an admitted request, and copies what the client asked into `op`.
Result<void> admit_item(const AdmissionContext& gate, const port::Turn& turn, tables::ServedTable& table,
                        const port::Request& request, const port::Item& item, Operation& op);

/// Opens a client's context. Refuses one that is too large, or whose stamp is further ahead than clocks may differ.
Result<Given> admit_context(const AdmissionContext& gate, const port::Turn& turn, const tables::ServedTable& table,
                            View key, View bytes);
/// A context may not claim versions that were never made: it would hide future writes. This node knows its own counters
/// exactly, and those of others by gossip or from `held`, the context of the entry that the replicas store.
Result<void> admit_counters(const AdmissionContext& gate, View causal, View held);
/// Whether the context claims versions that this node has not heard of. The replicas must then be read first: a node
/// that has just restarted makes versions before its gossip has reached all others. Fails for claims that cannot be
/// true.
Result<bool> doubts_counters(const AdmissionContext& gate, View causal);

/// Whether the resolver applies the write to the stored value, like an increment. It could count twice if two
/// coordinators made it.
bool is_operation(const tables::ServedTable& table, const Operation& op);

}  // namespace ashlar::request
