// Coordinates the requests of clients, from admission to the reply: get and put here, scans and forwarding in classes
// of their own.
//
// One node coordinates a request for all replicas of its key: it asks each, and a Quorum counts the answers. Its own
// copy is read and written in process by LocalReplica. What memory can answer is answered within the step. Everything
// else waits in a slot of Operations until the last answer or its deadline.
//
//   coordinator.cc        arrival, restarts, deadlines      idempotency.cc        writes that a client repeats
//   read.cc               what follows a read               write.cc              the version that a write makes
//   replica_responses.cc  responses, slow replicas, end     touch.cc              a get that lengthens a life
//
// Its parts never end a request: quorum_read.h and quorum_write.h ask the replicas, replies.h tells the client.
// scan_coordinator.h has scans, forwarder.h writes passed on between nodes, ../serial the keys of serial tables.
//
// Paper: DeCandia et al., Dynamo, SOSP 2007, 4.5 and 5. Loop only.
#pragma once

#include <deque>
#include <vector>

#include "ashlar/host.h"
#include "kit/context.h"
#include "member/members.h"
#include "request/coordinator/many_siblings.h"
#include "request/coordinator/quorum_read.h"
#include "request/coordinator/quorum_write.h"
#include "request/coordinator/replies.h"
#include "request/coordinator/scan_coordinator.h"
#include "request/coordinator/serial_router.h"
#include "request/replica/local_replica.h"
#include "request/versions/common_protocol.h"
#include "request/versions/recent_requests.h"
#include "request/versions/record_keeping.h"
#include "tables/hint_store.h"

namespace ashlar::request {

class Coordinator final : private LocalReplica::Listener, private RequestLifecycle {
public:
    Coordinator(AdmissionContext context, StorageEngine& engine, port::Works& works, tables::GroupCommit& syncs,
                DotCounters& dots, const ledger::Changes& changes, member::Members& members, tables::HintStore& hints,
                SerialLeader& leader, SilentNodes& silent, Meter& meter, std::uint64_t life);

    /// Before anything else.
    void begin(const port::Turn& turn);
    /// This node did not run for a while. Refuses requests `until` then: their clients may have given them up.
    void was_away(Instant until) { ops_.was_away(until); }
    void request(const port::Turn& turn, const port::Request& request);
    // What replicas answer.
    void hear(const port::Turn& turn, NodeId from, const wire::ReadResponse& answer);
    void hear(const port::Turn& turn, NodeId from, const wire::WriteResponse& answer);
    void hear(const port::Turn& turn, NodeId from, const wire::ScanResponse& answer) {
        scans_.hear(turn, from, answer);
    }
    // Writes that one node passes on to another.
    void hear(const port::Turn& turn, NodeId from, const wire::ForwardRequest& m) { forwarder_.hear(turn, from, m); }
    void hear(const port::Turn& turn, NodeId from, const wire::ForwardReady& m) { forwarder_.hear(turn, from, m); }
    void hear(const port::Turn& turn, NodeId from, const wire::ForwardStart& m) { forwarder_.hear(turn, from, m); }
    void hear(const port::Turn& turn, NodeId from, const wire::ForwardResponse& m) { forwarder_.hear(turn, from, m); }
    void hear(const port::Turn& turn, NodeId from, const wire::SerialResponse& m) { serial_.hear(turn, from, m); }
    /// A newer ring is served from now on. What was asked of replicas whose partition has other owners now, or moves
    /// on, is asked anew at once: an answer counts only under the term that it was asked in, this node's own included.
    void ring_changed(const port::Turn& turn);
    /// The link to a node broke: it will not answer what it was asked.
    void lost(const port::Turn& turn, NodeId peer);
    /// Goes on with requests whose turn has come, and ends those past their deadline.
    void pump(const port::Turn& turn);
    /// When pump() has something to do; port::never if nothing waits.
    Instant due() const;
    /// Requests without an answer.
    std::size_t waiting() const { return ops_.waiting(); }
    /// No client waits for an answer, and no write for its last replicas.
    bool idle() const { return ops_.idle(); }
    /// Whether this node still coordinates a write, which may leave a hint when it ends. Visits all requests.
    bool has_writes();
    const LatencyTracker& timings() const { return ops_.timings(); }
    base::BackgroundPace& background_pace() { return ops_.timings().pace(); }
    /// From now on refuses every request.
    void close() {
        ops_.close();
        forwarder_.drop_unstarted({});
    }

private:
    struct Counters {
        Meter::Counter& orders;
        Meter::Counter& timeouts;
        Meter::Counter& siblings_warned;
        Meter::Counter& retries_recognised;
        Meter::Counter& speculations;
        Meter::Counter& touches;
        Meter::Counter& touches_missed;
    };

    bool too_early(const port::Turn& turn) const;
    bool several() const { return context_.catalogue.ring()->members.size() > 1; }
    bool alone(const Operation& op) const;
    bool holds_own(const Operation& op) const;
    bool still_held(const port::Turn& turn, const Operation& op, View held);
    void observe_stamps(const port::Turn& turn, Operation& op, const tables::ServedTable& table);

