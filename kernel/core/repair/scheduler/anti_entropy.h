// Anti-entropy: replicas compare what they hold, range by range, and exchange what differs, until they are proven
// equal.
//
// AntiEntropy decides what is compared when (partition_schedule.h), runs the comparisons that this node starts and
// answers those of other nodes (exchange_responder.h). Partitions with the same owners are compared together, in all
// tables at once (repair/session/group_exchange.h). What differs then, or has another reason, gets a round of its own
// (repair/session/sync_round.h). So the work follows what changed. It also runs operators' repair jobs (repair_jobs.h)
// and keeps what rounds have proven (repair/tombstones/purge_proofs.h, repair/tombstones/purge_permits.h). The first
// owner that is up starts a comparison, and so does any owner with a priority repair. Anti-entropy is always on, a few
// comparisons at a time. An equal, idle cluster sends a few small hashes and writes nothing. Nothing here fails: what
// cannot be compared now is tried again, and the convergence age rises meanwhile. Loop only.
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
    bool forgets = false;  ///< its resolver allows the purge of tombstones (repair/tombstones/purge_rule.h)
};

class AntiEntropy {
public:
    /// `first_ref` is random at each start, so that a response meant for an earlier incarnation matches nothing.
    AntiEntropy(const Dependencies& parts, std::uint64_t first_ref);

    /// Starts a repair job. Its partitions are compared one after the other, before all other rounds. `then` gets the
    /// whole report, or why the job ended early (closed: the node stops). Returns the name of the job for progress()
    /// and cancel(). Fails with overloaded if too many jobs are open, with not_found if the table is unknown.
    Result<std::uint64_t> request(const port::Turn& turn, const RepairRequest& request, JobDone then);
    /// Of an open job.
    std::optional<RepairReport> progress(std::uint64_t request) const { return jobs_.progress(request); }
    /// Skips the partitions that have not begun; `then` is called soon.
    void cancel(const port::Turn& turn, std::uint64_t request) { jobs_.cancel(turn, request); }
    /// Priority repair: these tokens are compared before others (a discarded block, a missing range, dropped hints).
    void prioritise(const port::Turn& turn, TableId table, const TokenRange& tokens);  ///< {0}: all tables
    /// As of the last pump().
    Convergence convergence() const;
    /// For status: why replicas were not proven equal within the convergence target; or empty.
    std::string problem() const;
    /// For gossip: the present epoch, if the former and the next owners of each partition of this node that is about to
    /// change them (port::MoveStage::joint) were proven equal since that began; else 0.
    Epoch joint_proven() const;
    /// For gossip: the time since the oldest proof, as of the last check.
    Duration oldest() const { return oldest_; }
    std::optional<Instant> in_sync_at() const { return partitions_.in_sync_at(pumped_at_.steady); }
    /// No version that this node creates from now on may have an earlier timestamp: a proof has reported its clock.
    WallTime stamps_from() const { return WallTime{tools_.told.us - tools_.limits.tombstone_grace.us}; }
    /// The clock is now far behind stamps_from(). Forgets what was derived from its earlier readings.
    void clock_fell_back(WallTime now) {
        tools_.told = WallTime{0};
        proofs_.clear();
        awaited_.clear();
        permits_.forget_beyond(now);
    }

