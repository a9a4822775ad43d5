// Anti-entropy: replicas compare their data range by range, and exchange the entries that differ.
//
// AntiEntropy decides what to compare and when (partition_schedule.h), runs the comparisons that this node starts, and
// responds to those of other nodes (exchange_responder.h). Partitions with the same replicas form a *group*, which is
// compared in all tables at once (repair/session/group_exchange.h). A partition that differs, holds tombstones or needs
// a priority repair gets its own comparison, a *round* (repair/session/sync_round.h), so work follows the changes.
//
// A successful comparison is called a *proof*. Proofs let tombstones be purged (repair/tombstones/purge_proofs.h) and
// reads switch to new replicas. The first replica that is up starts a comparison, and so does any replica with a
// priority repair or an operator's repair job (repair_jobs.h). An idle cluster that is in sync sends a few small hashes
// and writes nothing. A comparison that fails is retried. Event loop only.
//
// anti_entropy.cc has the schedule, the jobs and the status, anti_entropy_groups.cc the comparisons of groups and their
// results, anti_entropy_rounds.cc those of single partitions.
//
// Paper: DeCandia et al., Dynamo, SOSP 2007, 4.7.
#pragma once

#include <set>

#include "repair/scheduler/exchange_responder.h"
#include "repair/scheduler/group_watch.h"
#include "repair/scheduler/partition_schedule.h"
#include "repair/scheduler/repair_jobs.h"
#include "repair/scheduler/tree_verifier.h"
#include "repair/session/awaited_proofs.h"
#include "repair/session/group_exchange.h"
#include "repair/session/sync_round.h"
#include "repair/tombstones/purge_permits.h"
#include "repair/tombstones/purge_proofs.h"

namespace ashlar::repair {

/// A table whose replicas are compared.
struct ComparedTable {
    TableId id;
    bool forgets = false;  ///< The table's resolver allows tombstones to be purged.
};

class AntiEntropy {
public:
    /// `first_ref`, the first request ID, is random so that responses from before a restart match no request.
    AntiEntropy(const Dependencies& parts, std::uint64_t first_ref);

    /// Starts an operator's repair job, which runs ahead of all other comparisons. `then` receives the complete report,
    /// or the error `closed` if the node stops first. Returns the job's ID for progress() and cancel(). Fails with
    /// overloaded if too many jobs are open, and with not_found if the table is unknown.
    Result<std::uint64_t> request(const port::Turn& turn, const RepairRequest& request, JobDone then);
    /// Returns the report so far, or nothing if the job has ended.
    std::optional<RepairReport> progress(std::uint64_t request) const { return jobs_.progress(request); }
    /// Cancels a repair job. The partitions that it has not begun are skipped, and its callback is called soon.
    void cancel(const port::Turn& turn, std::uint64_t request) { jobs_.cancel(turn, request); }
    /// Compares these tokens ahead of others, for example after a discarded block or dropped hints. Table {0} means all
    /// tables.
    void prioritise(const port::Turn& turn, TableId table, const TokenRange& tokens);
    /// The simulator and the tests lower these limits, so that small ranges are loaded too.
    LoadLimits& load_limits() { return tools_.loads; }
    /// Returns the convergence status as of the last pump().
    Convergence convergence() const;
    /// Explains why replicas were not verified in sync within the convergence target, or returns an empty string.
    std::string problem() const;
    /// Returns the current epoch if the old and new replicas of every partition that this node is handing over or
    /// receiving (port::MoveStage::joint) have been verified in sync, and 0 otherwise. The result is gossiped.
    Epoch joint_proven() const;
    /// Returns the longest time for which any of this node's partitions has not been verified in sync. It is gossiped.
    Duration oldest() const { return oldest_; }
    std::optional<Instant> in_sync_at() const { return partitions_.in_sync_at(pumped_at_.steady); }
    /// Returns the earliest timestamp that this node may give a new version. Other nodes purge tombstones based on the
    /// clock that this node has reported, so a tombstone with an earlier timestamp could be purged too soon.
    WallTime stamps_from() const { return WallTime{tools_.reported_wall.us - tools_.limits.tombstone_grace.us}; }
    /// Discards the comparison results and future purge cutoffs that relied on the clock before it was set back.
    void clock_fell_back(WallTime now) {
        tools_.reported_wall = WallTime{0};
        proofs_.clear();
        awaited_.clear();
        permits_.forget_beyond(now);
    }

