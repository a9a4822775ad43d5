// Holds the ranges that a round has found in sync until a survey has checked the other members (clear_survey.h).
//
// Two surveys together replace the request that a round would otherwise send to every member. One that ended *before*
// the round began supplies the members' clocks, so any tombstone that the round missed is too recent for its permit.
// One that began *after* the round shows that no member holds data that the round's tombstones cover. Only the rounds
// that end during one survey can queue up. Event loop only.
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
        WallTime clock;  ///< The lowest clock reading of the owners and of the earlier survey.
    };
    using Proven = std::function<void(const port::Turn&, const Proof&)>;

    /// The result of a survey is used for `lifetime`.
    AwaitedProofs(ClearSurvey& survey, Duration lifetime, Proven proven)
        : survey_(survey), lifetime_(lifetime), proven_(std::move(proven)) {}

    /// Returns the lowest clock reading of the last survey, or nothing if that survey failed or is too old.
    std::optional<WallTime> clock(Instant now) const;
    /// The members that made the last survey fail.
    std::vector<NodeId> withheld_by(Instant now) const;
    /// Requests a survey. If it finds all members clear, these proofs count.
    void await(const port::Turn& turn, const std::vector<Proof>& proofs);
    /// Forgets all proofs and results, since the owners have changed or the clock was set back.
    void clear();
    /// Rises with every clear().
    std::uint64_t generation() const { return generation_; }

private:
    bool is_recent(Instant now) const { return last_ && now - last_at_ <= lifetime_; }
    void request(const port::Turn& turn);

    ClearSurvey& survey_;
    Duration lifetime_;
    Proven proven_;
    std::vector<Proof> requested_, next_;  ///< The proofs that wait for the open request, and for the one after it.
    bool is_open_ = false;
    std::uint64_t generation_ = 0;
    std::optional<Clearance> last_;
    Instant last_at_;
};

}  // namespace ashlar::repair
