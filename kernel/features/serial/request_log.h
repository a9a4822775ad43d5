// Decides whether a request to a key of a serial table is new, and records the requests that were served.
//
// The answer comes from several memories, because an entry has room for only a few records: the entry's own records,
// the older ones in this node's RecordHistory, and the summary of dropped IDs (ForgottenIds), which also covers the
// requests that a copied value reflects. A request whose record may have been dropped or purged is never taken for new.
#pragma once

#include "features/serial/forgotten_ids.h"
#include "features/serial/leader_times.h"
#include "features/serial/messages.h"
#include "features/serial/record_history.h"

namespace ashlar::serial {

/// An entry that is further ahead of the clock than this was written under a wrong clock.
inline constexpr Duration wrong_clock_lead = seconds(60);

/// The time of the version that a request wrote. The records of removes and increments do not have it.
WallTime written_time(const kit::SerialRecord& record);

class RequestLog {
public:
    /// An entry always keeps `records_least` request records, and up to `records_max` while they are younger than
    /// `young`. The records of the latest round of requests are always kept.
    static constexpr std::size_t records_least = 8, records_max = RecordHistory::busy_from;
    static constexpr Duration young = seconds(10);

    enum class Verdict : std::uint8_t {
        is_new,    ///< No attempt of the request has been served, and a record of it can be kept.
        recorded,  ///< The request has been served, and `record` has the result.
        reused,    ///< A different request with the same ID has been served.
        // The remaining verdicts mean that the outcome of earlier attempts is unknown.
        forgotten,  ///< The request's record may have been dropped or purged.
        untimed,    ///< The request is a retry, and its ID has no time by which to tell.
        ahead,      ///< The request is a retry with an ID from the future, and no more of those can be remembered.
    };
    struct Judgement {
        Verdict verdict = Verdict::is_new;
        kit::SerialRecord record = {};
    };

    /// The log reads and changes the records of `entry`, and keeps them in `scratch`. Both must outlive it. `history`,
    /// if given, holds the older records that the entry has dropped.
    RequestLog(kit::SerialEntry& entry, const LeaderTimes& times, Bytes& scratch, const RecordHistory::Log* history)
        : entry_(entry), times_(times), forgotten_(entry, times.now), records_(scratch), history_(history) {}

    Judgement judge(const SerialRequest& asked) const;
    /// Records the result of a request that judge() has found to be new. A put must already have changed the entry.
    void add(const SerialRequest& asked, kit::SerialRecord::Outcome outcome, const wire::IncrementResult& result = {});
    /// Prepares for a restored or copied value, which reflects requests of which this key has no record. Their retries
    /// will have an unknown outcome.
    void forget_requests_in_copy(const SerialRequest& asked);
    bool changed() const { return changed_; }
    /// Drops the surplus records. Call this once the entry has its new ballot and step.
    void trim();
    /// Returns the encoded entry with its records and the summary of dropped IDs.
    Bytes encode_entry() const;

private:
    Verdict judge_unrecorded(const SerialRequest& asked, bool may_be_dropped) const;
    void append(const kit::SerialRecord& record);
    void add_marker_if_needed();
    std::size_t records_needed() const;
    void forget(const kit::SerialRecord& record);

    kit::SerialEntry& entry_;
    const LeaderTimes& times_;
    ForgottenIds forgotten_;
    Bytes& records_;
    const RecordHistory::Log* history_;
    /// The number of records added in this round. If it is not 0, `records_` holds all of the entry's records.
    std::size_t added_ = 0;
    bool changed_ = false;
};

}  // namespace ashlar::serial
