// Handles positions from an epoch that this node has not reached. Event loop only.
//
// Usually the node merely lags behind, and the follower must try again. But if all nodes were restored from earlier
// copies, that epoch never comes. To detect this, the node waits a few seconds and then asks every member for its
// epoch. The cluster was restored if all of them report an earlier one. Asking a majority is not enough, because those
// nodes may not have heard of the latest epoch yet.
#pragma once

#include <map>
#include <memory>

#include "features/feed/log_client.h"

namespace ashlar::feed {

class LaterEpochs {
public:
    LaterEpochs(const Parts& parts, LogClient& logs) : parts_(parts), logs_(logs) {}

    /// Returns the error for such a position: retryable, or conflict if the cluster was restored to an earlier epoch.
    Error judge(const port::Turn& turn, const Position& position);

private:
    void begin_survey(const port::Turn& turn, const Position& position);
    void end_survey(Instant now);

    const Parts& parts_;
    LogClient& logs_;
    std::map<std::uint64_t, Instant> first_seen_;  ///< When this node first saw each position, by the position's hash.
    std::shared_ptr<Fetch> survey_;
    Instant survey_began_{0};
    Epoch surveyed_in_;
    Instant confirmed_at_{0};  ///< The time of the last survey, at which no member had an epoch after `confirmed_`.
    Epoch confirmed_;
    std::size_t silent_ = 0;  ///< The number of members whose epoch the last survey did not learn.
};

}  // namespace ashlar::feed
