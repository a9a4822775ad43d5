// Reads the pages of a change feed in order, and switches nodes if the current one cannot bring the feed up to date.
#pragma once

#include "ashlar/client.h"
#include "client/patient_channel.h"

namespace ashlar::client {

class FeedReader {
public:
    /// Starts at the position and with the share (token range) that `from` specifies.
    FeedReader(PatientChannel channel, const std::string& table, const ChangesOptions& from,
               const thrift::RequestOptions& options);

    /// Returns the next page, which may be empty, after waiting up to `wait_ms` for a change. Returns nothing once
    /// cancelled. Transient faults are retried, and any other Fault is thrown.
    std::optional<thrift::ChangesResponse> next(std::int32_t wait_ms);

private:
    void judge_node(const thrift::ChangesResponse& page);

    PatientChannel channel_;
    thrift::ChangesRequest request_;
    bool is_stalled_ = false;  ///< The last page was empty although the feed has not caught up.
    /// Since when this node has been unable to read all other nodes' change logs.
    std::optional<Clock::time_point> lacking_since_;
};

}  // namespace ashlar::client
