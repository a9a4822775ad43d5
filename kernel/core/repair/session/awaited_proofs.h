// Holds the ranges whose replicas are in sync until a survey of all members allows their tombstones to be purged.
//
// A survey (clear_survey.h) asks all members on behalf of many comparisons at once. A purge needs two surveys. The last
// one *before* the comparison supplies the members' clocks, which limit how recent a purged tombstone may be. The next
// one *after* the comparison shows that no member still holds a deleted value. A range waits here for at most two
// surveys. Event loop only.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "repair/session/clear_survey.h"

namespace ashlar::repair {

class AwaitedProofs {
public:
    struct Proof {
        TableId table;
        TokenRange tokens;
        /// The earliest time on the clocks of the replicas, and of all members in the previous survey.
        WallTime clock;
    };
    using Proven = std::function<void(const port::Turn&, const Proof&)>;

    /// `lifetime` is how long the result of a survey stays usable.
    AwaitedProofs(ClearSurvey& survey, Duration lifetime, Proven proven)
        : survey_(survey), lifetime_(lifetime), proven_(std::move(proven)) {}

    /// Returns the earliest time on any member's clock in the last survey, or nothing if that failed or is too old.
    std::optional<WallTime> clock(Instant now) const;
    /// The members that made the last survey fail.
    std::vector<NodeId> withheld_by(Instant now) const;
    /// Requests a survey. If no member has hints or leftover data, the `proven` callback receives these ranges.
    void await(const port::Turn& turn, const std::vector<Proof>& proofs);
    /// Forgets all waiting ranges and survey results. Call it when the replicas change or the clock is set back.
    void clear();
    /// Rises with every clear().
    std::uint64_t generation() const { return generation_; }

private:
    bool is_recent(Instant now) const { return last_ && now - last_at_ <= lifetime_; }
    void request(const port::Turn& turn);

    ClearSurvey& survey_;
    Duration lifetime_;
    Proven proven_;
    std::vector<Proof> requested_, next_;  ///< The ranges waiting for the current survey, and for the next one.
    bool is_open_ = false;
    std::uint64_t generation_ = 0;
    std::optional<Clearance> last_;
    Instant last_at_;
};

}  // namespace ashlar::repair
