// The leader of a serial table's keys. It serves all requests that are waiting for a key in one round:
//
// 1. It looks up its own entry. That is the latest if it was written, or found on all replicas, under this ballot.
// 2. Otherwise it reads the replicas, which promise its ballot. The highest entry in a majority is the latest.
// 3. It applies the requests (key_changes.h), and writes the result to a majority. If nothing has changed and the
//    latest entry is known to be durable, a majority only has to confirm the ballot.
//
// The leader never retries. The node that the client asked does that (serial_router.h). Queues, timers and
// responses are in serial_leader.cc, the steps of a round in serial_round.cc, and the checks of whether another replica
// should lead in serial_handover.cc.
//
// The protocol follows Lamport, "Paxos Made Simple", 2001; Rystsov, "CASPaxos", 2018; and Lamport, Malkhi and Zhou,
// "Vertical Paxos", 2009. Event loop only.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <ranges>
#include <vector>

#include "base/deadlines.h"
#include "base/fair_slots.h"
#include "features/serial/replica_probes.h"
#include "features/serial/serial_parts.h"
#include "features/serial/steady_expiry.h"
#include "features/serial/vote_time.h"
#include "features/serial/votes.h"
#include "kit/invariant.h"
#include "request/replica/local_replica.h"
#include "request/replica/waits.h"

namespace ashlar::serial {

class SerialLeader final : private request::LocalReplica::Listener {
public:
    static constexpr std::size_t waiting_for_key_max = 1024;
    /// Receives the responses to requests that came from this node's own coordinator.
    using AnswerHere = std::function<void(const port::Turn&, const SerialResponse&)>;

    /// `run_id` is a random number drawn at this start.
    SerialLeader(const SerialParts& parts, Meter& meter, std::uint64_t run_id, AnswerHere answer_here);

    /// Queues a client's request for its key. `from` is the node that the client asked, which may be this node.
    void hear(const port::Turn& turn, NodeId from, const SerialRequest& request);
    void hear(const port::Turn& turn, NodeId from, const SerialVote& vote);
    /// Handles the loss of the connection to a node.
    void lost(const port::Turn& turn, NodeId peer);
    void pump(const port::Turn& turn);
    Instant due() const { return looks_.empty() ? port::never : looks_.earliest(); }
    /// Rejects all further requests.
    void close() { closed_ = true; }

private:
    using Outcome = SerialResponse::Outcome;
    using Voter = SerialVotes::Voter;
    /// A queued request. `value` owns the bytes of its value, and receives the new value of an increment.
    struct Asked {
        SerialRequest request;
        Bytes value;
        NodeId from;
        Instant until;
        SerialResponse answer;
        request::Waits waits = {};  ///< What the request waited for before its round began.
        std::string error = {};     ///< Owns the error message of `answer`.
    };
    enum class Step : std::uint8_t { yielding, looking_up, reading, confirming, writing };
    /// A key with pending requests, and the state of its current round.
    struct Round {
        base::SlotId id;
        TableId table;
        Token token = 0;
        Bytes key;
        std::vector<Asked> waiting, served;
        kit::SerialBallot ballot;
        /// The epoch since which the key has had its current replicas, as known when this round began.
        Epoch owned_since;
        WallTime purged_before;  ///< The time up to which tombstones may be purged, as known when this round began.
        Step step = Step::looking_up;
        std::uint32_t number = 0;  ///< Identifies the step, so that responses to earlier steps are ignored.
        Instant step_began, until;
        Instant resumes_at;  ///< The end of Step::yielding.
        SerialVotes votes;
        /// What a read or confirmation has asked of the replicas, until that request has been repeated.
        std::optional<SerialRead::Wants> read_to_repeat;
        Bytes latest;                      ///< The latest entry found so far, or empty.
        request::Reservation large_claim;  ///< Covers `latest` if it is large.
        std::uint64_t own_digest = 0;
        Error trouble;              ///< The error of a replica that has failed.
        std::string quota_refusal;  ///< The error text for writes that are rejected by the table's quota.
        request::Waits waits;

        EntryKey entry_key() const { return EntryKey{token, table, key}; }
        SerialVotes::Of majority() const {
            return step == Step::writing ? SerialVotes::Of::both_sides : SerialVotes::Of::readers;
        }
        void clear();
    };

