// Creates the version of a write that plan_write() has accepted: gives it a dot and a timestamp, and calls the
// resolver.
#pragma once

#include <optional>

#include "kit/context.h"
#include "request/coordinator/operation/coordinator_context.h"
#include "request/coordinator/operation/operation.h"
#include "request/versions/record_keeping.h"

namespace ashlar::request {

/// Describes the write to the conflict resolver, except for its dot and what the lookup has found out.
Change change_of(const KeyRequest& write, WallTime now);

class VersionMaker {
public:
    VersionMaker(const CoordinatorContext& context, RecordKeeping records, Meter& meter);

    /// Returns the dot for a new version of the key. Fails with `overloaded` if this node has no counter left.
    Result<Dot> take_dot(const Operation& op, const tables::ServedTable& table);
    /// Builds the entry with the new version into `entry`, and fills in `op.outcome`. `own` is this node's entry, or
    /// nullptr if it was not looked up. Its `reading` may be missing if the write's context is exactly the entry's.
    port::Objection make(const port::Turn& turn, Operation& op, tables::ServedTable& table, const FoundEntry* own,
                         Dot dot, Bytes& entry);
    /// Notes the counter's value in `entry` for the reply, if the write is an increment.
    void note_sum(const port::Turn& turn, Operation& op, const tables::ServedTable& table, View entry);

private:
    WallTime timestamp_of(const port::Turn& turn, Operation& op, const tables::ServedTable& table);
    tables::Recording recording_of(const port::Turn& turn, const Operation& op, tables::ServedTable& table,
                                   const FoundEntry* own);
    port::Objection check_growth(const port::Turn& turn, const Operation& op, const tables::ServedTable& table,
                                 const FoundEntry& own, View made);

    const CoordinatorContext& context_;
    RecordKeeping records_;
    Meter::Counter& over_quota_;
    Reading reading_;
    kit::CausalContext scratch_;
};

}  // namespace ashlar::request
