// What requests make of one key of a serial table, one after the other, and what each is answered.
//
// A request whose id has a record is answered as it was then. One that may have come before leaves a record also when
// it changes nothing, else its first try could still arrive and be made. Pure.
#pragma once

#include <optional>

#include "kit/serial_entry.h"
#include "request/serial/forgotten_ids.h"
#include "request/serial/leader_times.h"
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
    static constexpr std::size_t records_least = 8, records_max = 64;
    static constexpr Duration young = seconds(10);

    /// `latest` and all requests must outlive this and its answers. `scratch` is memory for the records.
    KeyChanges(const kit::SerialEntry& latest, const LeaderTimes& times, Bytes& scratch);

    /// Ends the value, whatever the clock shows.
    void expire_now();
    /// Without its ref, and the counts of replicas. may_have_landed: it has changed the value.
    wire::SerialResponse apply(const wire::SerialRequest& asked);
    /// Whether the entry must be stored before any of them is answered.
    bool changed() const { return changed_; }
    /// The entry to store, also where nothing has changed.
    Bytes finish(const kit::SerialBallot& ballot);

private:
    std::optional<kit::SerialRecord> record_of(const RequestId& id) const;
    wire::SerialResponse as_recorded(const wire::SerialRequest& asked, const kit::SerialRecord& record) const;
    std::optional<wire::SerialResponse> check_age(const wire::SerialRequest& asked) const;
    bool holds(const wire::SerialRequest& asked) const;
    wire::SerialResponse shown(wire::SerialResponse::Outcome outcome, bool with_value) const;
    void write(const wire::SerialRequest& asked);
    void note(const wire::SerialRequest& asked, kit::SerialRecord::Outcome outcome);
    void expire();
    void forget_records();
    bool may_be_timed(const RequestId& id) const;
    WallTime next_time() const;

    kit::SerialEntry entry_;
    const LeaderTimes times_;
    ForgottenIds forgotten_;
    Bytes& records_;
    bool owns_records_ = false;
    bool changed_ = false;
};

}  // namespace ashlar::request
