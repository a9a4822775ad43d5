// Takes a write from its admission to the entry that WritePhase replicates.
//
// PlanPhase gathers facts, asks judge_retry() and plan_write() in rules/, and carries out their answers. A write that
// waits for its lookup holds its key's lock, so two writes never build on the same stored entry. Every function here
// may end the operation (operation/request_lifecycle.h).
#pragma once

#include "request/coordinator/plan/many_siblings.h"
#include "request/coordinator/plan/retries.h"
#include "request/coordinator/plan/version_maker.h"
#include "request/coordinator/rules/plan_write.h"
#include "request/coordinator/write/write_phase.h"

namespace ashlar::request {

class PlanPhase {
public:
    /// The later stages, to which a planned write is passed.
    struct Next {
        Forwarder& forwarder;
        WritePhase& writes;
        Replies& replies;
    };

    PlanPhase(const CoordinatorContext& context, RequestLifecycle& lifecycle, const StorageEngine& engine,
              LocalReplica& replica, RecordKeeping records, Next next, Meter& meter);

    /// Looks for an earlier attempt in this node's memory. Returns true if that has settled the write.
    bool answer_from_memory(const port::Turn& turn, Operation& op);
    /// Plans a write that needs no quorum read.
    void begin(const port::Turn& turn, Operation& op) { plan(turn, op, nullptr); }
    /// Plans a write after its quorum read.
    void continue_after_read(const port::Turn& turn, Operation& op, const FoundEntry& found);
    /// Continues an operation in Stage::looking_up or Stage::resending with the result of its lookup.
    void continue_after_lookup(const port::Turn& turn, Operation& op, const LocalReadResult& answer);
    /// Replicates the stored entry again, for a write that this node has already applied.
    void resend(const port::Turn& turn, Operation& op);
    /// Advances this node's clock past the timestamps in `reading`, so that the write gets a later one.
    void observe_stamps(const port::Turn& turn, Operation& op, const tables::ServedTable& table,
                        const Reading& reading);

private:
    WriteFacts facts_of(const port::Turn& turn, const Operation& op, const tables::ServedTable& table,
                        const FoundEntry* own) const;
    void plan(const port::Turn& turn, Operation& op, const FoundEntry* at_hand);
    void note_lookup(const port::Turn& turn, Operation& op, const tables::ServedTable& table);
    bool read_entry(const port::Turn& turn, Operation& op, bool may_wait);
    void plan_with_entry(const port::Turn& turn, Operation& op, tables::ServedTable& table, const FoundEntry& own);
    bool follow_verdict(const port::Turn& turn, Operation& op, tables::ServedTable& table, Evidence evidence,
                        const FoundEntry& found);
    bool finish_resend(const port::Turn& turn, Operation& op, const tables::ServedTable* table, View entry);
    void make_version(const port::Turn& turn, Operation& op, tables::ServedTable& table, const FoundEntry* own);

    const CoordinatorContext& context_;
    RequestLifecycle& lifecycle_;
    const StorageEngine& engine_;
    LocalReplica& replica_;
    Next next_;
    Retries retries_;
    Meter::Counter& siblings_warned_;
    VersionMaker versions_;
    ManySiblings crowded_;
    std::uint32_t unseen_puts_ = 0;  ///< The puts that have skipped their lookup since one was last forced to make it.
    Reading reading_;
};

}  // namespace ashlar::request
