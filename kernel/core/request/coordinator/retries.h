// Recognises a retried write by its request ID, and answers it as before without applying it again.
//
// A retry is found either among the recent requests in memory or in the stored entry. It still passes through the write
// phase, because the first attempt may not have reached a quorum.
#pragma once

#include "request/coordinator/write_phase.h"

namespace ashlar::request {

class Retries {
public:
    enum class Match : std::uint8_t {
        none,         ///< The write is not a known retry, and the operation is unchanged.
        handled,      ///< The operation was refused or has entered the write phase.
        needs_entry,  ///< The caller must look up the stored entry and pass it to resend().
    };

    Retries(const AdmissionContext& context, RequestLifecycle& lifecycle, const StorageEngine& engine,
            RecentRequests& recent, WritePhase& writes, Meter& meter);

    Match match_recent(const port::Turn& turn, Operation& op);
    /// Whether match_recent() can miss a retry, as it does after a restart or after many other requests.
    bool may_have_forgotten(Instant now) const {
        return !recent_.knows_all_since(Instant{now.us - context_.limits.tombstone_grace.us});
    }
    /// If the stored entry has the operation's request ID, handles the operation as a retry and returns true. `held` is
    /// the encoded entry, and `reading` its decoded form.
    bool match_stored(const port::Turn& turn, Operation& op, const Reading& reading, View held);
    /// Replicates the stored entry again. Returns false if it lacks the write, which the caller should then reapply.
    bool resend(const port::Turn& turn, Operation& op, View held);
    /// Replicates a forwarded write whose coordinator may have failed, if a copy has reached this node.
    void finish_forwarded(const port::Turn& turn, Operation& op, View held);

private:
    bool is_only_replica(const Operation& op) const;
    bool still_holds(const port::Turn& turn, const Operation& op, View held);

    const AdmissionContext& context_;
    RequestLifecycle& lifecycle_;
    const StorageEngine& engine_;
    RecentRequests& recent_;
    WritePhase& writes_;
    Meter::Counter& recognised_;
    Reading reading_;
    kit::CausalContext after_;
};

}  // namespace ashlar::request
