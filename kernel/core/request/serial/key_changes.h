// What requests make of one key of a serial table, one after the other, and what each is answered.
//
// A request whose id has a record is answered as it was then. One that may have come before leaves a record also when
// it changes nothing, else its first try could still arrive and be made. Pure.
#pragma once

#include <optional>

#include "kit/serial_entry.h"
#include "request/serial/forgotten_ids.h"
#include "request/serial/leader_times.h"
#include "request/serial/record_history.h"
#include "wire/serial_messages.h"

namespace ashlar::request {

/// Bytes 6 and 7 of a request id say so that the six before them are a time, however long ago.
inline void mark_as_timed(RequestId& id) {
    id.bytes[6] = 'm';
    id.bytes[7] = 's';
}

class KeyChanges {
public:
    /// Records stay while there are no more than these, and up to `records_max` while they are younger than `young`.
    /// The records of the latest round always stay.
    static constexpr std::size_t records_least = 8, records_max = RecordHistory::busy_from;
    static constexpr Duration young = seconds(10);

    /// `latest` and all requests must outlive this and its answers. `scratch` is memory for the records.
    /// `history`, if given, is the log of `latest`.
    KeyChanges(const kit::SerialEntry& latest, const LeaderTimes& times, Bytes& scratch,
               const RecordHistory::Log* history = nullptr);

    /// Rejects the writes that would make the key larger, with this message, which must outlive the answers.
    void reject_growth(View message) { growth_refusal_ = message; }
    /// Ends the value, whatever the clock shows.
    void expire_now();
    /// Without its ref, and the counts of replicas. may_have_landed: it has changed the value.
    wire::SerialResponse apply(const wire::SerialRequest& asked);
    /// The same for an increment. `digits` receives the new value, and must outlive this object and its answers.
    wire::SerialResponse increment(const wire::SerialRequest& asked, Bytes& digits);
    /// Whether the entry must be stored before any of them is answered.
    bool changed() const { return changed_; }
    /// The entry to store, also where nothing has changed.
    Bytes finish(const kit::SerialBallot& ballot);

private:
    std::optional<wire::SerialResponse> recall(const wire::SerialRequest& asked) const;
    bool may_have_dropped(const wire::SerialRequest& asked) const;
    wire::SerialResponse as_recorded(const wire::SerialRequest& asked, const kit::SerialRecord& record) const;
    std::optional<wire::SerialResponse> check_age(const wire::SerialRequest& asked, bool may_be_forgotten) const;
    bool holds(const wire::SerialRequest& asked) const;
    wire::SerialResponse shown(wire::SerialResponse::Outcome outcome, bool with_value) const;
    WallTime expiry_of(const wire::SerialRequest& asked) const;
    void write(const wire::SerialRequest& asked, View value, WallTime expires);
    void note(const wire::SerialRequest& asked, kit::SerialRecord::Outcome outcome,
              const wire::IncrementResult& result = {});
    void correct_expiry(const wire::SerialRequest& asked);
    void restart_ttl(const wire::SerialRequest& asked);
    void expire();
    std::size_t records_needed() const;
    void forget_records();
    bool may_be_timed(const RequestId& id) const;
    WallTime next_time() const;

    kit::SerialEntry entry_;
    const LeaderTimes times_;
    ForgottenIds forgotten_;
    Bytes& records_;
    const RecordHistory::Log* history_;
    View growth_refusal_;
    std::size_t noted_ = 0;  ///< records added in this round; if there are any, `records_` holds those of the entry
    bool changed_ = false;
};

}  // namespace ashlar::request
