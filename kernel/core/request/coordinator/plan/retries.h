// Gathers the facts for judge_retry() from this node's memory, and restores the outcome of an earlier attempt.
#pragma once

#include "kit/context.h"
#include "request/coordinator/operation/coordinator_context.h"
#include "request/coordinator/operation/operation.h"
#include "request/coordinator/rules/judge_retry.h"

namespace ashlar::request {

class Retries {
public:
    Retries(const CoordinatorContext& context, const StorageEngine& engine, Meter& meter);

    /// Judges a write that has a request ID, and stores the verdict in `op.retry`. This is the only function that does.
    RetryVerdict judge(const port::Turn& turn, Operation& op, const tables::ServedTable& table, Evidence evidence,
                       const FoundEntry& found);

    // After the verdict `applied`, one of these fills in `op.outcome`, so that the client gets the answer of the
    // earlier attempt. They return the engine's sequence number at which this node had stored that attempt.
    Sequence recall_from_memory(Operation& op);
    Sequence recall_from_entry(Operation& op, const tables::ServedTable& table, const Reading& reading);

private:
    const RecentRequests::Outcome* remembered(const Operation& op) const;
    bool is_merged(const port::Turn& turn, const Operation& op, const tables::ServedTable& table, View entry) const;

    const CoordinatorContext& context_;
    const StorageEngine& engine_;
    Meter::Counter& recognised_;
    Meter::Counter& in_doubt_;
    kit::CausalContext scratch_;
};

}  // namespace ashlar::request
