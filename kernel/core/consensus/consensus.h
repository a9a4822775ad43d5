// Agrees with the other members on the next epoch of the cluster metadata.
//
// The initial nodes decide epoch 1 (founders.h), and the members of each epoch decide the next one, each time by
// single-decree Paxos (acceptor.h, ballot_round.h, proposer.h). A node stores decided metadata durably before it uses
// it or passes it on. A node that was down gets the newest metadata from any member, and accepts it if it is newer and
// from the same cluster, unless the cluster has split (recovery.h). Two different values for one epoch violate the
// consensus invariant, and the node logs, counts and rejects the second.
//
// Gossip decides nothing here, and only shows which nodes to ask. A node accepts votes only from voters, metadata only
// from members, and ballots and epochs only within a bound of the current ones. See Lamport, "Paxos Made Simple", 2001,
// and Lamport, Malkhi and Zhou, "Vertical Paxos", 2009. Event loop only.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/repeats.h"
#include "consensus/cluster_view.h"
#include "consensus/founders.h"
#include "consensus/node_replacement.h"
#include "consensus/proposer.h"
#include "consensus/recovery.h"
#include "tables/epoch_fence.h"
#include "tables/list_preparation.h"
#include "tables/ownership_change.h"

namespace ashlar::consensus {

struct Rules {
    std::uint32_t expect = 1;           ///< The setting cluster.initial_size.
    bool joins = false;                 ///< With cluster.join, this node never forms a new cluster.
    Duration tick = milliseconds(500);  ///< How often the membership list is checked.
    Duration settled = seconds(2);      ///< How long the initial nodes must agree on their list before they vote.
    /// After this time, a node that returns with an empty disk replaces the member of its name. 0 disables this.
    Duration replace_dead_node_after{0};
    Duration usual_deadline = seconds(10);  ///< For a proposal that has no deadline of its own.
    /// The compact format is used once members * partitions reaches this. It then saves 16 MiB of traffic per epoch.
    std::uint64_t compact_from = 1 << 20;
    std::size_t bytes_per_window = 4 << 20;  ///< The limit of the SendBudget, a little less than 1 Gbit/s.
    std::uint32_t leap = recovery_leap;      ///< Epochs skipped after a lost majority. Only tests lower it.
};

struct Parts {
    ledger::Changes& changes;
    ClusterView& cluster_view;
    Random& random;
    Log& log;
    Meter& meter;
    Rules rules;
    /// Creates the first cluster metadata (epoch 1) for exactly these members.
    std::function<Result<ledger::Agreed>(const std::vector<Member>&)> first;
    /// Computes which data this node gains when `now` replaces `before`.
    std::function<tables::OwnershipChange(const ledger::Agreed& before, const ledger::Agreed& now)> ownership_change;
    /// Called once newer metadata is durable on this node, before the callback of the proposal that produced it.
    std::function<void(const port::Turn&, const ledger::Agreed& before, const ledger::Agreed& now)> decided;
    /// Fails if this node could not use the new metadata, in which case the node keeps its current metadata.
    std::function<Result<void>(const ledger::Agreed&)> check{};
    /// Computes the preference lists of new metadata before it is stored. If this is null, it is stored at once.
    tables::ListPreparation* preparation = nullptr;
    ledger::SerialTest is_serial{};
};

/// A value, and the time since which it has not changed.
template <class T>
struct Since {
    T what{};
    Instant since{INT64_MIN / 2};
};

class Consensus final : public tables::StateExchange {
public:
    explicit Consensus(Parts parts);
    Consensus(const Consensus&) = delete;
    Consensus& operator=(const Consensus&) = delete;

