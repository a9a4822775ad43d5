// Agrees with the other members on the next epoch of the cluster: its ring and its tables.
//
// The founders decide epoch 1 (founders.h), and the members of each epoch decide the next one, each by single-decree
// consensus (acceptor.h, ballot_round.h, proposer.h). A decided state is durable here before it is served or passed on.
// A node that was away learns the newest state from any member. It accepts a state that it has not seen decided if that
// is newer and of the same origin, unless the cluster has split (recovery.h). Two different states under one epoch
// violate the consensus invariant: the node logs, counts and refuses the second one.
//
// Gossip decides nothing here: the roster only tells which nodes to ask. A message counts only for what its sender may
// say: votes and ballots of voters, states from nodes in the ring, numbers within a bound of those held. Loop only.
// Papers: Lamport, "Paxos Made Simple", 2001; Lamport, Malkhi, Zhou, "Vertical Paxos", 2009 (an epoch's members decide
// on the next).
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
    std::uint32_t expect = 1;           ///< cluster.initial_size
    bool joins = false;                 ///< cluster.join: this node founds no ring
    Duration tick = milliseconds(500);  ///< how often the roster is checked
    Duration settled = seconds(2);      ///< founders must see the same list for this long: two rounds of gossip
    /// A wiped member that is back under its name for this long takes its old place; 0: only the operator decides that.
    Duration replace_dead_node_after{0};
    Duration usual_deadline = seconds(10);  ///< of a proposal without its own
    /// Members times partitions from which the state is compact: the older formats would send 16 MiB for each epoch.
    std::uint64_t compact_from = 1 << 20;
    std::size_t bytes_per_window = 4 << 20;  ///< of the SendBudget; a little less than 1 Gbit/s
    std::uint32_t leap = recovery_leap;      ///< only the simulator's planted bug lowers it
};

struct Parts {
    ledger::Changes& changes;
    ClusterView& cluster_view;
    Random& random;
    Log& log;
    Meter& meter;
    Rules rules;
    /// Makes epoch 1 for exactly these members.
    std::function<Result<ledger::Agreed>(const std::vector<Member>&)> first;
    /// What the second state asks of this node that the first did not.
    std::function<tables::OwnershipChange(const ledger::Agreed& before, const ledger::Agreed& now)> ownership_change;
    /// A newer state is durable here. Called before the `then` of the proposal that it decides.
    std::function<void(const port::Turn&, const ledger::Agreed& before, const ledger::Agreed& now)> decided;
    /// Fails, in words for the operator, if this node could not serve the state. Then it stays at the one that it has.
    std::function<Result<void>(const ledger::Agreed&)> check{};
    /// Computes what is needed to serve a state before it is stored. Without this, states are stored at once.
    tables::ListPreparation* preparation = nullptr;
};

/// A value, and since when it is the same.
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

    /// Proposes an edit of the agreed state; the epoch is raised here. The edit may be called again on newer states.
    /// `then` gets success once the change is decided and durable here. Else it gets unavailable (nothing was put to
    /// the vote; names the silent nodes), timed_out (may still be decided), or the error of the edit.
    /// `dead`: members that an operator force-removes with it. If they leave no majority, the change is a recovery.
    void propose(const port::Turn& turn, Edit edit, Instant deadline, Then then, std::vector<NodeId> dead = {});
    /// Whether this node should now propose a change that any member might propose, and that it has wanted since
    /// `since`. The k-th living member waits 2 s times log2(k), and all of them wait while another one proposes.
    bool has_turn(Instant now, Instant since) const;
    void hear(const port::Turn& turn, NodeId from, const wire::Prepare& asked);
    void hear(const port::Turn& turn, NodeId from, const wire::Promise& promise);
    void hear(const port::Turn& turn, NodeId from, const wire::Accept& asked);
    void hear(const port::Turn& turn, NodeId from, const wire::Accepted& said);
    void hear(const port::Turn& turn, NodeId from, const wire::Decided& said);
    void hear(const port::Turn& turn, NodeId from, const wire::StateRequest& ask);
    void hear(const port::Turn& turn, NodeId from, const wire::PushState& given);
    /// Another node holds a newer epoch than this one: requests it.
    void catch_up(const port::Turn& turn, NodeId who) override;
    /// Sends the newest state to a node that holds an older one.
    void give(const port::Turn& turn, NodeId who) override;
    void pump(const port::Turn& turn);
    Instant due() const;
    bool idle() const { return proposer_.idle(); }
    /// This node stops (Proposer::close).
    void close(const port::Turn& turn, bool last) { proposer_.close(turn, last); }
    /// What prevents a first ring, or this node from taking part, for the operator; empty: nothing.
    const std::string& problem() const { return problem_.what; }

