// Coordinator: what follows a quorum read: the answer to a client, or the write that had to read the key first.
#include <algorithm>

#include "kit/context.h"
#include "request/coordinator/coordinator.h"
#include "request/coordinator/request_errors.h"

namespace ashlar::request {

void Coordinator::ask_reads(const port::Turn& turn, base::SlotId id) {
    Operation& op = ops_.at(id);
    tables::ServedTable* table = context_.catalogue.find(op.table);
    if (table == nullptr) return refuse(turn, id, table_dropped());
    if (const auto own = reads_.read_alone(turn, op, *table)) return read_complete(turn, id, *own, true);
    reads_.begin(op, *table);
    advance_read(turn, id);
}

void Coordinator::advance_read(const port::Turn& turn, base::SlotId id) {
    auto entry = reads_.advance(turn, ops_.at(id));
    if (!entry) return refuse(turn, id, entry.error());
    if (*entry) read_complete(turn, id, **entry, false);
}

void Coordinator::take_read(const port::Turn& turn, base::SlotId id, NodeId from, const LocalReadResult& answer) {
    auto counted = reads_.take(turn, ops_.at(id), from, answer);
    if (!counted) return refuse(turn, id, counted.error());
    if (*counted) advance_read(turn, id);
}

/// Moves this node's clock past the stamps it has read, so that the write gets a later one.
void Coordinator::observe_stamps(const port::Turn& turn, Operation& op, const tables::ServedTable& table) {
    if (!table.resolver.stamps_decide()) return;
    context_.stamps.observe(reading_, turn.now.wall);
    op.stamp = std::max(op.stamp, tables::latest_of(reading_));
}

void Coordinator::read_complete(const port::Turn& turn, base::SlotId id, View entry, bool is_own) {
    Operation& op = ops_.at(id);
    tables::ServedTable& table = context_.catalogue.at(op.table);
    op.reading.done = true;
    op.epoch_wait.until = port::never;
    if (!entry.empty()) {
        auto opened = table.resolver.resolver->read(entry, turn.now.wall, reading_);
        if (!opened) return refuse(turn, id, opened.error());
        if (reading_.values > 1) op.quorum.mark_merged();
        observe_stamps(turn, op, table);
    }
    const Reading* reading = entry.empty() ? nullptr : &reading_;
    if (op.touch.us != 0 && reading != nullptr && begin_touch(turn, id, entry)) return;
    reads_.repair_replicas(turn, op, entry, reading != nullptr && reading->values > 0);
    if (!op.writes()) {
        replies_.send_found(turn, op, reading);
        return answered(turn, id);
    }
    if (op.doubted) return check_doubted_context(turn, id, reading);
    if (op.call == port::Call::put_if) return check_condition(turn, id, entry, is_own);
    // Else it would replace its own first try, or what has replaced that.
    if (reading != nullptr && op.may_be_made() && same_write(turn, id, *reading, entry)) return;
    op.writing.found = reading != nullptr && reading->values > 0;
    // A remove leaves a tombstone also where nothing was found: a restore under way must not bring back an older value.
    op.quorum.settle();
    if (reading != nullptr) op.seen.assign(reading->context);
    op.has_context = reading != nullptr;
    find_held(turn, id, is_own ? &entry : nullptr);
}

/// The context names versions that this node has not heard of. If the replicas hold such versions, the request begins
/// again; else it is refused.
void Coordinator::check_doubted_context(const port::Turn& turn, base::SlotId was, const Reading* reading) {
    const View held = reading == nullptr ? View{} : View(reading->context);
    if (auto proven = admit_counters(context_, ops_.at(was).seen, held); !proven)
        return refuse(turn, was, proven.error());
    const base::SlotId id = ops_.rename(was);
    Operation& op = ops_.at(id);
    op.doubted = op.reading.done = false;
    proceed(turn, id);
    ops_.park(id);
}

namespace {

/// Whether the client that gave `expected` has seen every version.
bool all_seen(const Reading& reading, View expected) {
    for (const Version& version : reading.versions) {
        if (!kit::context_holds(expected, version.dot)) return false;
    }
    return !reading.versions.empty();
}

}  // namespace

void Coordinator::check_condition(const port::Turn& turn, base::SlotId id, View entry, bool is_own) {
    Operation& op = ops_.at(id);
    const Reading* reading = entry.empty() ? nullptr : &reading_;
    if (reading != nullptr && same_write(turn, id, *reading, entry)) return;
    bool holds = false;
    if (saw_nothing(op.seen))
        holds = reading == nullptr || reading->values == 0;
    else
        holds = reading != nullptr && (View(reading->context) == View(op.seen) || all_seen(*reading, op.seen));
    if (!holds) {
        replies_.send_not_stored(turn, op, reading);
        return answered(turn, id);
    }
    // The key holds a tombstone at most: the write covers it.
    if (saw_nothing(op.seen) && reading != nullptr) op.seen.assign(reading->context);
    op.has_context = !op.seen.empty();
    find_held(turn, id, is_own ? &entry : nullptr);
}

void Coordinator::read_done(const port::Turn& turn, base::SlotId name, const LocalReadResult& answer) {
    Operation* op = ops_.find(name);
    if (op == nullptr) return;
    if (op->stage == Stage::looking_up)
        take_held(turn, name, answer);
    else if (op->stage == Stage::reading)
        take_read(turn, name, context_.catalogue.self(), answer);
    ops_.park(name);
}

}  // namespace ashlar::request
