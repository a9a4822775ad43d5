#include "request/coordinator/coordinator.h"

#include <algorithm>
#include <set>

#include "request/coordinator/admit/admission.h"
#include "request/coordinator/operation/request_errors.h"
#include "request/mirror/mirror_rules.h"

namespace ashlar::request {
namespace {

/// After a start, requests wait at most this long for the first gossip.
constexpr Duration early_most = seconds(1);

bool knows_of_later_epoch(const member::Members& members, const Ring& ring) {
    return std::ranges::any_of(ring.members, [&members](const Member& one) {
        const wire::RosterEntry* entry = members.entry(one.node);
        return entry != nullptr && entry->epoch > members.self().epoch;
    });
}

Error no_module_for(const char* feature) {
    return fail(Code::unsupported, std::string("this node has no module for ") + feature);
}

}  // namespace

void ReadListener::reply(const port::Turn&, const Operation& op, port::Reply& reply) {
    found(op.ticket, reply.item);
}

void ReadListener::refuse(const port::Turn&, const Operation& op, const port::Rejection& why) {
    failed(op.ticket, why.error);
}

Coordinator::Coordinator(CoordinatorContext context, StorageEngine& engine, port::Works& works, RangeReader& ranges,
                         tables::GroupCommit& syncs, const ledger::Changes& changes, tables::HintStore& hints,
                         Meter& meter, std::uint64_t run_id)
    : context_(context),
      requests_(meter.status_only("request_orders")),
      replica_(engine, works, syncs, hints, context_.memory, *this),
      ops_(context_, syncs, meter, run_id),
      forwarder_(context_, ops_, *this, meter, run_id),
      replies_(context_, ops_, forwarder_, meter),
      writes_(context_, ops_, *this, replica_, syncs, hints, forwarder_, replies_, meter),
      touch_(context_, ops_, *this, writes_, replies_, meter),
      plans_(context_, *this, engine, replica_, RecordKeeping(changes, context_.members, context_.limits),
             {forwarder_, writes_, replies_}, meter),
      reads_(context_, ops_, *this, replica_, meter),
      scans_(context_, engine, works, ranges, ops_, *this),
      supervisor_(context_, ops_, *this, {reads_, plans_, writes_, scans_, forwarder_}, meter) {}

void Coordinator::begin(const port::Turn& turn) {
    const Ring& ring = *context_.catalogue.ring();
    context_.requests.begin(turn.now.steady,
                            ring.epoch.value <= 1 && ring.members.size() <= 1 && context_.dots.last() == 0);
    early_until_ = turn.now.steady + early_most;
}

void Coordinator::close() {
    ops_.close();
    forwarder_.drop_unstarted({});
}

/// Whether the node has just started and gossip has not reached it from all members yet. Requests then wait.
bool Coordinator::too_early(const port::Turn& turn) const {
    if (early_until_ <= turn.now.steady) return false;
    const auto& members = context_.catalogue.ring()->members;
    return std::any_of(members.begin(), members.end(),
                       [this](const Member& member) { return !context_.health.known(member.node); });
}

void Coordinator::request(const port::Turn& turn, const port::Request& request) {
    requests_.add();
    if (ops_.closed())
        return replies_.refuse(turn, request.ticket, fail(Code::closed, "this node is stopping; use another node"));
    if (ops_.away(turn.now.steady) && context_.catalogue.ring()->members.size() > 1)
        return replies_.refuse(turn, request.ticket, fail(Code::unavailable, std::string(was_away_words)),
                               ops_.slow().answered_at_once(turn, request, true));
    tables::ServedTable* const table = context_.catalogue.find(request.table);
    if (auto why = admit_request(context_, turn, request, table)) {
        if (why->error.code == Code::not_found && knows_of_later_epoch(context_.members, *context_.catalogue.ring()))
            why = fail(Code::unavailable, "this node has not received the latest table definitions yet");
        return replies_.refuse(turn, request.ticket, *why);
    }
    if (!context_.guard.lets(request, table->position))
        if (const auto refusal = context_.guard.judge(turn.now, request, table->position))
            return turn.effects.refuse(request.ticket, *refusal);
    if (port::may_wait(request.call)) {
        if (waiting_calls_ != nullptr) return waiting_calls_->serve(turn, *table, request);
        return replies_.refuse(turn, request.ticket, no_module_for("watches and change feeds"));
    }
    if (table->is_serial() && request.table == kit::mirror_records_table && record_writes_ != nullptr)
        if (record_writes_->defers(turn, request)) return;
    bool batch = request.call == port::Call::multi_get || request.call == port::Call::multi_put;
    const port::Table& settings = *table->table;
    if (const std::size_t slots = batch ? request.items.size() : 1; !ops_.has_room(settings.id, slots))
        return replies_.refuse(turn, request.ticket, ops_.no_room(settings, slots));
    if (batch) return begin_batch(turn, *table, request);
    Operation& op = ops_.allocate(settings.id, &replies_.client());
    const base::SlotId id = op.id;
    if (const auto why = admit(turn, *table, request, op)) {
        ops_.end(id);
        return replies_.refuse(turn, request.ticket, *why);
    }
    ops_.slow().admit(turn, request, settings, op);
    proceed(turn, id);
    ops_.park(id);
}

port::Objection Coordinator::admit(const port::Turn& turn, tables::ServedTable& table, const port::Request& request,
                                   Operation& op) {
    if (request.call != port::Call::scan) {
        if (auto why = admit_item(context_, turn, table, request, request.item, op)) return why;
        return ops_.claim_value(op);
    }
    const auto admitted = scans_.admit(turn, table, request, op);
    return admitted ? port::Objection() : port::Objection(admitted.error());
}

void Coordinator::begin_batch(const port::Turn& turn, tables::ServedTable& table, const port::Request& request) {
    const base::SlotId batch = replies_.begin_batch(turn, *table.table, request);
    std::set<View> named;  // A request ID covers one write per key, so keys must not repeat.
    for (std::uint32_t i = 0; i < request.items.size(); ++i) {
        Operation& op = ops_.allocate(table.table->id, &replies_.batch());
        const base::SlotId id = op.id;
        auto why = admit_item(context_, turn, table, request, request.items[i], op);
        if (!why && op.writes() && op.request.given() && !named.insert(request.items[i].key).second)
            why = fail(Code::invalid_request,
                       "the key occurs twice in the batch, but a request_id covers only one write per key: send "
                       "the second write in a separate batch");
        if (!why) why = ops_.claim_value(op);
        if (why) {
            ops_.end(id);
            replies_.refuse_item(batch, i, *why);
            continue;
        }
        op.batch = batch;
        op.place = i;
        ops_.slow().admit(turn, request, *table.table, op);
        proceed(turn, id);
        ops_.park(id);
    }
    replies_.all_begun(turn, batch, request);
}

void Coordinator::read_key(const port::Turn& turn, const InternalRead& read, View key) {
    port::Request request;
    request.item.key = key;
    begin_internal_read(turn, read, request);
}

void Coordinator::list_keys(const port::Turn& turn, InternalRead read, const ScanPlace& from, std::uint32_t limit) {
    const Bytes page = encode_page(Page{read.table.table->id, false, from.token, from.key});
    port::Request request;
    request.call = port::Call::scan;
    request.page = page;
    request.has_page = request.keys_only = true;
    request.limit = limit;
    read.options.lists_keys = true;
    begin_internal_read(turn, read, request);
}

void Coordinator::begin_internal_read(const port::Turn& turn, const InternalRead& read, port::Request& request) {
    const port::Table& settings = *read.table.table;
    if (!ops_.has_room(settings.id, 1)) return read.listener.failed(read.ticket, ops_.no_room(settings, 1));
    request.ticket = read.ticket;
    request.consistency.level = read.level;
    request.strict = true;
    request.deadline = read.deadline;
    Operation& op = ops_.allocate(settings.id, &read.listener);
    const base::SlotId id = op.id;
    op.read_options = read.options;
    op.waits.begin(turn.now.steady, Duration{0});
    if (const auto why = admit(turn, read.table, request, op)) {
        ops_.end(id);
        return read.listener.failed(read.ticket, why->error);
    }
    proceed(turn, id);
    ops_.park(id);
}

void Coordinator::proceed(const port::Turn& turn, base::SlotId id) {
    Operation& op = ops_.at(id);
    if (too_early(turn)) {
        op.enter(Stage::queued);
        return early_.push_back(id);
    }
    if (op.call == port::Call::scan) return scans_.advance_page(turn, op);
    // If the table has been dropped, the read or write phase that is started below rejects the operation.
    if (const tables::ServedTable* table = context_.catalogue.find(op.table)) {
        if (table->is_serial())
            return protocol_ != nullptr ? protocol_->route(turn, op, *table)
                                        : refuse(turn, id, no_module_for("serial tables"));
        if (forwarder_.forward(turn, op, *table)) return;
    }
    if (ops_.wait_for_key(op)) return supervisor_.unblock_key(turn, op);
    if (op.is_context_doubted) return reads_.begin(turn, op);
    if (op.writes() && op.request.given() && plans_.answer_from_memory(turn, op)) return;
    op.reads_first() ? reads_.begin(turn, op) : plans_.begin(turn, op);
}

void Coordinator::read_finished(const port::Turn& turn, Operation& op, const FoundEntry& found) {
    if (found.reading != nullptr) plans_.observe_stamps(turn, op, context_.catalogue.at(op.table), *found.reading);
    if (Touch::is_wanted(op) && touch_.begin(turn, op, found)) return;
    reads_.repair_replicas(turn, op, found);
    if (op.is_context_doubted) return confirm_context(turn, op, found);
    if (op.writes()) return plans_.continue_after_read(turn, op, found);
    replies_.send_found(turn, op, found.reading);
    answered(turn, op.id);
}

/// Checks a write's suspicious causal context against the entry that was read for this purpose. The write is routed
/// again if the entry confirms the context's counters, and is rejected otherwise.
void Coordinator::confirm_context(const port::Turn& turn, Operation& op, const FoundEntry& found) {
    const View held = found.reading == nullptr ? View{} : View(found.reading->context);
    if (auto proven = admit_counters(context_, op.seen, held); !proven)
        return refuse(turn, op.id, about_context(proven.error()));
    op.is_context_doubted = false;
    const base::SlotId id = ops_.rename(op.id);
    proceed(turn, id);
    ops_.park(id);
}

void Coordinator::read_done(const port::Turn& turn, base::SlotId id, const LocalReadResult& answer) {
    Operation* op = ops_.find(id);
    if (op == nullptr) return;
    // Match the result to the stage, because this node's part of a quorum read may finish late, during the write's
    // lookup. That result is older than the lookup's, so a version built on it could replace a newer write.
    if (answer.is_lookup && (op->stage() == Stage::looking_up || op->stage() == Stage::resending)) {
        op->waits.note(turn, answer.began, wire::WaitCause::disk);
        plans_.continue_after_lookup(turn, *op, answer);
    } else if (!answer.is_lookup && op->stage() == Stage::reading) {
        op->waits.note(turn, answer.began, wire::WaitCause::disk);
        reads_.count_response(turn, *op, context_.catalogue.self(), answer);
    }
    ops_.park(id);
}

void Coordinator::write_done(const port::Turn& turn, base::SlotId id, const LocalWriteResult& answer) {
    Operation* op = ops_.find(id);
    if (op == nullptr) return;
    const NodeId self = context_.catalogue.self();
    if (const ReplicaRequest* own = op->awaited(self)) op->waits.note_sync(turn, own->sent, answer.pause, self);
    writes_.count_response(turn, *op, self, answer);
}

void Coordinator::deliver(const port::Turn& turn, base::SlotId id, port::Reply& reply) {
    const Operation& op = ops_.at(id);
    op.target->reply(turn, op, reply);
    answered(turn, id);
}

void Coordinator::refuse(const port::Turn& turn, base::SlotId id, const port::Rejection& why) {
    Operation& op = ops_.at(id);
    if (op.stage() == Stage::reading_segment) return scans_.end_segment(turn, op, why.error);
    op.target->refuse(turn, op, why);
    answered(turn, id);
}

void Coordinator::fail_round(const port::Turn& turn, Operation& op, const port::Rejection& why) {
    if (!op.epoch_wait.has_passed_by || !ops_.wait_for_epoch(turn, op)) refuse(turn, op.id, why);
}

void Coordinator::answered(const port::Turn& turn, base::SlotId id) {
    Operation& op = ops_.at(id);
    kit::invariant(op.stage() != Stage::completing, "a request is answered only once");
    ops_.release_key(op);
    if (op.stage() != Stage::writing || !op.outcome.may_be_applied || !op.awaits_replicas()) return finish(turn, id);
    if (!ops_.begin_completing(op)) return finish(turn, id);
    // At most limits.requests_in_flight answered writes keep waiting for replicas, so that a stalled replica cannot
    // exhaust the memory. Beyond that, the oldest write stops waiting and stores a hint for the replica.
    for (completing_.push_back(id); !completing_.empty(); completing_.pop_front()) {
        if (ops_.find(completing_.front()) == nullptr) continue;
        if (ops_.completing() <= context_.limits.requests_in_flight) return;
        finish(turn, completing_.front());
    }
}

void Coordinator::finish(const port::Turn& turn, base::SlotId id) {
    Operation& op = ops_.at(id);
    scans_.release(turn, op);
    forwarder_.release(op);
    writes_.keep_hints(turn, op);
    supervisor_.report_unanswered(turn, op);
    ops_.end(id);
}

bool Coordinator::has_writes() {
    for (std::uint32_t index = 0; index < ops_.slots(); ++index) {
        const Operation* op = ops_.find(ops_.tenant(index));
        if (op == nullptr) continue;
        // A queued write will be forwarded if this node is no longer a replica of its key.
        const bool is_made_here =
            op->stage() != Stage::queued && op->stage() != Stage::forwarded && op->stage() != Stage::with_leader;
        if (Touch::is_wanted(*op) || (op->writes() && is_made_here)) return true;
    }
    return false;
}

void Coordinator::pump(const port::Turn& turn) {
    ops_.timings().pump(turn.now.steady);
    while (auto id = ops_.take_due(turn.now.steady)) supervisor_.look_at(turn, *id);
    if (!early_.empty() && !too_early(turn)) {
        for (const base::SlotId id : early_) ops_.make_ready(id);
        early_.clear();
    }
    for (scans_.admit_waiting(); auto id = ops_.take_ready(); scans_.admit_waiting()) {
        Operation* op = ops_.find(*id);
        if (op == nullptr) continue;
        if (op->stage() == Stage::queued) ops_.note_pending(turn, *op);
        proceed(turn, *id);
        ops_.park(*id);
    }
}

}  // namespace ashlar::request