private:
    /// Whether a request is about the next epoch. If not, its sender or this node is behind and gets the newer state.
    bool timely(const port::Turn& turn, NodeId from, Epoch epoch);
    /// Whether this node has accepted a recovery that removes `node`. It then no longer listens to that node.
    bool is_removing(NodeId node) const;
    /// Whether this node, too, finds all the nodes down that a recovery would remove.
    bool confirms_loss(const port::Turn& turn, NodeId from, const std::vector<NodeId>& lost);
    /// `decision` is given if this node's proposer has decided the state, and so must tell the others.
    void learn(const port::Turn& turn, ledger::Agreed decided, std::optional<Decision> decision, Then then);
    void store(const port::Turn& turn, const std::shared_ptr<const ledger::Agreed>& now,
               std::optional<Decision> decision, Then then);
    // state_exchange.cc
    void take_state(const port::Turn& turn, NodeId from, View bytes);
    void tell_all(const port::Turn& turn, const ledger::Agreed& before, const ledger::Agreed& now,
                  const Decision& decision);
    void send_states(const port::Turn& turn);
    View encoded_state();
    // roster_watch.cc
    void look_around(const port::Turn& turn);
    void find_newer_state(const port::Turn& turn, const std::vector<PeerView>& seen);
    void warn_of_removal(const port::Turn& turn, const std::vector<PeerView>& seen);
    void found(const port::Turn& turn, const Founders& seen);
    void await_ring(const port::Turn& turn, const std::vector<PeerView>& seen);
    void propose_replacement(const port::Turn& turn, const std::vector<PeerView>& seen);
    void finish_old_votes(const port::Turn& turn);
    /// Logs a problem, and shows it in the status for this long.
    void say(const port::Turn& turn, Duration lasts, std::string problem);
    void write(const port::Turn& turn, LogLevel level, std::string_view topic, std::string_view words);
    void refuse(const port::Turn& turn, NodeId from, const Result<void>& heard);
    void say_to(const port::Turn& turn, NodeId who, const wire::Message& message);
    const ledger::State& state() const { return parts_.changes.state(); }

    Parts parts_;
    SendBudget budget_;
    Proposer proposer_;
    struct Counters {
        Meter::Counter& refused;
        Meter::Counter& broken;
    } counters_;
    std::vector<NodeId> founders_;  ///< as this node sees them, once they are complete
    Since<std::uint64_t> settled_;  ///< the hash of the founders that all of them report
    Since<bool> disagreeing_;       ///< they are complete, but some report another hash
    Since<wire::Ballot> old_vote_;  ///< a vote of this node without an outcome
    Since<std::optional<NodeReplacement>> replacement_;
    Since<std::string> problem_;  ///< since: when it expires
    base::Repeats said_;
    std::set<NodeId> preparing_, voting_;  ///< nodes whose requests wait for the ledger: one each
    Epoch learning_;                       ///< the epoch that waits for the ledger; 0: none
    /// The last Accept that was heard. Its decision may arrive before this node's vote is stored.
    struct Offer {
        Epoch epoch;
        wire::Ballot ballot;
        std::shared_ptr<const Bytes> value;
    } offer_;
    std::map<NodeId, Since<Epoch>> given_;  ///< the epoch last sent to each node, and when
    std::deque<NodeId> owed_;               ///< nodes that get the state as soon as the budget allows
    std::set<NodeId> is_owed_;              ///< the same nodes
    Epoch encoded_epoch_;
    Bytes encoded_;                    ///< the state of encoded_epoch_
    std::size_t living_before_ = 0;    ///< members that are up and have a lower ID than this node
    std::size_t next_stranger_ = 0;    ///< running non-members are asked for their state in turn
    Instant rival_at_{INT64_MIN / 2};  ///< when another node last asked for a vote on the next epoch
    Instant look_at_;
    Instant asked_at_{INT64_MIN / 2};
    Instant stranger_asked_at_{INT64_MIN / 2};
    Instant challenged_at_{INT64_MIN / 2};
};

}  // namespace ashlar::consensus
