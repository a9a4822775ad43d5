// Applies a series of requests to one key of a serial table, and computes the response to each.
//
// The entry records the request IDs of recent writes, and a retry with such an ID gets the original response. A retry
// leaves a record even if it changes nothing, or else its first attempt could still arrive and be applied.
#pragma once

#include <optional>
#include <string>

#include "features/serial/forgotten_ids.h"
#include "features/serial/leader_times.h"
#include "features/serial/messages.h"
#include "features/serial/record_history.h"
#include "kit/serial_entry.h"

namespace ashlar::serial {

/// Marks a request ID, in bytes 6 and 7, as beginning with a timestamp. The timestamp is then trusted however old it
/// is.
inline void mark_as_timed(RequestId& id) {
    id.bytes[6] = 'm';
    id.bytes[7] = 's';
}

class KeyChanges {
public:
    /// An entry always keeps `records_least` request records, and up to `records_max` while they are younger than
    /// `young`. The records of the latest round of requests are always kept.
    static constexpr std::size_t records_least = 8, records_max = RecordHistory::busy_from;
    static constexpr Duration young = seconds(10);

    /// `latest` is the key's current entry. It and all requests must outlive this object and its responses. `scratch`
    /// is a buffer for the records. `history`, if given, holds the older records that `latest` has dropped.
    KeyChanges(const kit::SerialEntry& latest, const LeaderTimes& times, Bytes& scratch,
               const RecordHistory::Log* history = nullptr);

    /// Rejects the writes that would make the key larger, with this message, which must outlive the answers.
    void reject_growth(View message) { growth_refusal_ = message; }
    /// Expires the value, whatever the clock shows.
    void expire_now();
    /// Applies a request. The response lacks its `ref` and replica counts, and has `may_have_landed` if it wrote. Its
    /// error message is valid until the next call.
    SerialResponse apply(const SerialRequest& asked);
    /// Like apply(), for an increment. `digits` receives the new value, and must outlive this object and its responses.
    SerialResponse increment(const SerialRequest& asked, Bytes& digits);
    /// Whether the entry must be stored before any response is sent.
    bool changed() const { return changed_; }
    /// Returns the entry to store, even if nothing has changed.
    Bytes finish(const kit::SerialBallot& ballot);

private:
    std::optional<SerialResponse> recall(const SerialRequest& asked);
    bool may_have_dropped(const SerialRequest& asked) const;
    SerialResponse as_recorded(const SerialRequest& asked, const kit::SerialRecord& record) const;
    std::optional<SerialResponse> check_age(const SerialRequest& asked, bool may_be_forgotten);
    bool holds(const SerialRequest& asked) const;
    SerialResponse shown(SerialResponse::Outcome outcome, bool with_value) const;
    WallTime expiry_of(const SerialRequest& asked) const;
    void write(const SerialRequest& asked, View value, WallTime expires);
    void note(const SerialRequest& asked, kit::SerialRecord::Outcome outcome, const wire::IncrementResult& result = {});
    void correct_expiry(const SerialRequest& asked);
    void restart_ttl(const SerialRequest& asked);
    void expire();
    void append_record(const kit::SerialRecord& record);
    void add_marker_if_needed();
    std::size_t records_needed() const;
    void forget_records();
    void forget_requests_in_copy(const SerialRequest& asked);
    void add_to_forgotten(const kit::SerialRecord& record);
    bool may_be_timed(const RequestId& id) const;
    WallTime next_time() const;

    kit::SerialEntry entry_;
    const LeaderTimes times_;
    ForgottenIds forgotten_;
    Bytes& records_;
    const RecordHistory::Log* history_;
    View growth_refusal_;
    std::string error_message_;
    /// The number of records added in this round. If it is not 0, `records_` holds all of the entry's records.
    std::size_t noted_ = 0;
    bool changed_ = false;
};

}  // namespace ashlar::serial
