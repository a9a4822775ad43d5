// Keeps a retried write from replacing a later one.
//
// A retry is recognised by its request ID, either among the recent requests in memory or in the stored entry. It is
// then answered as before, although it passes through the write phase, because the first attempt may not have reached
// a quorum.
//
// Both memories are limited, so a write that is not recognised may still be a retry. It is applied if the replicas
// remember all requests since its ID was created, or if the key has not changed since then. Otherwise its outcome is
// unknown. See docs/internals/decisions/152-a-forgotten-retry-has-an-unknown-outcome.md.
#pragma once

#include "request/coordinator/write/write_phase.h"

namespace ashlar::request {

/// Returns the time since the write's request ID was created. An ID without a time counts as older than everything.
Duration age_of_request(const Operation& op, WallTime now);
/// Returns the moment of that creation on the steady clock.
Instant creation_of_request(const Operation& op, const Now& now);

class Retries {
public:
    /// The time in a request ID is relied on if it is at most this far ahead of the nodes' clocks.
    static constexpr Duration clock_tolerance = milliseconds(100);

    enum class Match : std::uint8_t {
        none,         ///< The write is not a known retry, and the operation is unchanged.
        handled,      ///< The operation was refused or has entered the write phase.
        needs_entry,  ///< The caller must look up the stored entry and pass it to resend().
    };

    Retries(const AdmissionContext& context, RequestLifecycle& lifecycle, const StorageEngine& engine,
            WritePhase& writes, Meter& meter);

    Match match_recent(const port::Turn& turn, Operation& op);
    /// Whether match_recent() can miss a retry, as it does after a restart or after many other requests.
    bool may_have_forgotten(Instant now) const {
        return !context_.requests.coordinated.knows_all_since(Instant{now.us - context_.limits.tombstone_grace.us});
    }
    /// If the stored entry has the operation's request ID, handles the operation as a retry and returns true. `held` is
    /// the encoded entry, and `reading` its decoded form.
    bool match_stored(const port::Turn& turn, Operation& op, const Reading& reading, View held);
    /// Replicates the stored entry again. Returns false if it lacks the write, which the caller should then reapply.
    bool resend(const port::Turn& turn, Operation& op, View held);
    /// Replicates a forwarded write whose coordinator may have failed, if a copy has reached this node.
    void finish_forwarded(const port::Turn& turn, Operation& op, View held);

    // These two functions judge a write with Operation::may_repeat that was not recognised. `reading` is the key's
    // decoded `entry`, or nullptr if there is none. If they return true, the caller must leave the operation alone.
    /// Rejects the write if an earlier attempt cannot be ruled out, and applying it again could undo a later write.
    bool refuse_if_in_doubt(const port::Turn& turn, Operation& op, const Reading* reading, View entry);
    /// Judges a write that has not read the replicas. If it could undo a later write, it starts again with such a read.
    bool holds_back(const port::Turn& turn, Operation& op, const Reading* reading, View entry);

private:
    bool could_undo_later_write(WallTime now, const Operation& op, const Reading* reading, View entry) const;
    bool is_only_replica(const Operation& op) const;
    bool still_holds(const port::Turn& turn, const Operation& op, View held);

    const AdmissionContext& context_;
    RequestLifecycle& lifecycle_;
    const StorageEngine& engine_;
    WritePhase& writes_;
    Meter::Counter& recognised_;
    Meter::Counter& in_doubt_;
    Reading reading_;
    kit::CausalContext after_;
};

}  // namespace ashlar::request
