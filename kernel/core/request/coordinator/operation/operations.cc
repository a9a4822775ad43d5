#include "request/coordinator/operation/operations.h"

#include <algorithm>
#include <utility>

#include "kit/text.h"
#include "request/coordinator/operation/request_errors.h"
#include "request/coordinator/operation/silence.h"

namespace ashlar::request {
namespace {

/// The pause before a retry after a replica reported another epoch. It doubles with each retry, up to the maximum.
constexpr Duration epoch_pause_least = milliseconds(20);
constexpr Duration epoch_pause_most = milliseconds(320);

/// Whether the operation could continue without this response, for example by asking another node.
bool may_be_passed_by(const Operation& op, const ReplicaRequest& ask, NodeId self) {
    if (ask.target.node == self) {
        // A write goes on without this node's sync only if the disk is known to hang, which is checked once.
        if (op.stage() == Stage::writing) return !op.strict && !ask.is_late;
        return op.stage() == Stage::reading && !op.strict && !ask.is_silent && !op.writes();
    }
    switch (op.stage()) {
        case Stage::writing:
            return ask.relay.value != 0 || ((!op.strict || op.write_level.level == Level::any) && !ask.is_covered);
        case Stage::completing:
            return ask.relay.value != 0;
        case Stage::forwarded:
            return !ask.is_covered;
        case Stage::reading:
            if (op.strict && !op.tolerates_partial_read()) return !ask.is_silent && op.reads_at_least_write_quorum();
            return !ask.is_silent || (op.candidates.empty() && !ask.is_covered);
        default:
            return false;
    }
}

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
    if (op.large_claim.use_count() == 0 && op.value_claim.use_count() == 0) return true;
    auto claim =
        large_completing_.within(context_.limits).claim(op.value.size() + op.entry.size() + op.gathered.size());
    if (!claim) return false;
    op.large_claim = std::move(*claim);
    op.value_claim.reset();
    return true;
}

Error Operations::no_room(const port::Table& table, std::size_t more) const {
    const std::uint32_t limit = context_.limits.requests_in_flight;
    const std::size_t used = waiting() + kept_results_;
    if (used + more <= limit) return shares_.refusal(table.id, table.name, limit);
    return fail(Code::overloaded, kit::text(used, " requests are in flight, and ", more,
                                            " more would exceed the limit of ", limit, " (limits.requests_in_flight)"));
}

port::Objection Operations::claim_value(Operation& op) {
    if (op.value.size() <= uncounted_bytes(context_.limits)) return {};
    auto claim = large_values_.within(context_.limits).claim(op.value.size());
    if (!claim) return claim.error();
    op.value_claim = std::move(*claim);
    return {};
}

void Operations::park(base::SlotId id) {
    Operation* op = slots_.find(id);
    if (op == nullptr) return;
    Instant look = std::min({op->deadline, op->epoch_wait.until, op->reading.count_returned_at, op->writing.send_at});
    // Each slow replica triggers at most one speculative read, which goes to a candidate that has not been asked.
    if (may_speculate(*op)) {
        const Duration after = timings_.speculative_read_after(op->table, read_kind(*op));
        for (const ReplicaRequest& ask : op->asks) {
            if (ask.state == ReplicaRequest::State::waiting && !ask.is_covered) look = std::min(look, ask.sent + after);
        }
    }
    if (const ReplicaRequest* silent = next_silent(*op)) look = std::min(look, silence_due_at(*op, *silent));
    deadlines_.set(id.index, look);
    // Stage::resending takes no lock, because it creates no version and another write may hold the key's lock by now.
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
    return turn.effects.send(members_.peer(to, port::Channel::link), port::Channel::link, message);
}

void Operations::begin_quorum(Operation& op, const std::shared_ptr<const ring::Needs>& needs,
                              const tables::ServedTable& table, const Walk& walk, const TokenRange& tokens) const {
    op.term = context_.catalogue.term(tokens);
    op.quorum.init(needs, walk.owners, table.placement->ring().epoch, !op.strict);
    op.asks.clear();
}

void Operations::choose_readers(Operation& op, const tables::ServedTable& table, const TokenRange& tokens,
                                Token first) const {
    const Walk& walk = table.placement->walk(first);
    begin_quorum(op, op.read_needs, table, walk, tokens);
    op.reading.counts_returned = op.reading.has_substitutes = false;
    op.reading.count_returned_at = port::never;
    table.orders->as_of(members_.changes());
    op.candidates = table.orders->readers(walk, context_.catalogue.self(), context_.health, !op.strict);
}

bool Operations::is_joint(Token token) const {
    return context_.catalogue.topology().span_of(token).stage == port::MoveStage::joint;
}

Result<void> Operations::choose_readers_of_both_rings(Operation& op, const tables::ServedTable& table) const {
    const auto needs = table.placement->write_needs(op.read_level, op.token);
    if (!needs) return needs.error();
    const Walk& walk = table.placement->writers(op.token);
    begin_quorum(op, *needs, table, walk, TokenRange{op.token, op.token});
    op.reading.counts_returned = false;
    op.reading.count_returned_at = port::never;
    tables::choose_readers(walk, context_.catalogue.self(), context_.health, false, op.candidates);
    return {};
}

const std::vector<tables::Target>& Operations::writers(const tables::ServedTable& table, const Walk& walk) const {
    table.orders->as_of(members_.changes());
    return table.orders->writers(walk, context_.catalogue.self(), context_.health);
}

std::optional<tables::Target> Operations::next_candidate(Operation& op, const tables::ServedTable& table) {
    auto wanted = std::find_if(op.candidates.begin(), op.candidates.end(), [&](const tables::Target& target) {
        return op.quorum.wants(table.placement->datacentre_of(target.node));
    });
    if (wanted == op.candidates.end()) return std::nullopt;
    const tables::Target target = *wanted;
    op.candidates.erase(wanted);
    return target;
}

std::vector<View> Operations::candidate_datacentres(const Operation& op) const {
    std::vector<View> out;
    const tables::ServedTable& table = context_.catalogue.at(op.table);
    for (const tables::Target& target : op.candidates) out.push_back(table.placement->datacentre_of(target.node));
    return out;
}

void Operations::count_read(Operation& op, ReplicaRequest& ask, ReplicaRequest::State state) {
    const tables::ServedTable& table = context_.catalogue.at(op.table);
    const bool counts = state == ReplicaRequest::State::yes;
    ask.state = state;
    // The failed replica may have been asked in place of a slow one, so allow another speculative read.
    if (!counts) {
        for (ReplicaRequest& other : op.asks) other.is_covered = false;
    }
    op.quorum.add(Quorum::Answer{counts, ask.target.owner(), false, false,
                                 table.placement->datacentre_of(ask.target.node), ask.sides});
}

bool Operations::count_returned(Operation& op) {
    const tables::ServedTable* table = context_.catalogue.find(op.table);
    if (table == nullptr) return false;
    op.reading.counts_returned = true;
    op.reading.count_returned_at = port::never;
    bool any = false;
    for (ReplicaRequest& ask : op.asks) {
        if (!std::exchange(ask.returned, false)) continue;
        any = true;
        ask.state = ReplicaRequest::State::yes;
        op.quorum.admit(
            Quorum::Answer{true, true, false, false, table->placement->datacentre_of(ask.target.node), ask.sides});
    }
    return any;
}

bool Operations::await_others(const port::Turn& turn, Operation& op) const {
    const bool any = std::ranges::any_of(op.asks, [](const ReplicaRequest& ask) { return ask.returned; });
    if (!any || !op.awaits_replicas()) return false;
    if (op.reading.count_returned_at == port::never)
        op.reading.count_returned_at = turn.now.steady + timings_.speculative_read_after(op.table, read_kind(op));
    return true;
}

void Operations::note_response_time(const port::Turn& turn, Operation& op, NodeId node, const wire::Waited& theirs) {
    ReplicaRequest* ask = op.awaited(node);
    if (ask == nullptr) return;
    note_wait(turn, op, *ask, theirs);
    const Duration took = turn.now.steady - ask->sent;
    // The time for a scan segment depends on its size, so it says nothing about the node's health.
    if (op.stage() != Stage::reading_segment) members_.data_path(node, true, took, turn.now);
    if (!op.is_writing()) timings_.replica(op.table, read_kind(op), took);
}

void Operations::note_unanswered(const port::Turn& turn, Operation& op, const ReplicaRequest& ask) {
    using Cause = wire::WaitCause;
    const Instant now = turn.now.steady;
    const NodeId node = ask.target.node;
    if (node == context_.catalogue.self()) {
        const bool is_serial = op.stage() == Stage::with_leader;
        if (!is_serial && !op.is_writing()) return op.waits.note(turn, ask.sent, Cause::disk);
        return op.waits.note_sync(turn, ask.sent, syncs_.pause(), node, is_serial ? Cause::queue : Cause::disk);
    }
    // Watch for a late response that explains the delay. Leaders and coordinators are excluded, because they may be
    // waiting for other nodes themselves.
    if (op.stage() != Stage::with_leader && op.stage() != Stage::forwarded)
        slow_.late().expect(now, node, ref_of(op.id), ask.sent);
    const wire::Wait wait = slow_.late().explain(now, node, now - ask.sent);
    op.waits.note(turn, ask.sent, wait.cause, node, wait.from);
}

void Operations::note_pending(const port::Turn& turn, Operation& op) {
    const Stage stage = op.stage();
    if (stage == Stage::queued) return op.waits.note_since_last(turn, wire::WaitCause::queue);
    if (stage == Stage::looking_up || stage == Stage::resending)
        return op.waits.note_since_last(turn, wire::WaitCause::disk);
    // Check whether the operation is waiting for a new ring. In a serial table, `epoch_wait` alone does not show that.
    const bool pauses = stage == Stage::with_leader ? !op.awaits_replicas() : op.epoch_wait.until != port::never;
    if (pauses) return op.waits.note_since_last(turn, wire::WaitCause::ring);
    for (const ReplicaRequest& ask : op.asks)
        if (ask.state == ReplicaRequest::State::waiting) note_unanswered(turn, op, ask);
}

Error Operations::with_node_name(NodeId node, Error error) const {
    if (const wire::RosterEntry* entry = members_.entry(node))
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

Result<void> Operations::renew_needs(Operation& op) const {
    const tables::ServedTable* table = context_.catalogue.find(op.table);
    if (table == nullptr) return table_dropped();
    if (op.read_needs != nullptr) {
        auto needs = table->placement->needs(op.read_level, op.token);
        if (!needs) return needs.error();
        op.read_needs = std::move(*needs);
    }
    if (op.write_needs != nullptr) {
        auto needs = table->placement->write_needs(op.write_level, op.token);
        if (!needs) return needs.error();
        op.write_needs = std::move(*needs);
    }
    return {};
}

bool Operations::may_speculate(const Operation& op) {
    return !op.candidates.empty() && (op.stage() == Stage::reading || op.stage() == Stage::reading_segment);
}

LatencyTracker::Read Operations::read_kind(const Operation& op) {
    return op.stage() == Stage::reading_segment ? LatencyTracker::Read::page : LatencyTracker::Read::key;
}

ReplicaRequest* Operations::next_silent(Operation& op) const {
    ReplicaRequest* next = nullptr;
    for (ReplicaRequest& ask : op.asks) {
        if (ask.state != ReplicaRequest::State::waiting) continue;
        if (next != nullptr && silence_due_at(op, *next) <= silence_due_at(op, ask)) continue;
        if (may_be_passed_by(op, ask, context_.catalogue.self())) next = &ask;
    }
    return next;
}

bool Operations::seems_gone(const port::Turn& turn, NodeId node) const {
    return members_.heard(node) + Duration{silent_after.us / 2} <= turn.now.steady;
}

}  // namespace ashlar::request