    /// These handle the requests and results of the comparisons that other nodes have started.
    void hear(const port::Turn& turn, NodeId from, const wire::HashRequest& ask) { responder_.hear(turn, from, ask); }
    void hear(const port::Turn& turn, NodeId from, const wire::FetchRequest& ask) { responder_.hear(turn, from, ask); }
    void hear(const port::Turn& turn, NodeId from, const wire::PushEntries& give) { responder_.hear(turn, from, give); }
    void hear(const port::Turn& turn, NodeId from, const wire::SyncResult& end);
    void hear(const port::Turn& turn, NodeId from, const wire::GroupRequest& ask);
    void hear(const port::Turn& turn, NodeId from, const wire::GroupResult& end);
    void hear(const port::Turn& turn, NodeId from, const wire::ClearRequest& ask) { survey_.hear(turn, from, ask); }
    /// Handles a response to a request of this node's own comparisons.
    void hear_answer(const port::Turn& turn, NodeId from, const wire::Message& answer) {
        requests_.hear(turn, from, answer);
    }
    void pump(const port::Turn& turn);
    Instant due() const;
    /// Stops all comparisons, and rejects further requests.
    void stop(const port::Turn& turn);

private:
    /// The pause before a failed comparison is first retried. It is shorter if the peer merely has another epoch,
    /// because the node that is behind receives the newer cluster metadata at once.
    static constexpr Duration retry_pause = seconds(2), catch_up_pause = milliseconds(50);
    /// A comparison in progress (a round) of one partition, or of a few small ones, in one table.
    struct Running {
        std::shared_ptr<SyncRound> round;
        TableId table;
        std::vector<TokenRange> partitions;  ///< A repair job may cover only part of a partition.
        Instant began;
        Epoch term;                      ///< The epoch in which the partitions had last changed when the round began.
        std::vector<NodeId> owners;      ///< The replicas of the partitions when the round began.
        std::size_t members = 0;         ///< The number of members when the round began.
        std::optional<Job> job;          ///< Set if the round belongs to a repair job.
        std::uint32_t times_marked = 0;  ///< MissingRanges::times_marked() when the round began.
        bool whole = false;              ///< The round covers whole partitions and all replicas, and is not a dry run.
        bool allows_purge = false;       ///< The table allowed tombstones to be purged when the round began.
        bool asks_all = false;           ///< The round contacts every member even if it finds no tombstones.
        bool needs_survey = false;       ///< A survey (clear_survey.h) checks the members that are not replicas.
        std::optional<WallTime> surveyed_clock;  ///< The slowest member clock in the last survey before the round.
        std::uint64_t survey_generation = 0;     ///< AwaitedProofs::generation() when the round began.
    };
    /// A comparison in progress of a group of partitions that have the same replicas.
    struct RunningGroup {
        std::shared_ptr<GroupExchange> exchange;
        std::uint32_t group = 0;
        Instant began;
        std::uint32_t times_marked = 0;
    };
    struct Counters {
        Meter::Counter &rounds, &failed, &differing, &given, &given_bytes, &fetched, &fetched_bytes;
    };
    const Ring& ring() const { return *tools_.catalogue.ring(); }
    /// Whether the replicas and the rebalancing stage of the tokens are unchanged since the comparison began.
    bool holds_still(const Running& running, const TokenRange& tokens) const;
    // anti_entropy.cc
    Duration interval() const;
    void update_schedule(const port::Turn& turn);
    void watch_key_groups();
    std::vector<Job> joined(std::vector<Job> jobs) const;
    std::size_t running() const { return running_.size() + running_groups_.size(); }
    Duration even_pause() const;
    std::size_t most_rounds() const;
    void count_led();
    void update_down_members(Instant now);
    void prioritise_missed(const port::Turn& turn);
    void prioritise_past(const port::Turn& turn);
    void prioritise_missing(const port::Turn& turn);
    void find_unproven_joint();
    void prioritise_joint(const port::Turn& turn);
    void note_proof(const PartitionSchedule::Place& place, PartitionState& state, Epoch term);
    void begin_rounds(const port::Turn& turn);
    /// Whether this node is the first replica that is up (in this data centre, if given).
    bool is_first(const Comparison& state, View datacentre) const;
    /// Whether the partitions have a replica other than this node (in this data centre, if given).
    bool has_others(const Comparison& state, View datacentre) const;
    /// Whether this node should start the next comparison of these partitions, instead of another replica.
    bool leads(const Comparison& state, Instant now) const;
    void send_to_owners(const port::Turn& turn, const Comparison& state, const wire::Message& end) const;

