#include "request/coordinator/coordinator.h"

#include <algorithm>
#include <set>

#include "request/coordinator/request_errors.h"

namespace ashlar::request {
namespace {

/// How long requests wait after a start for the first gossip.
constexpr Duration early_most = seconds(1);
/// For so long after that, a node may still be fetching the epochs that it missed while it was down.
constexpr Duration catching_up_most = seconds(5);

bool knows_of_later_epoch(const member::Members& members, const Ring& ring) {
    return std::ranges::any_of(ring.members, [&members](const Member& one) {
        const wire::RosterEntry* entry = members.entry(one.node);
        return entry != nullptr && entry->epoch > members.self().epoch;
    });
}

Error increments_not_spoken(std::uint8_t common_protocol) {
    if (common_protocol == 0)
        return fail(Code::unavailable,
                    "this node has not yet heard from every member, so it cannot tell whether they all support "
                    "increments; try again in a moment");
    return fail(Code::unsupported, "increments require Ashlar 0.9.0 or later on every node; finish the upgrade first");
}

}  // namespace

Coordinator::Coordinator(AdmissionContext context, StorageEngine& engine, port::Works& works,
                         tables::GroupCommit& syncs, DotCounters& dots, const ledger::Changes& changes,
                         member::Members& members, tables::HintStore& hints, SerialLeader& leader, SilentNodes& silent,
                         Meter& meter, std::uint64_t life)
    : context_(context),
      engine_(engine),
      dots_(dots),
      members_(members),
      replica_(engine, works, syncs, hints, *this),
      counters_{meter.status_only("request_orders"),
                meter.status_only("request_timeouts"),
                meter.metric("ashlar_siblings_warnings_total",
                             "Writes to keys with more than limits.siblings_warn siblings.", "request_siblings_warned"),
                meter.metric("ashlar_recognised_retries_total",
                             "Retried writes that were recognised by their request ID and not applied again.",
                             "request_retries_recognised"),
                meter.metric("ashlar_speculative_reads_total",
                             "Reads that were sent to an additional replica because one was slow.",
                             "request_speculative_reads"),
                meter.metric("ashlar_touches_total", "Gets that extended a value's TTL."),
                meter.metric("ashlar_touches_missed_total",
                             "Gets that failed to extend a TTL because of too few replicas, a read-only table or a "
                             "node older than 0.8.0.")},
      ops_(context_, members, meter, life),
      records_(changes, members, context_.limits),
      common_protocol_(changes, members),
      reads_(context_, ops_, replica_, meter),
      writes_(context_, ops_, replica_, syncs, hints, recent_, meter),
      scans_(context_, engine, works, ops_, *this),
      forwarder_(context_, members, ops_, *this, meter, life),
      serial_(context_, ops_, *this, leader, silent, life),
      replies_(context_, ops_, writes_, forwarder_, meter) {}

void Coordinator::begin(const port::Turn& turn) {
    recent_.begin(turn.now.steady);
    early_until_ = turn.now.steady + early_most;
}

Instant Coordinator::due() const {
    return early_.empty() ? ops_.due() : std::min(ops_.due(), early_until_);
}

/// Just after a start this node knows no other member, though all may be well: requests wait for the first gossip.
bool Coordinator::too_early(const port::Turn& turn) const {
    if (early_until_ <= turn.now.steady) return false;
    const auto& members = context_.catalogue.ring()->members;
    return std::any_of(members.begin(), members.end(),
                       [this](const Member& member) { return !context_.health.known(member.node); });
}

void Coordinator::request(const port::Turn& turn, const port::Request& request) {
    counters_.orders.add();
    if (ops_.closed())
        return replies_.refuse(turn, request.ticket, fail(Code::closed, "this node is stopping; use another node"));
    if (ops_.away(turn.now.steady) && several())
        return replies_.refuse(turn, request.ticket, fail(Code::unavailable, std::string(was_away_words)));
    auto table = admit_request(context_, turn, request);
    if (!table) {
        if (table.error().code == Code::not_found && turn.now.steady < early_until_ + catching_up_most &&
            knows_of_later_epoch(members_, *context_.catalogue.ring()))
            table = fail(Code::unavailable,
                         "this node has just started and has not received the latest table definitions yet");
        return replies_.refuse(turn, request.ticket, table.error());
    }
    if (!context_.guard.lets(request, (*table)->position))
        if (const auto refusal = context_.guard.judge(turn.now, request, (*table)->position))
            return turn.effects.refuse(request.ticket, *refusal);
    if (request.call == port::Call::increment && common_protocol_.get() < wire::protocol_of_increments)
        return replies_.refuse(turn, request.ticket, increments_not_spoken(common_protocol_.get()));
    bool batch = request.call == port::Call::multi_get || request.call == port::Call::multi_put;
    if (auto room = ops_.check_room(batch ? request.items.size() : 1); !room) {
        return replies_.refuse(turn, request.ticket, room.error());
    }
    if (request.call == port::Call::scan)
        begin_scan(turn, **table, request);
    else if (batch)
        begin_batch(turn, **table, request);
    else
        begin_single(turn, **table, request);
}

void Coordinator::begin_scan(const port::Turn& turn, tables::ServedTable& table, const port::Request& request) {
    auto id = scans_.admit(turn, table, request);
    if (!id) return replies_.refuse(turn, request.ticket, id.error());
    proceed(turn, *id);
    ops_.park(*id);
}

void Coordinator::begin_single(const port::Turn& turn, tables::ServedTable& table, const port::Request& request) {
    base::SlotId id = ops_.take();
    auto admitted = admit_item(context_, turn, table, request, request.item, ops_.at(id));
    if (!admitted) {
        ops_.end(id);
        return replies_.refuse(turn, request.ticket, admitted.error());
    }
    proceed(turn, id);
    ops_.park(id);
}

void Coordinator::begin_batch(const port::Turn& turn, tables::ServedTable& table, const port::Request& request) {
    const base::SlotId batch = replies_.begin_batch(request);
    std::set<View> named;  // by the batch's request id, which names one write of each key
    for (std::uint32_t i = 0; i < request.items.size(); ++i) {
        base::SlotId id = ops_.take();
        Operation& op = ops_.at(id);
        auto admitted = admit_item(context_, turn, table, request, request.items[i], op);
        if (admitted && op.writes() && op.request.given() && !named.insert(request.items[i].key).second)
            admitted = fail(Code::invalid_request,
                            "the key occurs twice in the batch, but a request_id covers only one write per key: send "
                            "the second write in a separate batch");
        if (!admitted) {
            ops_.end(id);
            replies_.refuse_item(batch, i, admitted.error());
            continue;
        }
        op.batch = batch;
        op.place = i;
        proceed(turn, id);
        ops_.park(id);
    }
    replies_.all_begun(turn, batch);
}

void Coordinator::proceed(const port::Turn& turn, base::SlotId id) {
    Operation& op = ops_.at(id);
    if (too_early(turn)) {
        op.stage = Stage::queued;
        return early_.push_back(id);
    }
    if (op.call == port::Call::scan) return scans_.advance_page(turn, id);
    if (op.serial.is) return serial_.route(turn, id);
    if (forwarder_.forward(turn, id) || ops_.wait_for_key(id)) return;
    if (op.doubted && !op.forwarding.only_finishes) return ask_reads(turn, id);
    if (op.request.given() && !op.drawn && op.writes() && known_retry(turn, id)) return;
    if (op.reads_first() && !op.forwarding.only_finishes)
        ask_reads(turn, id);
    else
        find_held(turn, id);
}

void Coordinator::deliver(const port::Turn& turn, base::SlotId id, port::Reply& reply) {
    replies_.send(turn, ops_.at(id), reply);
    answered(turn, id);
}

void Coordinator::refuse(const port::Turn& turn, base::SlotId id, const Error& error) {
    const Operation& op = ops_.at(id);
    if (op.scanning.segment.given()) return scans_.end_segment(turn, id, error);
    if (op.is_touching()) return end_touch(turn, id, false);
    replies_.refuse(turn, op, error);
    answered(turn, id);
}

/// Its deadline has passed, or a moment before it at which it may have to ask other replicas.
void Coordinator::look_at(const port::Turn& turn, base::SlotId id) {
    const Operation& op = ops_.at(id);
    if (op.deadline <= turn.now.steady) {
        if (!op.answered && op.stage != Stage::awaiting_start) {
            counters_.timeouts.add();
            refuse(turn, id, too_late(op));
        }
        if (ops_.find(id) != nullptr) finish(turn, id);
        return;
    }
    if (op.epoch_wait.until <= turn.now.steady) return ask_again(turn, id);
    if (op.reading.count_returned_at <= turn.now.steady) return go_on_with_returned(turn, id);
    if (Operations::may_speculate(op))
        speculate(turn, id);
    else
        pass_by_silent(turn, id);
    ops_.park(id);
}

void Coordinator::go_on_with_returned(const port::Turn& turn, base::SlotId id) {
    Operation& op = ops_.at(id);
    op.reading.count_returned_at = port::never;
    if (op.stage == Stage::reading && !op.reading.done && ops_.count_returned(op))
        advance_read(turn, id);
    else if (op.stage == Stage::reading_segment)
        scans_.go_on_with_returned(turn, id);
    ops_.park(id);
}

bool Coordinator::has_writes() {
    for (std::uint32_t index = 0; index < ops_.slots(); ++index) {
        const Operation* op = ops_.find(ops_.tenant(index));
        if (op != nullptr && op->touch.us != 0) return true;
        // Those that wait for their turn are passed on if this node does not own the key any more.
        if (op != nullptr && op->writes() && !op->serial.is && op->stage != Stage::forwarded &&
            op->stage != Stage::queued)
            return true;
    }
    return false;
}

void Coordinator::pump(const port::Turn& turn) {
    ops_.timings().pump(turn.now.steady);
    while (auto id = ops_.take_due(turn.now.steady)) look_at(turn, *id);
    if (!early_.empty() && !too_early(turn)) {
        for (const base::SlotId id : early_) ops_.make_ready(id);
        early_.clear();
    }
    for (scans_.admit_waiting(); auto id = ops_.take_ready(); scans_.admit_waiting()) {
        if (ops_.find(*id) == nullptr) continue;
        proceed(turn, *id);
        ops_.park(*id);
    }
}

}  // namespace ashlar::request
