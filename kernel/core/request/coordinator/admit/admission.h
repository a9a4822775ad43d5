// Validates a request before any work is done: its deadline, table, key, sizes, context and consistency level.
//
// Only the coordinator enforces limits on content. Replicas, hints and repair accept every well-formed entry, because
// the replicas could otherwise never converge. Event loop only.
#pragma once

#include "port/turn.h"
#include "request/coordinator/operation/coordinator_context.h"
#include "request/coordinator/operation/operation.h"
#include "request/versions/client_context.h"

namespace ashlar::request {

/// Checks the request as a whole: deadline, table, level, number of items. `table` is nullptr if it does not exist.
port::Objection admit_request(const CoordinatorContext& gate, const port::Turn& turn, const port::Request& request,
                              const tables::ServedTable* table);

/// Checks one key of an admitted request, and copies the client's arguments into `op`.
port::Objection admit_item(const CoordinatorContext& gate, const port::Turn& turn, tables::ServedTable& table,
                           const port::Request& request, const port::Item& item, Operation& op);

/// Derives the rest of a write from its arguments in `op`, whether they came from a client or from another node.
port::Objection prepare_write(const CoordinatorContext& gate, const tables::ServedTable& table, Operation& op);

/// Decodes a client's context. Rejects one that is too large, or whose timestamp is ahead by more than the clock skew.
Result<Given> admit_context(const CoordinatorContext& gate, const port::Turn& turn, const tables::ServedTable& table,
                            View key, View bytes);
/// Rejects a causal context that claims versions that were never created, because it would hide future writes. This
/// node knows its own version counter exactly, and other nodes' from gossip or from `held`, the stored entry's context.
Result<void> admit_counters(const CoordinatorContext& gate, View causal, View held);
/// Gives an error of one of the two functions above its reason.
port::Rejection about_context(const Error& error);

}  // namespace ashlar::request
