// This node as the leader of a serial table's keys. It serves all requests that wait for a key in one round:
//
//   1. It looks at its own entry. If that has its ballot, or was found stored under it, it is the latest.
//   2. Else it reads the owners, which promise its ballot. The highest entry of a majority is the latest.
//   3. It applies the requests (key_changes.h), and has a majority store the outcome. If nothing has changed and the
//      latest entry is stored for good, a majority need only say that it still follows.
//
// It repeats nothing: the node that the client asked does (coordinator/serial_router.h).
//
//   serial_leader.cc   queues, time, answers       serial_round.cc   the steps of a round
//
// Papers: Lamport, "Paxos Made Simple", 2001; Rystsov, "CASPaxos", 2018; Lamport, Malkhi, Zhou, "Vertical Paxos", 2009.
// Loop only.
#pragma once

#include <functional>
#include <map>
#include <vector>

#include "base/deadlines.h"
#include "base/fair_slots.h"
#include "kit/invariant.h"
#include "request/replica/local_replica.h"
#include "request/replica/waits.h"
#include "request/serial/serial_parts.h"
#include "request/serial/steady_expiry.h"
#include "request/serial/votes.h"

namespace ashlar::request {

class SerialLeader final : private LocalReplica::Listener {
public:
    static constexpr std::size_t waiting_for_key_max = 1024;
    /// Gets the responses to this node's own requests.
    using AnswerHere = std::function<void(const port::Turn&, const wire::SerialResponse&)>;

    /// `life` was drawn at this start.
    SerialLeader(const SerialParts& parts, Meter& meter, std::uint64_t life, AnswerHere answer_here);

    /// From this node or another.
    void hear(const port::Turn& turn, NodeId from, const wire::SerialRequest& request);
    void hear(const port::Turn& turn, NodeId from, const wire::SerialVote& vote);
    /// The link to a node broke.
    void lost(const port::Turn& turn, NodeId peer);
    void pump(const port::Turn& turn);
    Instant due() const { return looks_.empty() ? port::never : looks_.earliest(); }
    /// From now on no request is taken.
    void close() { closed_ = true; }

private:
    using Outcome = wire::SerialResponse::Outcome;
    using Voter = SerialVotes::Voter;
    /// Only `value` holds its bytes. For an increment it receives the new value.
    struct Asked {
        wire::SerialRequest request;
        Bytes value;
        NodeId from;
        Instant until;
        wire::SerialResponse answer;
        Waits waits = {};  ///< Until its round begins.
    };
    enum class Step : std::uint8_t { looking_up, reading, confirming, writing };
    /// A key for which requests wait, and its present round.
    struct Round {
        base::SlotId id;
        TableId table;
        Token token = 0;
        Bytes key;
        std::vector<Asked> waiting, served;
        kit::SerialBallot ballot;
        Epoch owned_since;       ///< as the agreed state of that term says
        WallTime purged_before;  ///< likewise
        Step step = Step::looking_up;
        std::uint32_t number = 0;  ///< of the step: what answers an earlier one is not counted
        Instant step_began, until;
        SerialVotes votes;
        Bytes latest;  ///< empty: nothing
        std::uint64_t own_digest = 0;
        Error trouble;              ///< of the owners that failed
        std::string quota_refusal;  ///< Holds the message of the answers that a full table causes.
        Waits waits;

        EntryKey entry_key() const { return EntryKey{token, table, key}; }
        SerialVotes::Of majority() const {
            return step == Step::writing ? SerialVotes::Of::both_sides : SerialVotes::Of::readers;
        }
        void clear();
    };

    // serial_leader.cc
    Result<void> admit(const port::Turn& turn, NodeId from, const wire::SerialRequest& request) const;
    Round& round_of(const EntryKey& key);
    /// The round whose present step has this name; nullptr: there is none.
    Round* find(base::SlotId name);
    void begin_step(const port::Turn& turn, Round& round, Step step);
    void look_at(const port::Turn& turn, Round& round);
    void respond(const port::Turn& turn, NodeId to, const wire::SerialResponse& response);
    void turn_down(const port::Turn& turn, NodeId to, wire::Ref ref, Outcome outcome, const Error& error,
                   bool may_have_landed, const wire::Waited& waited = {});
    static wire::Waited account_for(const port::Turn& turn, const Round& round, const Asked& asked);
    // Both begin the next round, or free the slot.
    void answer(const port::Turn& turn, Round& round);
    void give_up(const port::Turn& turn, Round& round, const Error& error);
    void next_round(const port::Turn& turn, Round& round);

    // serial_round.cc. Each of these may end the round.
    void begin_round(const port::Turn& turn, Round& round);
    void read_done(const port::Turn& turn, base::SlotId name, const LocalReadResult& answer) override;
    void read_owners(const port::Turn& turn, Round& round, bool is_complete);
    void confirm(const port::Turn& turn, Round& round);
    void ask_for_promises(const port::Turn& turn, Round& round, bool all);
    void decide(const port::Turn& turn, Round& round, bool is_stored);
    void write(const port::Turn& turn, Round& round, const Bytes& entry);
    void write_done(const port::Turn& turn, base::SlotId name, const LocalWriteResult& answer) override;
    void take_held(Round& round, Voter& voter, const wire::SerialVote& vote);
    void count_votes(const port::Turn& turn, Round& round);
    void conclude_read(const port::Turn& turn, Round& round);
    void ask(const port::Turn& turn, Round& round, Voter& voter, const wire::Message& message);
    static void note_failure(Round& round, Voter& voter, const Error& error);
    wire::SerialRead read_of(const port::Turn& turn, const Round& round, wire::SerialRead::Wants wants) const;
    Voter& own_vote(Round& round) const {
        return kit::existing(round.votes.find(parts_.catalogue.self()), "a leader is a replica of its key");
    }
    static base::SlotId name_of(const Round& round) { return {round.id.index, round.number}; }
    static wire::Ref ref_of(const Round& round) { return {std::uint64_t{round.number} << 32 | round.id.index}; }
    /// Of the key and what this node holds of it, under the ballot.
    static std::uint64_t mark_of(const Round& round);

    SerialParts parts_;
    AnswerHere answer_here_;
    LocalReplica replica_;
    Meter::Counter& waiting_shown_;
    Meter::Counter& rewrites_;
    Meter::Counter& over_quota_;
    base::Slab<Round> rounds_;
    std::map<std::pair<TableId, View>, base::SlotId> by_key_;  ///< views into the rounds
    base::Deadlines looks_;
    /// Marks of entries that were found stored, and so need no read again. A later one takes the place of another.
    std::vector<std::uint64_t> found_stored_;
    SteadyExpiry steady_expiry_;
    Bytes records_;  ///< memory for KeyChanges
    std::size_t waiting_ = 0;
    base::FairSlots shares_;  ///< of the requests that `waiting_` counts
    std::uint32_t steps_;
    bool closed_ = false;
};

}  // namespace ashlar::request
