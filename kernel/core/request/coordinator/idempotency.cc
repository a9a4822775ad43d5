// Coordinator: recognises a retried write by its request id, and answers it as before without applying it again.
#include "request/coordinator/idempotency.h"

#include <algorithm>

#include "kit/context.h"
#include "kit/entry.h"
#include "kit/hash.h"
#include "request/coordinator/coordinator.h"
#include "request/coordinator/request_errors.h"
#include "request/versions/client_context.h"

namespace ashlar::request {
namespace {

/// Whether a version with the same request id came from another write. Values that merge or have expired cannot tell.
bool is_another(const Operation& op, const tables::ServedTable& table, const Version& version) {
    if (version.kind != VersionKind::value || is_operation(table, op)) return false;
    return op.call == port::Call::remove || version.value != View(op.value);
}

/// Whether the entry has a record of the write.
bool is_recorded(const Operation& op, View entry) {
    return kit::has_records(entry) && tables::RequestRecords(entry).has(
                                          tables::fingerprint_of(op.request, op.call == port::Call::remove, op.value));
}

}  // namespace

RecentRequests::Name name_of(const Operation& op) {
    return RecentRequests::Name{op.request, op.table, kit::hash64(op.key)};
}

std::uint64_t what_of(const Operation& op) {
    return op.call == port::Call::remove ? RecentRequests::removal : kit::hash64(op.value);
}

/// A client does not know the request ids that nodes draw, so it never repeats them.
void remember(RecentRequests& recent, const Operation& op, Sequence sequence, Instant now) {
    if (!op.request.given() || op.drawn) return;
    recent.add(name_of(op), {sequence, op.writing.made, op.written, op.writing.found, op.stamp, what_of(op)}, now);
}

bool Coordinator::known_retry(const port::Turn& turn, base::SlotId id) {
    Operation& op = ops_.at(id);
    const RecentRequests::Outcome* outcome = recent_.find(name_of(op));
    const bool made_here = outcome != nullptr;
    if (!made_here) outcome = context_.taken.find(name_of(op));
    if (outcome == nullptr || context_.catalogue.find(op.table) == nullptr) return false;
    if (outcome->what != what_of(op)) {
        refuse(turn, id, fail(Code::invalid_request, std::string(another_write_words)));
        return true;
    }
    counters_.retries_recognised.add();
    op.writing.made = outcome->dot;
    if (made_here)
        op.written.assign(outcome->context);
    else
        context_after(op.seen, outcome->dot, false, after_, op.written);
    op.writing.found = outcome->found;
    op.stamp = outcome->stamp;
    if (alone(op)) {
        confirm(turn, id, outcome->sequence);
    } else {
        // Other replicas may lack the write: the stored entry is sent to them again.
        op.writing.again = true;
        find_held(turn, id);
    }
    return true;
}

bool Coordinator::same_write(const port::Turn& turn, base::SlotId id, const Reading& reading, View held) {
    Operation& op = ops_.at(id);
    if (!op.request.given()) return false;
    const tables::ServedTable& table = context_.catalogue.at(op.table);
    const auto version = std::ranges::find(reading.versions, op.request, &Version::request);
    if (version != reading.versions.end()) {
        if (is_another(op, table, *version)) {
            refuse(turn, id, fail(Code::invalid_request, std::string(another_write_words)));
            return true;
        }
        context_after(op.seen, version->dot, false, after_, op.written);
        op.writing.made = version->dot;
        if (table.resolver.stamps_decide()) op.stamp = version->wall;
        note_sum(turn, op, held);
    } else if (!op.drawn && !reading.versions.empty() && is_recorded(op, held)) {
        // It was replaced since. What is held is sent on in its place, and the writer gets a context that covers
        // nothing.
        op.written.clear();
        op.writing.made = reading.versions.front().dot;
    } else {
        return false;
    }
    counters_.retries_recognised.add();
    op.writing.found = op.call == port::Call::remove;
    if (alone(op))
        confirm(turn, id, engine_.applied());
    else
        ask_writes(turn, id, held);
    return true;
}

/// Where stamps decide, a duplicate that arrives late loses by its stamp. An operation cannot be told from the value
/// that it has become part of.
tables::Recording Coordinator::recording_of(const port::Turn& turn, const Operation& op, tables::ServedTable& table,
                                            const View* held) {
    tables::Recording out;
    out.adds = op.request.given() && !op.drawn && !table.resolver.stamps_decide() && records_.is_on(turn.now.steady) &&
               !is_operation(table, op);
    if (out.adds) {
        out.now = turn.now.wall;
        out.in_doubt = records_.is_in_doubt(turn.now.steady, table.placement->writers(op.token));
    }
    if (held != nullptr && op.lookup.past && kit::has_records(*held)) out.horizon = records_.horizon(turn.now);
    return out;
}

void Coordinator::send_again(const port::Turn& turn, base::SlotId id, View held) {
    Operation& op = ops_.at(id);
    if (still_held(turn, op, held)) {
        note_sum(turn, op, held);
        return ask_writes(turn, id, held);
    }
    op.writing.again = false;
    // To remove the same versions again changes nothing else.
    if (op.call == port::Call::remove && !op.replaces_found && !op.forwarding.only_finishes)
        return make_version(turn, id, &held);
    op.writing.applied = true;
    refuse(turn, id,
           fail(Code::unavailable,
                "an earlier attempt applied this write, but this node no longer stores it: it was overwritten and "
                "purged, or lost in a damaged block. Read the key to check its value"));
}

/// Another node was told to make the write, and may have failed. If a copy has reached this node, sends it to the other
/// owners; makes no new version.
void Coordinator::finish_held(const port::Turn& turn, base::SlotId id, View held) {
    Operation& op = ops_.at(id);
    const tables::ServedTable* table = context_.catalogue.find(op.table);
    if (table == nullptr) return refuse(turn, id, table_dropped());
    if (!held.empty()) {
        if (auto opened = table->resolver.resolver->read(held, turn.now.wall, reading_); !opened)
            return refuse(turn, id, opened.error());
        if (same_write(turn, id, reading_, held)) return;
    }
    refuse(turn, id, fail(Code::unavailable, "this node has not received the write"));
}

/// A node may have lost a write that it once applied: with a damaged block, as a stand-in that has delivered its hint,
/// or as a purged tombstone. To acknowledge it again would then promise copies that do not exist.
bool Coordinator::still_held(const port::Turn& turn, const Operation& op, View held) {
    const tables::ServedTable* table = context_.catalogue.find(op.table);
    if (table == nullptr || held.empty()) return false;
    const tables::LoadedResolver& resolver = table->resolver;
    if (!resolver.resolver->read(held, turn.now.wall, reading_)) return false;
    if (resolver.stamps_decide()) return tables::latest_of(reading_) >= op.stamp;
    return reading_.truncated || kit::context_holds(reading_.context, op.writing.made);
}

}  // namespace ashlar::request
