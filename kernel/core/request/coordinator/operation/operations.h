// The operations in flight: their slots, timers and key locks, and the steps that all kinds of request share.
//
// Reads, writes, scans and forwarded writes all share one instance, so their timers fire in one deterministic order.
#pragma once

#include <deque>
#include <optional>
#include <vector>

#include "base/deadlines.h"
#include "base/fair_slots.h"
#include "base/slab.h"
#include "request/coordinator/operation/coordinator_context.h"
#include "request/coordinator/operation/key_locks.h"
#include "request/coordinator/operation/latency_tracker.h"
#include "request/coordinator/operation/operation.h"
#include "request/slow/slow_requests.h"

namespace ashlar::request {

class Operations {
public:
    /// `run_id` is a random number drawn at this start. The other arguments must outlive this object.
    Operations(const CoordinatorContext& context, const tables::GroupCommit& syncs, Meter& meter, std::uint64_t run_id)
        : context_(context),
          syncs_(syncs),
          timings_(context.limits, meter),
          slow_(context.catalogue, context.members),
          run_id_(run_id) {}

    /// Creates an operation, which counts against the table's limit of requests in flight until it is answered.
    Operation& allocate(TableId table, ReplyTarget* target);
    /// Returns nullptr if the operation has ended. Use this for IDs from responses, callbacks and queues.
    Operation* find(base::SlotId id) { return slots_.find(id); }
    /// Returns an operation that cannot have ended.
    [[gnu::always_inline]] Operation& at(base::SlotId id, kit::SourceLine where = kit::SourceLine::here()) {
        return kit::existing(find(id), "an operation is not used after it has ended", where);
    }
    /// Returns the ID of the operation in a slot below slots(), or a default ID if the slot is free.
    base::SlotId tenant(std::uint32_t index) const { return slots_.tenant(index); }
    std::size_t slots() const { return slots_.slots(); }
    void end(base::SlotId id);
    /// Moves the operation to another slot and returns its new ID, so that responses to the old ID are ignored.
    base::SlotId rename(base::SlotId id);

    // A node admits no requests once it is stopping, or for a moment after it was paused.
    void close() { closed_ = true; }
    bool closed() const { return closed_; }
    void was_away(Instant until) { away_until_ = until; }
    bool away(Instant now) const { return now < away_until_; }

    /// Returns the number of operations whose clients have no reply yet.
    std::size_t waiting() const { return slots_.used() - completing_; }
    std::size_t completing() const { return completing_; }
    /// Returns false if the write is large and there is no memory for it to keep waiting for replicas.
    [[nodiscard]] bool begin_completing(Operation& op);
    bool idle() const { return slots_.used() == 0; }
    /// Whether `more` additional operations are within limits.requests_in_flight and within the table's share of it.
    bool has_room(TableId table, std::size_t more) const {
        return shares_.admits(table, more, waiting() + kept_results_, context_.limits.requests_in_flight);
    }
    /// A result that waits for the rest of its batch uses memory, so it counts as an operation until it is released.
    void keep_result(TableId table) {
        ++kept_results_;
        shares_.add(table);
    }
    void release_results(TableId table, std::size_t count) {
        kept_results_ -= count;
        shares_.remove(table, count);
    }
    /// The error for operations that has_room() does not admit.
    Error no_room(const port::Table& table, std::size_t more) const;
    /// Counts the value of a new write until it is answered, or objects if too many large values are being written.
    port::Objection claim_value(Operation& op);

    /// Sets the operation's next timer, and locks the key of a write that is waiting for a read. This must be called
    /// whenever an operation is left waiting for something new. It does nothing if the operation has ended.
    void park(base::SlotId id);
    std::optional<base::SlotId> take_due(Instant now);
    Instant due() const { return deadlines_.empty() ? port::never : deadlines_.earliest(); }

    /// Queues a write and returns true if another write holds the lock on its key.
    bool wait_for_key(Operation& op);
    /// Returns the write for whose lock other writes of this key are waiting, or nullptr.
    Operation* blocker_of(const Operation& op) { return find(key_locks_.blocker(op.table, op.key)); }
    /// Passes the key's lock to the next write, or takes this write out of the queue for it.
    void release_key(Operation& op);
    void make_ready(base::SlotId id) { ready_.push_back(id); }
    /// Returns the next queued operation that can continue. It may have ended in the meantime.
    std::optional<base::SlotId> take_ready();

    /// These convert between an ID and the reference sent to other nodes. References from before a restart are invalid.
    wire::Ref ref_of(base::SlotId id) const;
    base::SlotId id_of(wire::Ref ref) const;
    /// Returns false if the node is unreachable or its send queue is full.
    bool send(const port::Turn& turn, NodeId to, const wire::Message& message);
    /// If a recently restarted replica has responded, starts a short wait for the other replicas, whose data is more
    /// likely to be current. Returns whether the read is waiting.
    bool await_others(const port::Turn& turn, Operation& op) const;

    /// Records a replica's round-trip time for the failure detector, for speculative reads and for the slow log.
    void note_response_time(const port::Turn& turn, Operation& op, NodeId node, const wire::Waited& theirs);
    /// Records a replica's round-trip time for the slow log only.
    void note_wait(const port::Turn& turn, Operation& op, ReplicaRequest& ask, const wire::Waited& theirs) const {
        const Instant since = ask.heard.us > ask.sent.us ? ask.heard : ask.sent;
        ask.heard = turn.now.steady;
        op.waits.note_response(turn, since, ask.target.node, theirs, context_.members);
    }
    /// Records for the slow log that the operation has given up on this response, or is asking another replica too.
    void note_unanswered(const port::Turn& turn, Operation& op, const ReplicaRequest& ask);
    /// Records for the slow log what the operation is waiting for when it times out or starts its stage over.
    void note_pending(const port::Turn& turn, Operation& op);

    /// Adds a node's name and address to an error that it reported.
    Error with_node_name(NodeId node, Error error) const;
    /// Schedules a repeat of the stage after a replica reported another epoch. Returns false if it is too late.
    bool wait_for_epoch(const port::Turn& turn, Operation& op);
    /// Returns true if `fault` reports another epoch, and the operation now waits. After a few pauses it returns false
    /// instead, because that node may be cut off from the metadata, and the response then counts as a failure.
    bool pauses_for(const port::Turn& turn, Operation& op, const wire::Fault& fault);

    static bool may_speculate(const Operation& op);
    static LatencyTracker::Read read_kind(const Operation& op);
    LatencyTracker& timings() { return timings_; }
    const LatencyTracker& timings() const { return timings_; }
    SlowRequests& slow() { return slow_; }

private:
    const CoordinatorContext& context_;
    const tables::GroupCommit& syncs_;
    LatencyTracker timings_;
    SlowRequests slow_;
    base::Slab<Operation> slots_;
    std::size_t completing_ = 0;
    std::size_t kept_results_ = 0;
    base::FairSlots shares_;
    base::Deadlines deadlines_;
    KeyLocks key_locks_;
    std::deque<base::SlotId> ready_;
    std::uint64_t run_id_;
    bool closed_ = false;
    Instant away_until_{0};
};

}  // namespace ashlar::request
