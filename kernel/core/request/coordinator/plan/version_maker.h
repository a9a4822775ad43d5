// Builds the entry of a write: looks up this node's entry if necessary, assigns a dot, and calls the conflict resolver.
//
// A write that waits for its lookup holds its key's lock, so two writes never build on the same stored entry.
#pragma once

#include "request/coordinator/plan/many_siblings.h"
#include "request/coordinator/plan/retries.h"
#include "request/versions/record_keeping.h"

namespace ashlar::request {

class VersionMaker {
public:
    /// This node's entry for a key, which is empty if it has none. `reading` is set if the entry is already decoded.
    struct Held {
        View entry;
        const Reading* reading = nullptr;
    };

    VersionMaker(const AdmissionContext& context, RequestLifecycle& lifecycle, const StorageEngine& engine,
                 LocalReplica& replica, DotCounters& dots, RecordKeeping records, Forwarder& forwarder,
                 Retries& retries, WritePhase& writes, Meter& meter);

    /// Creates the version and starts the write phase. Pass `own` if this node's entry was just read, to skip a lookup.
    void begin(const port::Turn& turn, Operation& op, const Held* own = nullptr);
    /// Replicates the stored entry again, for a write that this node has already applied.
    void resend(const port::Turn& turn, Operation& op);
    /// Continues an operation in Stage::looking_up or Stage::resending with the result of its lookup.
    void continue_after_lookup(const port::Turn& turn, Operation& op, const LocalReadResult& answer);
    /// Advances this node's clock past the timestamps in `reading`, so that the write gets a later one.
    void observe_stamps(const port::Turn& turn, Operation& op, const tables::ServedTable& table,
                        const Reading& reading);

private:
    enum class Lookup : std::uint8_t { none, if_in_memory, required };

    Lookup lookup_for(const port::Turn& turn, const Operation& op, const tables::ServedTable& table) const;
    void note_lookup(const port::Turn& turn, Operation& op, const tables::ServedTable& table);
    void look_up(const port::Turn& turn, Operation& op, Lookup lookup);
    void make(const port::Turn& turn, Operation& op, const Held* held);
    port::Objection admit_to_full_table(const tables::ServedTable& table, View stored, View made, WallTime now);
    port::Objection admit_sibling(const Operation& op, const Reading& reading, View held);
    Change stamped_change(const port::Turn& turn, Operation& op, const tables::ServedTable& table);
    tables::Recording recording_of(const port::Turn& turn, const Operation& op, tables::ServedTable& table,
                                   const Held* held);

    const AdmissionContext& context_;
    RequestLifecycle& lifecycle_;
    const StorageEngine& engine_;
    LocalReplica& replica_;
    DotCounters& dots_;
    RecordKeeping records_;
    Forwarder& forwarder_;
    Retries& retries_;
    WritePhase& writes_;
    Meter::Counter& siblings_warned_;
    Meter::Counter& over_quota_;
    ManySiblings crowded_;
    std::uint32_t unseen_puts_ = 0;  ///< The number of puts since a put last looked up its stored entry.
    Reading reading_;
    kit::CausalContext after_;
};

}  // namespace ashlar::request
