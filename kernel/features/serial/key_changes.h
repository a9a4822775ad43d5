// Applies a series of requests to one key of a serial table, and computes the response to each.
//
// The entry records the request IDs of recent writes, and a retry with such an ID gets the original response. A retry
// leaves a record even if it changes nothing, or else its first attempt could still arrive and be applied.
#pragma once

#include <optional>
#include <string>

#include "features/serial/request_log.h"

namespace ashlar::serial {

class KeyChanges {
public:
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
    bool changed() const { return changed_ || log_.changed(); }
    /// Returns the entry to store, even if nothing has changed.
    Bytes finish(const kit::SerialBallot& ballot);

private:
    std::optional<SerialResponse> recall(const SerialRequest& asked);
    SerialResponse as_recorded(const kit::SerialRecord& record) const;
    bool holds(const SerialRequest& asked) const;
    SerialResponse shown(SerialResponse::Outcome outcome, bool with_value) const;
    WallTime expiry_of(const SerialRequest& asked) const;
    void write(const SerialRequest& asked, View value, WallTime expires);
    void correct_expiry(const SerialRequest& asked);
    void restart_ttl(const SerialRequest& asked);
    void expire();
    WallTime next_time() const;

    kit::SerialEntry entry_;
    const LeaderTimes times_;
    RequestLog log_;
    View growth_refusal_;
    std::string error_message_;
    bool changed_ = false;
};

}  // namespace ashlar::serial
