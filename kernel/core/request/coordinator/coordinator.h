// Admits client requests, passes each through its stages, and ends it. Begin reading at Coordinator::proceed().
//
// One node coordinates a request for all replicas of its key. Whatever memory can answer is answered within the step.
// Every other request waits as an Operation (operation/), until a response or a timer moves it on. Each stage has a
// directory, and a write passes through them in this order:
//
//   admit/     validates the request
//   forward/   passes the write to a replica of its key, if this node is none
//   read/      reads a quorum, if the write replaces what it finds; a get goes from here to its reply
//   plan/      gathers facts, asks the pure functions in rules/ whether to apply the write, and creates its version
//   write/     writes to a quorum
//   reply/     answers the client
//
// Supervisor handles deadlines, slow replicas, lost connections and new rings. Scans, touches, mirrors and the slow log
// have directories beside this one, and a module serves serial tables (TableProtocol).
//
// The stages call back only through RequestLifecycle. All of them run on the event loop. The protocol follows DeCandia
// et al., "Dynamo", SOSP 2007, sections 4.5 and 5.
#pragma once

#include <deque>
#include <type_traits>
#include <vector>

#include "request/coordinator/client_calls.h"
#include "request/coordinator/internal_reads.h"
#include "request/coordinator/supervisor.h"
#include "request/touch/touch.h"

namespace ashlar::request {

class Coordinator final : public InternalReads,
                          public ClientCalls,
                          private LocalReplica::Listener,
                          private RequestLifecycle {
public:
    Coordinator(CoordinatorContext context, StorageEngine& engine, port::Works& works, RangeReader& ranges,
                tables::GroupCommit& syncs, const ledger::Changes& changes, tables::HintStore& hints, Meter& meter,
                std::uint64_t run_id);

    void connect(WaitingCalls& calls) override { waiting_calls_ = &calls; }
    void connect(TableProtocol& protocol) override { protocol_ = &protocol; }
    void connect(MirrorRecordWrites& writes) override { record_writes_ = &writes; }
    /// Must be called once, before the first request.
    void begin(const port::Turn& turn);
    /// Rejects requests until the given time, because this node was paused and their clients may have given up.
    void was_away(Instant until) { ops_.was_away(until); }
    /// Rejects all further requests. Those in flight may finish.
    void close();
    /// Call this before request(). Returns true if the WaitingCalls module has already answered the request.
    bool defers(const port::Turn& turn, const port::Request& request) {
        return port::may_wait(request.call) && waiting_calls_ != nullptr && waiting_calls_->defers(turn, request);
    }
    void request(const port::Turn& turn, const port::Request& request) override;
    void read_key(const port::Turn& turn, const InternalRead& read, View key) override;
    void list_keys(const port::Turn& turn, InternalRead read, const ScanPlace& from, std::uint32_t limit) override;
    /// Passes a message from another node to the component that handles its type.
    template <class Message>
    void hear(const port::Turn& turn, NodeId from, const Message& message) {
        if constexpr (std::is_same_v<Message, wire::ReadResponse> || std::is_same_v<Message, wire::WriteResponse> ||
                      std::is_same_v<Message, wire::ScanResponse>)
            ops_.slow().hear(turn, from, message.ref, message.waited);
        if constexpr (std::is_same_v<Message, wire::ReadResponse>)
            reads_.hear(turn, from, message);
        else if constexpr (std::is_same_v<Message, wire::WriteResponse>)
            writes_.hear(turn, from, message);
        else if constexpr (std::is_same_v<Message, wire::ScanResponse>)
            scans_.hear(turn, from, message);
        else if constexpr (std::is_same_v<Message, wire::ForwardRequest>)
            forwarder_.hear(turn, from, message, replies_.origin());
        else
            forwarder_.hear(turn, from, message);
    }
    void ring_changed(const port::Turn& turn) { supervisor_.ring_changed(turn); }
    void lost(const port::Turn& turn, NodeId peer) { supervisor_.lost(turn, peer, protocol_); }
    /// Handles the timers that are due, and resumes the queued requests that can continue.
    void pump(const port::Turn& turn);
    /// Returns when pump() next has work, or port::never.
    Instant due() const { return early_.empty() ? ops_.due() : std::min(ops_.due(), early_until_); }

    /// Returns the number of requests whose clients have no reply yet.
    std::size_t waiting() const { return ops_.waiting(); }
    bool idle() const { return ops_.idle(); }
    /// Whether this node coordinates a write that may still leave a hint. This visits every operation.
    bool has_writes();
    Operations& operations() { return ops_; }
    RequestLifecycle& lifecycle() { return *this; }
    const LatencyTracker& timings() const { return ops_.timings(); }
    base::BackgroundPace& background_pace() { return ops_.timings().pace(); }
    SlowRequests& slow_requests() override { return ops_.slow(); }

private:
    bool too_early(const port::Turn& turn) const;
    void begin_batch(const port::Turn& turn, tables::ServedTable& table, const port::Request& request);
    void begin_internal_read(const port::Turn& turn, const InternalRead& read, port::Request& request);
    void proceed(const port::Turn& turn, base::SlotId id) override;
    void read_finished(const port::Turn& turn, Operation& op, const FoundEntry& found) override;
    void confirm_context(const port::Turn& turn, Operation& op, const FoundEntry& found);
    void deliver(const port::Turn& turn, base::SlotId id, port::Reply& reply) override;
    void refuse(const port::Turn& turn, base::SlotId id, const port::Rejection& why) override;
    void fail_round(const port::Turn& turn, Operation& op, const port::Rejection& why) override;
    void answered(const port::Turn& turn, base::SlotId id) override;
    void finish(const port::Turn& turn, base::SlotId id) override;
    void read_done(const port::Turn& turn, base::SlotId id, const LocalReadResult& answer) override;
    void write_done(const port::Turn& turn, base::SlotId id, const LocalWriteResult& answer) override;
    /// Validates a scan or a request for one key, and copies its arguments into `op`.
    port::Objection admit(const port::Turn& turn, tables::ServedTable& table, const port::Request& request,
                          Operation& op);

    CoordinatorContext context_;
    Meter::Counter& requests_;
    WaitingCalls* waiting_calls_ = nullptr;
    TableProtocol* protocol_ = nullptr;
    MirrorRecordWrites* record_writes_ = nullptr;
    LocalReplica replica_;
    Operations ops_;
    Forwarder forwarder_;
    Replies replies_;
    WritePhase writes_;
    Touch touch_;
    PlanPhase plans_;
    ReadPhase reads_;
    ScanCoordinator scans_;
    Supervisor supervisor_;
    std::deque<base::SlotId> completing_;  ///< Writes in Stage::completing, oldest first. Some may have ended.
    std::vector<base::SlotId> early_;      ///< Requests that arrived just after the node started, and wait for gossip.
    Instant early_until_{0};
};

}  // namespace ashlar::request