    // anti_entropy_groups.cc
    void begin_group(const port::Turn& turn, std::uint32_t index);
    GroupExchangeRequest group_request(const port::Turn& turn, const GroupState& group) const;
    /// Returns a result message that identifies the partition group to its other replicas.
    wire::GroupResult result_of(const GroupState& group) const;
    GroupCells not_quiet(const port::Turn& turn, std::uint32_t index) const;
    void group_ended(const port::Turn& turn, std::uint64_t name, const GroupOutcome& outcome);
    void note_job_proof(const port::Turn& turn, const Running& running, const TokenRange& tokens);
    void fill_group(const port::Turn& turn, const RunningGroup& running, const GroupCells& left_out);

    // anti_entropy_rounds.cc
    void begin(const port::Turn& turn, const PartitionSchedule::Place& place, const Job* job);
    bool allows_purge(TableId table) const;
    RoundRequest round_request(const port::Turn& turn, TableId table, std::vector<TokenRange> partitions,
                               const PartitionState& state, const Job* job) const;
    std::vector<TokenRange> partitions_with(Instant now, const PartitionSchedule::Place& place) const;
    void ended(const port::Turn& turn, std::uint64_t name, const RoundResult& outcome);
    void ended(const port::Turn& turn, const Running& running, std::size_t partition, const RoundResult& outcome);
    void conclude(const port::Turn& turn, const Running& running, PartitionState& state, const RoundResult& outcome);
    /// Records the ranges in which a comparison has found that tombstones can be purged after the grace period.
    void record_proofs(const port::Turn& turn, const Running& running, const RoundResult& outcome);
    void await_survey(const port::Turn& turn, const Running& running, PartitionState& state,
                      const RoundResult& outcome);
    PurgeProofs& proofs_of(TableId table);
    void prove(const port::Turn& turn, const AwaitedProofs::Proof& proof);
    /// Postpones the next comparison of a partition after a comparison has failed.
    void put_off(Instant now, PartitionState& state, const RoundResult& outcome);
    void count(const RoundResult& outcome, std::size_t partitions);

    PendingRequests requests_;
    RoundTools tools_;
    PurgePermits permits_;
    ExchangeResponder responder_;
    PartitionSchedule partitions_;
    RepairJobs jobs_;
    GroupWatch group_watch_{tools_};
    TreeVerifier verifier_;
    ClearSurvey survey_{tools_};
    AwaitedProofs awaited_{survey_, tools_.limits.convergence_target,
                           [this](const port::Turn& turn, const AwaitedProofs::Proof& proof) { prove(turn, proof); }};
    std::map<TableId, PurgeProofs> proofs_;
    std::map<std::uint64_t, Running> running_;
    std::map<std::uint64_t, RunningGroup> running_groups_;
    std::uint64_t names_ = 0;
    Epoch epoch_;
    std::vector<ComparedTable> tables_;  ///< The tables as of epoch_.
    /// The ring for which the results in `proofs_` are valid.
    std::shared_ptr<const Ring> compared_ = std::make_shared<const Ring>();
    bool compared_moving_ = false;  ///< A rebalancing was in progress in that ring.
    /// The partitions in handover (MoveStage::joint) that are compared individually and are not yet verified in sync.
    std::set<PartitionSchedule::Place> unproven_joint_;
    std::set<std::uint32_t> unproven_joint_groups_;
    /// If a partition in handover is still unverified joint_patience after this time, every replica compares it.
    Instant joint_at_{0};
    Instant look_at_{0};
    Instant check_at_{0};              ///< When partitions_ may next have a comparison that is due.
    Instant begun_at_{0};              ///< When the last comparison outside a repair job began.
    Duration priority_pause_{0};       ///< The pause after that comparison, if it was a priority repair.
    std::size_t led_ = 0;              ///< The number of groups and partitions whose comparisons this node starts.
    std::set<NodeId> down_;            ///< The members that were down at the last check.
    std::uint32_t busiest_milli_ = 0;  ///< The highest load of a member, as of the last check.
    bool has_priority_work_ = false;   ///< A priority repair could run, as of the last check.
    Duration oldest_{0};
    Now pumped_at_{};
    Counters counters_;
    Convergence so_far_{};  ///< Counts since this node started.
    bool stopped_ = false;
};

}  // namespace ashlar::repair