    // Each of the functions below may end the request that `id` names: look it up again afterwards.

    // coordinator.cc
    void begin_scan(const port::Turn& turn, tables::ServedTable& table, const port::Request& request);
    void begin_single(const port::Turn& turn, tables::ServedTable& table, const port::Request& request);
    void begin_batch(const port::Turn& turn, tables::ServedTable& table, const port::Request& request);
    void proceed(const port::Turn& turn, base::SlotId id) override;
    void deliver(const port::Turn& turn, base::SlotId id, port::Reply& reply) override;
    void refuse(const port::Turn& turn, base::SlotId id, const Error& error) override;
    void look_at(const port::Turn& turn, base::SlotId id);
    /// Others have not answered a read soon: owners that have just returned count.
    void go_on_with_returned(const port::Turn& turn, base::SlotId id);

    // replica_responses.cc
    void speculate(const port::Turn& turn, base::SlotId id);
    void pass_by_silent(const port::Turn& turn, base::SlotId id);
    void ask_again(const port::Turn& turn, base::SlotId was);
    void ask_anew(const port::Turn& turn, base::SlotId id);
    void answered(const port::Turn& turn, base::SlotId id) override;
    void await_last_replicas(const port::Turn& turn, base::SlotId id);
    void finish(const port::Turn& turn, base::SlotId id) override;

    // read.cc
    void ask_reads(const port::Turn& turn, base::SlotId id);
    void advance_read(const port::Turn& turn, base::SlotId id);
    void take_read(const port::Turn& turn, base::SlotId id, NodeId from, const LocalReadResult& answer);
    /// `is_own`: this node holds just that.
    void read_complete(const port::Turn& turn, base::SlotId id, View entry, bool is_own);
    void check_doubted_context(const port::Turn& turn, base::SlotId was, const Reading* reading);
    void check_condition(const port::Turn& turn, base::SlotId id, View entry, bool is_own);
    void read_done(const port::Turn& turn, base::SlotId name, const LocalReadResult& answer) override;

    // touch.cc
    /// reading_ shows the entry that was read. False: nothing is written, and the get is still to be answered.
    bool begin_touch(const port::Turn& turn, base::SlotId id, View entry);
    void end_touch(const port::Turn& turn, base::SlotId id, bool is_stored);

    // idempotency.cc
    bool known_retry(const port::Turn& turn, base::SlotId id);
    void finish_held(const port::Turn& turn, base::SlotId id, View held);
    /// Whether the entry shows that the write was made before. Then the request goes on as that write.
    bool same_write(const port::Turn& turn, base::SlotId id, const Reading& reading, View held);
    tables::Recording recording_of(const port::Turn& turn, const Operation& op, tables::ServedTable& table,
                                   const View* held);
    void send_again(const port::Turn& turn, base::SlotId id, View held);

    // write.cc
    /// `own`: what this node holds, if that is known and reading_ shows it.
    void find_held(const port::Turn& turn, base::SlotId id, const View* own = nullptr);
    void take_held(const port::Turn& turn, base::SlotId id, const LocalReadResult& answer);
    /// `held`: what this node holds; nullptr: it was not read. `is_open`: reading_ shows it.
    void make_version(const port::Turn& turn, base::SlotId id, const View* held, bool is_open = false);
    bool admit_held(const port::Turn& turn, base::SlotId id, View held);
    void note_sum(const port::Turn& turn, Operation& op, View entry);
    void ask_writes(const port::Turn& turn, base::SlotId id, View entry);
    void confirm(const port::Turn& turn, base::SlotId id, Sequence sequence);
    void take_write(const port::Turn& turn, base::SlotId id, NodeId from, const LocalWriteResult& answer);
    void conclude_write(const port::Turn& turn, base::SlotId id);
    void write_done(const port::Turn& turn, base::SlotId name, const LocalWriteResult& answer) override;

    AdmissionContext context_;
    StorageEngine& engine_;
    DotCounters& dots_;
    member::Members& members_;
    LocalReplica replica_;
    Counters counters_;
    Operations ops_;
    RecentRequests recent_;
    RecordKeeping records_;
    CommonProtocol common_protocol_;
    QuorumRead reads_;
    QuorumWrite writes_;
    ScanCoordinator scans_;
    Forwarder forwarder_;
    SerialRouter serial_;
    Replies replies_;
    std::deque<base::SlotId> answered_first_;  ///< answered writes that wait for their last replicas, oldest first
    ManySiblings crowded_;
    std::uint32_t unseen_puts_ = 0;  ///< puts since the last that read the stored entry
    Instant early_until_{0};
    std::vector<base::SlotId> early_;  ///< requests that wait until the other members are known
    // Memory that every request uses again.
    Reading reading_;
    kit::CausalContext after_;
};

}  // namespace ashlar::request
