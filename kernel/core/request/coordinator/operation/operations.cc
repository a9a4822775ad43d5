#include "request/coordinator/operation/operations.h"

#include <algorithm>
#include <utility>

#include "kit/text.h"
#include "request/coordinator/operation/silence.h"

namespace ashlar::request {
namespace {

/// The pause before a retry after a replica reported another epoch. It doubles with each retry, up to the maximum.
constexpr Duration epoch_pause_least = milliseconds(20);
constexpr Duration epoch_pause_most = milliseconds(320);
/// After a pause of this length, which makes 300 ms in all, the operation tries to go on without that replica.
constexpr Duration epoch_pause_patient = milliseconds(160);

}  // namespace

Operation& Operations::allocate(TableId table, ReplyTarget* target) {
    const base::SlotId id = slots_.take();
    Operation& op = at(id);
    op.id = id;
    op.table = table;
    op.target = target;
    shares_.add(table);
    return op;
}

void Operations::end(base::SlotId id) {
    if (const Operation& op = at(id); op.stage() == Stage::completing)
        --completing_;
    else
        shares_.remove(op.table);
    deadlines_.clear(id.index);
    slots_.give_back(id);
}

base::SlotId Operations::rename(base::SlotId id) {
    Operation& op = allocate(at(id).table, nullptr);
    const base::SlotId fresh = op.id;
    std::swap(op, at(id));
    op.id = fresh;
    if (op.holds_lock) key_locks_.rename(op.table, op.key, id, fresh);
    end(id);
    return fresh;
}

bool Operations::begin_completing(Operation& op) {
    op.enter(Stage::completing);
    op.epoch_wait.until = port::never;  // A replica that rejected the write's epoch gets a hint, not a retry.
    ++completing_;
    shares_.remove(op.table);
    op.value_claim.reset();
    return context_.memory.reserve_answered_write(op.large_claim,
                                                  op.value.size() + op.entry.size() + op.gathered.size());
}

Error Operations::no_room(const port::Table& table, std::size_t more) const {
    const std::uint32_t limit = context_.limits.requests_in_flight;
    const std::size_t used = waiting() + kept_results_;
    if (used + more <= limit) return shares_.refusal(table.id, table.name, limit);
    return fail(Code::overloaded, kit::text(used, " requests are in flight, and ", more,
                                            " more would exceed the limit of ", limit, " (limits.requests_in_flight)"));
}

port::Objection Operations::claim_value(Operation& op) {
    if (!context_.memory.reserve_value(op.value_claim, op.value.size())) return too_many_large_entries();
    return {};
}

void Operations::park(base::SlotId id) {
    Operation* op = slots_.find(id);
    if (op == nullptr) return;
    Instant look = std::min({op->deadline, op->epoch_wait.until, op->returned_wait.until, op->send_at});
    // Each slow replica triggers at most one speculative read, which goes to a candidate that has not been asked.
    if (may_speculate(*op)) {
        const Duration after = timings_.speculative_read_after(op->table, read_kind(*op));
        for (const ReplicaRequest& ask : op->asks) {
            if (ask.is_waiting() && !ask.is_covered) look = std::min(look, ask.sent + after);
        }
    }
    if (const ReplicaRequest* silent = next_silent(*op, context_.catalogue.self()))
        look = std::min(look, silence_due_at(*op, *silent));
    deadlines_.set(id.index, look);
    // Stage::resending takes no lock, because it only replicates the stored entry, and another write may hold the key's
    // lock by now.
    const bool prepares = op->stage() == Stage::reading || op->stage() == Stage::looking_up;
    if (op->writes() && prepares && !op->holds_lock) {
        key_locks_.hold(op->table, op->key, id);
        op->holds_lock = true;
    }
}

std::optional<base::SlotId> Operations::take_due(Instant now) {
    const auto slot = deadlines_.take_due(now);
    if (!slot) return std::nullopt;
    return slots_.tenant(*slot);
}

bool Operations::wait_for_key(Operation& op) {
    if (!op.writes() || op.holds_lock || !key_locks_.busy(op.table, op.key)) return false;
    key_locks_.join(op.table, op.key, op.id);
    op.enter(Stage::queued);
    return true;
}

void Operations::release_key(Operation& op) {
    if (!op.writes() || (!op.holds_lock && op.stage() != Stage::queued)) return;
    op.holds_lock = false;
    const base::SlotId next = key_locks_.leave(op.table, op.key, op.id);
    if (!next.given()) return;
    at(next).holds_lock = true;
    at(next).caught_up_at = op.caught_up_at;
    ready_.push_back(next);
}

std::optional<base::SlotId> Operations::take_ready() {
    if (ready_.empty()) return std::nullopt;
    const base::SlotId id = ready_.front();
    ready_.pop_front();
    return id;
}

wire::Ref Operations::ref_of(base::SlotId id) const {
    return wire::Ref{(std::uint64_t{id.generation} << 32 | id.index) ^ run_id_};
}

base::SlotId Operations::id_of(wire::Ref ref) const {
    const std::uint64_t value = ref.value ^ run_id_;
    return base::SlotId{static_cast<std::uint32_t>(value), static_cast<std::uint32_t>(value >> 32)};
}

bool Operations::send(const port::Turn& turn, NodeId to, const wire::Message& message) {
    return turn.effects.send(context_.members.peer(to, port::Channel::link), port::Channel::link, message);
}

bool Operations::await_others(const port::Turn& turn, Operation& op) const {
    const bool any = std::ranges::any_of(op.asks, [](const ReplicaRequest& ask) { return ask.returned; });
    if (!any || !op.awaits_replicas()) return false;
    if (op.returned_wait.until == port::never)
        op.returned_wait.until = turn.now.steady + timings_.speculative_read_after(op.table, read_kind(op));
    return true;
}

Error Operations::with_node_name(NodeId node, Error error) const {
    if (const wire::RosterEntry* entry = context_.members.entry(node))
        error.detail = kit::text(entry->name, " (", entry->clients_at, "): ", error.detail);
    return error;
}

bool Operations::wait_for_epoch(const port::Turn& turn, Operation& op) {
    if (op.stage() == Stage::completing) return false;
    if (op.epoch_wait.until == port::never) {
        op.epoch_wait.pause =
            std::clamp(op.epoch_wait.pause + op.epoch_wait.pause, epoch_pause_least, epoch_pause_most);
        op.epoch_wait.until = turn.now.steady + op.epoch_wait.pause;
    }
    park(op.id);
    return true;
}

bool Operations::pauses_for(const port::Turn& turn, Operation& op, const wire::Fault& fault) {
    if (!tables::EpochFence::held(fault)) return false;
    if (op.epoch_wait.pause < epoch_pause_patient || op.epoch_wait.until != port::never)
        return wait_for_epoch(turn, op);
    op.epoch_wait.has_passed_by = true;
    return false;
}

bool Operations::may_speculate(const Operation& op) {
    return !op.candidates.empty() && (op.stage() == Stage::reading || op.stage() == Stage::reading_segment);
}

LatencyTracker::Read Operations::read_kind(const Operation& op) {
    return op.stage() == Stage::reading_segment ? LatencyTracker::Read::page : LatencyTracker::Read::key;
}

}  // namespace ashlar::request
