// Holds the ranges whose replicas are in sync until a survey of all members allows their tombstones to be purged.
//
// A survey (clear_survey.h) asks all members at once, so that each comparison need not. A purge needs two surveys. The
// last one *before* the comparison supplies the members' clocks, which limit how recent a purged tombstone may be. The
// next one *after* the comparison shows that no member still holds a deleted value. A range waits here for at most two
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
        WallTime clock;  ///< The lowest clock reading of the replicas and of the earlier survey.
    };
    using Proven = std::function<void(const port::Turn&, const Proof&)>;

    /// `lifetime` is how long the result of a survey stays usable.
    AwaitedProofs(ClearSurvey& survey, Duration lifetime, Proven proven)
        : survey_(survey), lifetime_(lifetime), proven_(std::move(proven)) {}

    /// Returns the lowest clock reading of the last survey, or nothing if that survey failed or is too old.
    std::optional<WallTime> clock(Instant now) const;
    /// The members that made the last survey fail.
    std::vector<NodeId> withheld_by(Instant now) const;
    /// Requests a survey. If it finds no member with hints or leftover data, each proof is passed to the callback.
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