    /// Requests from the rounds of other nodes, and the results that they report.
    void hear(const port::Turn& turn, NodeId from, const wire::HashRequest& ask) { responder_.hear(turn, from, ask); }
    void hear(const port::Turn& turn, NodeId from, const wire::FetchRequest& ask) { responder_.hear(turn, from, ask); }
    void hear(const port::Turn& turn, NodeId from, const wire::PushEntries& give) { responder_.hear(turn, from, give); }
    void hear(const port::Turn& turn, NodeId from, const wire::SyncResult& end);
    void hear(const port::Turn& turn, NodeId from, const wire::GroupRequest& ask);
    void hear(const port::Turn& turn, NodeId from, const wire::GroupResult& end);
    void hear(const port::Turn& turn, NodeId from, const wire::ClearRequest& ask) { survey_.hear(turn, from, ask); }
    /// A response to a request of this node's own rounds.
    void hear_answer(const port::Turn& turn, NodeId from, const wire::Message& answer) {
        requests_.hear(turn, from, answer);
    }
    void pump(const port::Turn& turn);
    Instant due() const;
    /// Starts nothing more, and refuses every request.
    void stop(const port::Turn& turn);

private:
    /// The pause after a first failure. If the peer has only another epoch, one of the two is sent the newer state at
    /// once.
    static constexpr Duration retry_pause = seconds(2), catch_up_pause = milliseconds(50);
    /// A round in progress.
    struct Running {
        std::shared_ptr<SyncRound> round;
        TableId table;
        std::vector<TokenRange> partitions;  ///< or, for a repair job, a part of one
        Instant began;
        Epoch term;                              ///< of its tokens when it began
        std::vector<NodeId> owners;              ///< the same
        std::optional<Job> job;                  ///< of a repair job
        std::uint32_t times_marked = 0;          ///< MissingRanges::times_marked() when it began
        bool whole = false;                      ///< covers a whole partition and all its owners, and repairs
        bool asks_all = false;                   ///< RoundRequest::asks_all
        bool needs_survey = false;               ///< RoundRequest::needs_survey
        std::optional<WallTime> surveyed_clock;  ///< AwaitedProofs::clock() when it began
        std::uint64_t survey_generation = 0;     ///< AwaitedProofs::generation() when it began
    };
    /// A comparison of a group in progress.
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
    /// Whether the term and the owners that a round began with are the present ones.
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
    void look_who_is_up(Instant now);
    void prioritise_missed(const port::Turn& turn);
    void prioritise_past(const port::Turn& turn);
    void prioritise_missing(const port::Turn& turn);
    void find_unproven_joint();
    void prioritise_joint(const port::Turn& turn);
    void note_proof(const PartitionSchedule::Place& place, PartitionState& age, Epoch term);
    void begin_rounds(const port::Turn& turn);
    /// Whether this node is the first owner that is up (in this data centre, if given).
    bool is_first(const Comparison& age, View datacentre) const;
    /// Whether another node owns it, too (in this data centre, if given).
    bool has_others(const Comparison& age, View datacentre) const;
    /// Whether it is this node's turn to compare.
    bool leads(const Comparison& age, Instant now) const;
    void tell_owners(const port::Turn& turn, const Comparison& age, const wire::Message& end) const;

    // anti_entropy_groups.cc
    void begin_group(const port::Turn& turn, std::uint32_t index);
    GroupExchangeRequest group_request(const port::Turn& turn, const GroupState& group) const;
    /// How the other owners are told of a group.
    wire::GroupResult result_of(const GroupState& group) const;
    GroupCells not_quiet(const port::Turn& turn, std::uint32_t index) const;
    void group_ended(const port::Turn& turn, std::uint64_t name, const GroupOutcome& outcome);
    void note_job_proof(const port::Turn& turn, const Running& running, const TokenRange& tokens);
    void fill_group(const port::Turn& turn, const RunningGroup& running, const GroupCells& left_out);

    // anti_entropy_rounds.cc
    void begin(const port::Turn& turn, const PartitionSchedule::Place& place, const Job* job);
    RoundRequest round_request(const port::Turn& turn, TableId table, std::vector<TokenRange> partitions,
                               const PartitionState& age, const Job* job) const;
    std::vector<TokenRange> partitions_with(Instant now, const PartitionSchedule::Place& place) const;
    void ended(const port::Turn& turn, std::uint64_t name, const RoundResult& outcome);
    void ended(const port::Turn& turn, const Running& running, std::size_t partition, const RoundResult& outcome);
    void conclude(const port::Turn& turn, const Running& running, PartitionState& age, const RoundResult& outcome);
    void await_survey(const port::Turn& turn, const Running& running, PartitionState& age, const RoundResult& outcome);
    PurgeProofs& proofs_of(TableId table);
    void prove(const port::Turn& turn, const AwaitedProofs::Proof& proof);
    /// Postpones the partition after a round that proved nothing.
    void put_off(Instant now, PartitionState& age, const RoundResult& outcome);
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
    std::vector<ComparedTable> tables_;  ///< as of epoch_
    /// The ring whose owners the proofs are about.
    std::shared_ptr<const Ring> compared_ = std::make_shared<const Ring>();
    bool compared_moving_ = false;                       ///< partitions moved in it
    std::set<PartitionSchedule::Place> unproven_joint_;  ///< that were set apart
    std::set<std::uint32_t> unproven_joint_groups_;
    Instant joint_at_{0};  ///< when the last of them was added
    Instant look_at_{0};
    Instant check_at_{0};              ///< ages_ may have a partition that is due
    Instant begun_at_{0};              ///< the last round that belonged to no job
    Duration priority_pause_{0};       ///< after that round, if it was a priority repair
    std::size_t led_ = 0;              ///< groups and partitions that this node compares, given which nodes are up
    std::set<NodeId> down_;            ///< members, as of the last check
    std::uint32_t busiest_milli_ = 0;  ///< the highest load of a member, as of the last check
    bool has_priority_work_ = false;   ///< a priority repair could run, as of the last check
    Duration oldest_{0};
    Now pumped_at_{};
    Counters counters_;
    Convergence so_far_{};  ///< counts since this node started
    bool stopped_ = false;
};

}  // namespace ashlar::repair
