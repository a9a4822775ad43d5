// Ranges whose owners a round has found equal, and that wait for a survey of the other members (clear_survey.h).
//
// Two surveys together replace the question that a round otherwise puts to every member. One that ended *before* the
// round began supplies the members' clocks, so no tombstone that the round missed can be older than the proof's floor.
// One that began *after* the round shows that no member holds what the round's tombstones cover. Loop only; bounded by
// the rounds that end while one request is open.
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
        WallTime clock;  ///< the lowest of the owners and of the earlier survey
    };
    using Proven = std::function<void(const port::Turn&, const Proof&)>;

    /// The result of a survey is used for `lifetime`.
    AwaitedProofs(ClearSurvey& survey, Duration lifetime, Proven proven)
        : survey_(survey), lifetime_(lifetime), proven_(std::move(proven)) {}

    /// The lowest clock in the last survey, for a round that begins now; nothing if that survey failed or is old.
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
    std::vector<Proof> requested_, next_;  ///< for the open request, and for the one after it
    bool is_open_ = false;
    std::uint64_t generation_ = 0;
    std::optional<Clearance> last_;
    Instant last_at_;
};

}  // namespace ashlar::repair
