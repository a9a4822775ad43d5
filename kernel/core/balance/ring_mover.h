// Moves partitions to the wanted ring, one step after the other (move_steps.h).
//
// The first voter that is up proposes the steps. It is no leader: a proposal names the epoch that it builds on, so two
// nodes that both think they are first do no harm. All that it knows comes from the agreed state and from gossip, so
// another one goes on where it stopped. Loop only.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "ashlar/host.h"
#include "ashlar/partitioner.h"
#include "balance/load_survey.h"
#include "balance/move_steps.h"
#include "balance/ring_plan.h"
#include "ledger/changes.h"
#include "member/members.h"

namespace ashlar::balance {

/// How far the partitions are, for status.
struct MoveProgress {
    std::uint32_t partitions = 0;  ///< that get other owners, and have not yet; 0: nothing moves
    std::uint32_t joint = 0;       ///< of them: those whose writes need both quorums now
    bool paused = false;
    std::uint64_t plan = 0;
    std::string waits_for;  ///< what keeps them; empty: nothing
};

class RingMover {
public:
    /// As request::TableChanges::Propose; `dead`: members that an operator gives up with it.
    using Propose = std::function<void(const port::Turn&, std::function<Result<void>(ledger::Agreed&)>,
                                       Instant deadline, ledger::Changes::Then, std::vector<NodeId> dead)>;
    struct Parts {
        const ledger::Changes& changes;
        member::Members& members;
        const Partitioner& partitioner;
        const ring::Replicators& replicators;
        port::Works& works;
        Log& log;
        Propose propose;
        /// LoadSurvey::ask.
        std::function<void(const port::Turn&, LoadSurvey::Then)> survey;
    };
    explicit RingMover(Parts parts) : parts_(std::move(parts)) {}

    void pump(const port::Turn& turn);
    Instant due() const { return look_at_; }
    MoveProgress progress() const;
    const Parts& parts() const { return parts_; }
    /// Edits `state` so that it begins the rebalancing that gives a table these replicas.
    Result<void> move_replicas(ledger::Agreed& state, TableId table, const Replication& replication) const;

private:
    const ledger::Agreed& agreed() const { return parts_.changes.state().agreed; }
    /// The node that proposes the steps: the first voter that is up.
    NodeId driver();
    bool drives() { return driver() == parts_.members.self().node; }
    void report(const port::Turn& turn);
    MemberReports reports() const;
    void take_in_waiting(const port::Turn& turn);
    void take_in(const port::Turn& turn, const RingEdit& edit);

    Parts parts_;
    /// What the steps wait for, as this node last reported it.
    struct Reported {
        Epoch epoch, joint_proven;
        bool is_filled = false, has_hints = false;
        bool operator==(const Reported&) const = default;
    };
    Reported reported_;
    std::vector<NodeId> voters_;
    Epoch voters_of_;
    Instant report_at_{0};
    Instant look_at_{0};
    bool proposing_ = false;
    Epoch epoch_;                  ///< as of the last look
    Instant since_{0};             ///< when that became the present one
    std::vector<NodeId> waiting_;  ///< nodes that want to be taken in, and since when these are the same
    Instant waiting_since_{0};
};

}  // namespace ashlar::balance
