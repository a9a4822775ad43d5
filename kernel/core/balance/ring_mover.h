// Drives a rebalancing by proposing its steps one at a time (move_steps.h).
//
// The first voter that is up proposes the steps. No election is needed: a proposal names the epoch that it builds on,
// so it is harmless if two nodes propose at once. The steps depend only on the cluster metadata and on gossip, so
// another voter can take over at any time. Event loop only.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "ashlar/host.h"
#include "ashlar/partitioner.h"
#include "balance/load_survey.h"
#include "balance/move_steps.h"
#include "balance/receive_rate.h"
#include "balance/ring_plan.h"
#include "ledger/changes.h"
#include "member/members.h"

namespace ashlar::balance {

/// The progress of a rebalancing, as the status shows it.
struct MoveProgress {
    std::uint32_t partitions = 0;  ///< The partitions that have yet to reach their new replicas.
    std::uint32_t joint = 0;       ///< The moving partitions whose writes currently need both quorums.
    bool paused = false;
    std::uint64_t plan = 0;
    std::string waits_for;  ///< Why partitions cannot advance, or empty if they can.
};

/// Whether a node has data to receive, but its disk is full or hangs.
bool cannot_receive(const wire::RosterEntry& entry);

class RingMover {
public:
    /// Proposes an edit of the cluster metadata. `dead` lists the members that the change force-removes.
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
        /// Collects the load and size of each partition from all members (LoadSurvey::ask).
        std::function<void(const port::Turn&, LoadSurvey::Then)> survey;
    };
    explicit RingMover(Parts parts) : parts_(std::move(parts)) {}

    void pump(const port::Turn& turn);
    Instant due() const { return look_at_; }
    MoveProgress progress() const;
    /// Measures the rate at which this node receives data, and gossips it. Call this about once a second.
    void measure_transfer(Instant now, std::uint32_t missing_milli, const StorageEngine& engine);
    /// Whether a member is down or cannot store what it receives, either of which can hold up any transfer. Members
    /// that were force-removed do not count.
    bool is_held_up() const;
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
    void extend_joint_limit();
    void add_waiting_nodes(const port::Turn& turn);
    void propose_join(const port::Turn& turn, const RingEdit& edit);

    Parts parts_;
    /// This node's rebalancing progress, as last sent to the node that proposes the steps.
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
    Epoch epoch_;                  ///< The epoch at the last check.
    Instant since_{0};             ///< When this node first saw that epoch.
    std::vector<NodeId> waiting_;  ///< The nodes that are waiting to join, unchanged since waiting_since_.
    Instant waiting_since_{0};
    std::uint32_t joint_timeouts_ = 0;  ///< How often this node has ended a joint stage of this rebalancing early.
    ReceiveRate receive_rate_;
};

}  // namespace ashlar::balance