    /// Proposes an edit of the cluster metadata as a new epoch. The edit may be called again on newer metadata. `then`
    /// receives success once the change is decided and durable here. Otherwise it receives the edit's error,
    /// unavailable (no vote was taken), or timed_out (the change may still be decided). `dead` lists the members that
    /// the change force-removes. If they leave no majority, the survivors decide alone (recovery.h).
    void propose(const port::Turn& turn, Edit edit, Instant deadline, Then then, std::vector<NodeId> dead = {});
    /// Staggers a proposal that every member could make, and that became necessary at `since`. Returns true once it is
    /// this node's turn: the k-th live member waits 2 s * log2(k), and longer while another node is proposing.
    bool has_turn(Instant now, Instant since) const;
    void hear(const port::Turn& turn, NodeId from, const wire::Prepare& asked);
    void hear(const port::Turn& turn, NodeId from, const wire::Promise& promise);
    void hear(const port::Turn& turn, NodeId from, const wire::Accept& asked);
    void hear(const port::Turn& turn, NodeId from, const wire::Accepted& said);
    void hear(const port::Turn& turn, NodeId from, const wire::Decided& said);
    void hear(const port::Turn& turn, NodeId from, const wire::StateRequest& ask);
    void hear(const port::Turn& turn, NodeId from, const wire::PushState& given);
    /// Requests the cluster metadata from a node that has a newer epoch.
    void catch_up(const port::Turn& turn, NodeId who) override;
    /// Sends this node's cluster metadata to a node that has an older epoch.
    void give(const port::Turn& turn, NodeId who) override;
    void pump(const port::Turn& turn);
    Instant due() const;
    bool idle() const { return proposer_.idle(); }
    /// Ends the pending proposals because this node is stopping (Proposer::close).
    void close(const port::Turn& turn, bool last) { proposer_.close(turn, last); }
    /// Describes what keeps the cluster from forming or this node from taking part. It is empty if all is well.
    const std::string& problem() const { return problem_.what; }

private:
    /// Whether a vote request is for the next epoch. If not, the node that is behind gets the newer metadata.
    bool timely(const port::Turn& turn, NodeId from, Epoch epoch);
    /// Whether this node has voted to force-remove `node` after a lost majority, and therefore ignores that node.
    bool is_removing(NodeId node) const;
    /// Whether this node agrees that all the nodes in `lost`, which a minority proposes to force-remove, are down.
    bool confirms_loss(const port::Turn& turn, NodeId from, const std::vector<NodeId>& lost);
    /// Adopts decided metadata. `decision` is set if this node proposed it, and so must announce it to the others.
    void learn(const port::Turn& turn, ledger::Agreed decided, std::optional<Decision> decision, Then then);
    void store(const port::Turn& turn, const std::shared_ptr<const ledger::Agreed>& now,
               std::optional<Decision> decision, Then then);
    // Defined in state_exchange.cc.
    void receive_state(const port::Turn& turn, NodeId from, View bytes);
    void announce_decision(const port::Turn& turn, const ledger::Agreed& before, const ledger::Agreed& now,
                           const Decision& decision);
    void send_states(const port::Turn& turn);
    View encoded_state();
    // Defined in roster_watch.cc.
    void check_roster(const port::Turn& turn);
    void find_newer_state(const port::Turn& turn, const std::vector<PeerView>& seen);
    void warn_of_removal(const port::Turn& turn);
    void found(const port::Turn& turn, const Founders& seen);
    void await_ring(const port::Turn& turn, const std::vector<PeerView>& seen);
    void propose_replacement(const port::Turn& turn, const std::vector<PeerView>& seen);
    void finish_old_votes(const port::Turn& turn);
    /// Logs a problem, and shows it in the status for this long.
    void report_problem(const port::Turn& turn, Duration lasts, std::string problem);
    void write(const port::Turn& turn, LogLevel level, std::string_view topic, std::string_view words);
    void refuse(const port::Turn& turn, NodeId from, const Result<void>& heard);
    void send_to_peer(const port::Turn& turn, NodeId who, const wire::Message& message);
    const ledger::State& state() const { return parts_.changes.state(); }

    Parts parts_;
    SendBudget budget_;
    Proposer proposer_;
    struct Counters {
        Meter::Counter& refused;
        Meter::Counter& broken;
    } counters_;
    std::vector<NodeId> founders_;  ///< The nodes that will form the cluster, once all of them are known.
    Since<std::uint64_t> settled_;  ///< The hash of `founders_`, once every node in it gossips the same hash.
    Since<bool> disagreeing_;       ///< All initial nodes are known, but some report a different list.
    Since<wire::Ballot> old_vote_;  ///< A ballot for which this node has voted without learning the outcome.
    Since<std::optional<NodeReplacement>> replacement_;
    Since<std::string> problem_;  ///< Here, `since` is the time at which the problem expires.
    base::Repeats said_;
    std::set<NodeId> preparing_, voting_;  ///< The nodes whose vote request is waiting for a disk write.
    Epoch learning_;                       ///< The epoch that is being stored, or 0.
    /// The last accept request received. It is kept because the decision may arrive before this node's vote is stored.
    struct Offer {
        Epoch epoch;
        wire::Ballot ballot;
        std::shared_ptr<const Bytes> value;
    } offer_;
    std::map<NodeId, Since<Epoch>> given_;  ///< The epoch that was last sent to each node, and when.
    std::deque<NodeId> owed_;               ///< The nodes that are waiting for the send budget to get the metadata.
    std::set<NodeId> is_owed_;              ///< The nodes in `owed_`.
    Epoch encoded_epoch_;
    Bytes encoded_;                    ///< The encoded metadata of `encoded_epoch_`.
    std::size_t living_before_ = 0;    ///< The number of members that are up and have a lower ID than this node.
    std::size_t next_stranger_ = 0;    ///< The index of the next non-member to ask for its metadata, round-robin.
    Instant rival_at_{INT64_MIN / 2};  ///< When another node last asked for a vote on the next epoch.
    Instant look_at_;
    Instant asked_at_{INT64_MIN / 2};
    Instant stranger_asked_at_{INT64_MIN / 2};
    Instant challenged_at_{INT64_MIN / 2};
};

}  // namespace ashlar::consensus
