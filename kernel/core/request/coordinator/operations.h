// The client requests under way: their slots, deadlines and locks on keys, the queue of those that can go on, and what
// every kind of request needs to ask replicas.
//
// Reads, writes, scans and forwarding share one of these: requests whose deadlines fall together are served in the
// order of their slots. Loop only.
#pragma once

#include <deque>
#include <optional>
#include <vector>

#include "base/deadlines.h"
#include "base/slab.h"
#include "member/members.h"
#include "request/coordinator/admission.h"
#include "request/coordinator/key_locks.h"
#include "request/coordinator/latency_tracker.h"
#include "request/coordinator/operation.h"

namespace ashlar::request {

class Operations {
public:
    /// `life` was drawn at this start. `context` outlives it.
    Operations(const AdmissionContext& context, member::Members& members, Meter& meter, std::uint64_t life)
        : context_(context), members_(members), timings_(context.limits, meter), life_(life) {}

    // ---- slots ----
    base::SlotId take();
    Operation* find(base::SlotId id) { return slots_.find(id); }
    [[gnu::always_inline]] Operation& at(base::SlotId id, kit::SourceLine where = kit::SourceLine::here()) {
        return kit::existing(find(id), "an operation is not used after it has ended", where);
    }
    /// The request in this slot, of slots(); not given: there is none.
    base::SlotId tenant(std::uint32_t index) const { return slots_.tenant(index); }
    std::size_t slots() const { return slots_.slots(); }
    /// Frees its slot.
    void end(base::SlotId id);
    /// Moves it to another slot, so that late answers to what replicas were asked before are not counted.
    base::SlotId rename(base::SlotId id);

    // ---- new ones ----
    /// From now on none is taken.
    void close() { closed_ = true; }
    bool closed() const { return closed_; }
    /// This node did not run for a while: none is taken `until` then.
    void was_away(Instant until) { away_until_ = until; }
    bool away(Instant now) const { return now < away_until_; }

    // ---- how many ----
    /// Without an answer for the client.
    std::size_t waiting() const { return slots_.used() - answered_; }
    /// Answered, while the last replicas of a write are waited for.
    std::size_t answered() const { return answered_; }
    void mark_answered(Operation& op);
    bool idle() const { return slots_.used() == 0; }
    /// Fails if so many more would be over limits.requests_in_flight.
    Result<void> check_room(std::size_t more) const;

    // ---- time ----
    /// Sets when it is looked at next, and locks the key of a write that is being prepared. Does nothing if it ended.
    void park(base::SlotId id);
    /// One whose moment has come.
    std::optional<base::SlotId> take_due(Instant now);
    Instant due() const { return deadlines_.empty() ? port::never : deadlines_.earliest(); }

    // ---- turns ----
    /// True: another write of its key is being prepared, and this one waits for it.
    bool wait_for_key(base::SlotId id);
    /// The next write of its key can go on.
    void release_key(base::SlotId id);
    void make_ready(base::SlotId id) { ready_.push_back(id); }
    /// The first that can go on. It may have ended since.
    std::optional<base::SlotId> take_ready();

    // ---- replicas ----
    /// Names a request to other nodes, and finds it again. Names from before a restart find nothing.
    wire::Ref ref_of(base::SlotId id) const;
    base::SlotId id_of(wire::Ref ref) const;
    /// False: the node cannot be reached, or the link to it is full.
    bool send(const port::Turn& turn, NodeId to, const wire::Message& message);
    /// Whom to ask to read, best first, and all who get a write. Valid until the next call.
    const std::vector<tables::Target>& readers(const Operation& op, const tables::ServedTable& table,
                                               const Walk& walk) const;
    const std::vector<tables::Target>& writers(const tables::ServedTable& table, const Walk& walk) const;
    /// Takes the first candidate whose answer would help from the list.
    static std::optional<tables::Target> next_candidate(Operation& op, const tables::ServedTable& table);
    std::vector<View> candidate_datacentres(const Operation& op) const;
    /// Counts what a replica said to a read; only State::yes helps.
    void count_read(Operation& op, ReplicaRequest& ask, ReplicaRequest::State state);
    /// Too few others answer a read: owners that have just returned count now. False: there is none.
    bool count_returned(Operation& op);
    /// The same in a moment, unless others answer before. False: there is none, or nobody else is asked.
    bool await_others(const port::Turn& turn, Operation& op) const;
    /// Notes how soon a node answered.
    void note_response_time(const port::Turn& turn, Operation& op, NodeId node);
    /// What another node could not do, with its name and address for the operator.
    Error told_by(NodeId node, Error error) const;
    /// A replica knows another epoch: all are asked again in a moment. False: the client has its answer already.
    bool wait_for_epoch(const port::Turn& turn, base::SlotId id);
    /// How many answers its levels need, by the ring and the tables as they are now.
    Result<void> renew_needs(Operation& op) const;

    /// Whether another replica may be asked to read when one is slow.
    static bool may_speculate(const Operation& op);
    static LatencyTracker::Read read_kind(const Operation& op);
    /// The replica that was asked first of those whose silence is not waited out; nullptr: there is none.
    ReplicaRequest* next_silent(Operation& op) const;
    LatencyTracker& timings() { return timings_; }
    const LatencyTracker& timings() const { return timings_; }

private:
    const AdmissionContext& context_;
    member::Members& members_;
    LatencyTracker timings_;
    base::Slab<Operation> slots_;
    std::size_t answered_ = 0;
    base::Deadlines deadlines_;
    KeyLocks key_locks_;
    std::deque<base::SlotId> ready_;
    std::uint64_t life_;
    bool closed_ = false;
    Instant away_until_{0};
};

}  // namespace ashlar::request
