// A proposer's side of consensus: queues edits, and puts one at a time to the vote until it is decided.
//
// A proposal is an edit of the agreed state. The proposer applies it to a copy of the newest known state and puts the
// result to the vote under a ballot. Its own promise is durable before it sends the ballot, so no ballot is used twice.
// If another state is decided for that epoch, the edit is applied again to the newer state. After a higher ballot the
// proposer pauses for a random time, longer after each collision, so that competing proposers let each other finish.
// Lost messages are sent again, less often if they are large. A ring of one member decides alone: promise, vote and
// outcome are one store. Loop only. Paper: Lamport, "Paxos Made Simple", 2001.
#pragma once

#include <deque>
#include <functional>
#include <string>
#include <vector>

#include "ashlar/host.h"
#include "consensus/ballot_round.h"
#include "consensus/cluster_view.h"
#include "consensus/send_budget.h"
#include "ledger/changes.h"

namespace ashlar::consensus {

using Edit = std::function<Result<void>(ledger::Agreed&)>;
using Then = ledger::Changes::Then;

struct Proposal {
    /// finish: completes a vote of this node whose outcome it has not learned; it has no edit.
    enum class Kind : std::uint8_t { edit, found, finish };
    Kind kind = Kind::edit;
    Edit edit;
    std::vector<NodeId> founders;  ///< found: the voters, sorted
    Instant deadline;
    Then then;
    std::vector<NodeId> dead{};  ///< edit: voters that an operator gives up with it
};

/// How this node's proposer decided a value.
struct Decision {
    wire::Ballot ballot;
    std::vector<NodeId> offered;  ///< the voters that were sent the value under this ballot, sorted
};

class Proposer {
public:
    /// Stores a decided state in the ledger, calls Proposer::learned and tells the other nodes.
    using Learn = std::function<void(const port::Turn&, ledger::Agreed, Decision, Then)>;
    struct Parts {
        ledger::Changes& changes;
        ClusterView& cluster_view;
        Random& random;
        Log& log;
        SendBudget& budget;
        std::uint64_t compact_from;  ///< as in Rules
        std::uint32_t leap;          ///< as in Rules
        Learn learn;
        ledger::SerialTest is_serial{};
    };
    explicit Proposer(Parts parts) : parts_(std::move(parts)) {}
    Proposer(const Proposer&) = delete;
    Proposer& operator=(const Proposer&) = delete;

    /// `then` gets unavailable (nothing was put to the vote), timed_out (may still be decided) or the error of the
    /// edit. Nothing is put to the vote after the deadline.
    void propose(const port::Turn& turn, Proposal proposal);
    /// Fail if no honest voter can have sent this; the message is ignored then. May end the current proposal.
    Result<void> promised(const port::Turn& turn, NodeId from, const wire::Promise& promise);
    Result<void> accepted(const port::Turn& turn, NodeId from, const wire::Accepted& accepted);
    /// A newer state is durable here, from this proposer or another. May end the current proposal.
    void learned(const port::Turn& turn, const ledger::Agreed& now);
    void pump(const port::Turn& turn);
    /// This node stops: every proposal gets what is known of its outcome. In a ring of one a store under way may still
    /// finish; with `last` it is not waited for.
    void close(const port::Turn& turn, bool last);
    Instant due() const;
    bool idle() const { return step_ == Step::idle && waiting_.empty(); }

private:
    enum class Step : std::uint8_t { idle, alone, binding, preparing, voting, learning, pausing };
    /// The current proposal, with all its ballots on one epoch.
    struct Attempt {
        Proposal proposal;
        std::uint64_t number = 0;  ///< the ledger's responses to an earlier attempt are ignored
        Epoch epoch;               ///< to be decided
        std::vector<NodeId> voters;
        std::uint64_t mark = 0;
        Bytes own;  ///< the state that the edit makes for this epoch; empty: not made yet
        std::uint64_t stamp = 0;
        bool exposed = false;   ///< `own` may have votes
        bool recovers = false;  ///< `own` is a recovery
        /// A recovery that a survivor has accepted earlier. It goes before `own`, and only its survivors decide it.
        Bytes pending;
        BallotRound round;
        Bytes value;                    ///< put to the vote
        std::uint64_t heard_round = 0;  ///< the highest that other proposers use
        std::size_t next_voter = 0;     ///< where sending `value` to all voters continues
        std::uint32_t passes = 0;       ///< how often it was sent to all of them
        std::uint32_t collisions = 0;
        bool vote_stored = false;  ///< this node's own vote is being stored
        Instant again;             ///< when to send again, or to continue
    };

    void next(const port::Turn& turn);
    /// Ends the waiting proposals whose deadline has passed.
    void give_up_late(const port::Turn& turn);
    void attempt(const port::Turn& turn);
    Result<bool> set_out();
    Result<void> make_value(const ledger::Agreed& base);
    std::vector<NodeId> left_out() const;
    Result<void> choose_value();
    void decide_alone(const port::Turn& turn);
    void open_ballot(const port::Turn& turn);
    void say_prepare(const port::Turn& turn);
    void put_to_vote(const port::Turn& turn);
    void say_accept(const port::Turn& turn);
    void vote_myself(const port::Turn& turn);
    void counted(const port::Turn& turn);
    void see_decided(const port::Turn& turn);
    Result<void> refused(const port::Turn& turn, const wire::Ballot& by);
    void collide(const port::Turn& turn, const wire::Ballot& with);
    void end(const port::Turn& turn, const Result<void>& outcome);
    Error too_late() const;
    NodeId self() const { return parts_.changes.state().node; }

    Parts parts_;
    std::deque<Proposal> waiting_;
    Attempt at_;
    Step step_ = Step::idle;
    std::uint64_t attempts_ = 0;
};

}  // namespace ashlar::consensus