    // Defined in serial_leader.cc.
    Result<void> admit(const port::Turn& turn, NodeId from, const SerialRequest& request) const;
    Round& round_of(const EntryKey& key);
    /// Returns the round that is waiting for the step with this ID (name_of()), or nullptr.
    Round* find(base::SlotId name);
    void begin_step(const port::Turn& turn, Round& round, Step step);
    /// Puts off the round until `until`, when it begins again together with the requests that have arrived meanwhile.
    void yield(const port::Turn& turn, Round& round, Instant until);
    void look_at(const port::Turn& turn, Round& round);
    void respond(const port::Turn& turn, NodeId to, const SerialResponse& response);
    void reject(const port::Turn& turn, NodeId to, wire::Ref ref, Outcome outcome, const Error& error,
                bool may_have_landed, const wire::Waited& waited = {});
    static wire::Waited account_for(const port::Turn& turn, const Round& round, const Asked& asked);
    // These three functions respond to the round's requests, and then begin the next round or free the slot.
    void answer(const port::Turn& turn, Round& round);
    void give_up(const port::Turn& turn, Round& round, const Error& error);
    void reject_round(const port::Turn& turn, Round& round, const Error& error);
    void next_round(const port::Turn& turn, Round& round);

    // Defined in serial_handover.cc.
    /// Returns the reason why another replica should lead this request, or nothing if this node should try.
    std::optional<Error> reason_to_hand_over(const port::Turn& turn, const SerialRequest& request);
    /// Returns the time until which another node that has just begun to lead is left alone, or a time in the past.
    Instant yield_until(const Round& round);
    /// Whether it is not worth waiting for this replica's vote.
    bool is_unresponsive(NodeId node, Instant now) const;
    /// Probes the replicas that the round has been waiting for.
    void probe_late_voters(const port::Turn& turn, const Round& round);
    void probe(const port::Turn& turn, NodeId node, const EntryKey& key);
    /// Whether a majority seems to be up, but this node cannot reach one.
    bool is_cut_off(const SerialVotes& votes, SerialVotes::Of of, Instant now) const;
    /// The ref of a probe, which no round is waiting for.
    static constexpr wire::Ref probe_ref{~std::uint64_t{0}};

    // Defined in serial_round.cc. Each of these functions may end the round.
    void begin_round(const port::Turn& turn, Round& round);
    void read_done(const port::Turn& turn, base::SlotId name, const request::LocalReadResult& answer) override;
    void read_owners(const port::Turn& turn, Round& round, bool is_complete);
    void repeat_read(const port::Turn& turn, Round& round);
    void confirm(const port::Turn& turn, Round& round);
    void ask_for_promises(const port::Turn& turn, Round& round, bool all);
    void decide(const port::Turn& turn, Round& round, bool is_stored);
    void write(const port::Turn& turn, Round& round, const Bytes& entry);
    void write_done(const port::Turn& turn, base::SlotId name, const request::LocalWriteResult& answer) override;
    void record_read_vote(Round& round, Voter& voter, const SerialVote& vote);
    void count_votes(const port::Turn& turn, Round& round);
    void conclude_read(const port::Turn& turn, Round& round);
    void ask(const port::Turn& turn, Round& round, Voter& voter, const wire::Message& message);
    static void note_failure(Round& round, Voter& voter, const Error& error);
    SerialRead read_of(const port::Turn& turn, const Round& round, SerialRead::Wants wants) const;
    Voter& own_vote(Round& round) const {
        return kit::existing(round.votes.find(parts_.catalogue.self()), "a leader is a replica of its key");
    }
    /// Returns a view of the other replicas whose votes are outstanding.
    auto awaited_peers(const Round& round) const {
        return std::views::filter(round.votes.voters, [self = parts_.catalogue.self()](const Voter& voter) {
            return voter.state == Voter::State::asked && voter.node != self;
        });
    }
    static base::SlotId name_of(const Round& round) { return {round.id.index, round.number}; }
    static wire::Ref ref_of(const Round& round) { return {std::uint64_t{round.number} << 32 | round.id.index}; }
    /// Returns a hash of the key, this node's entry and the ballot, which identifies the entry in `found_stored_`.
    static std::uint64_t mark_of(const Round& round);

    SerialParts parts_;
    AnswerHere answer_here_;
    request::LocalReplica replica_;
    Meter::Counter& waiting_shown_;
    Meter::Counter& rewrites_;
    Meter::Counter& over_quota_;
    base::Slab<Round> rounds_;
    std::map<std::pair<TableId, View>, base::SlotId> by_key_;  ///< The keys are views into the rounds.
    base::Deadlines looks_;
    /// A direct-mapped cache of mark_of() for entries that were found on all replicas, and so need not be read again.
    std::vector<std::uint64_t> found_stored_;
    SteadyExpiry steady_expiry_;
    ReplicaProbes probes_;
    VoteTime vote_time_;
    /// The last term in which a request has shown this node to be behind, and when that first happened.
    Epoch outdated_term_;
    Instant outdated_since_{0};
    Bytes records_;  ///< A buffer for KeyChanges.
    std::size_t waiting_ = 0;
    base::FairSlots shares_;  ///< How many of the `waiting_` requests each table has.
    std::uint32_t steps_;
    bool closed_ = false;
};

}  // namespace ashlar::serial
