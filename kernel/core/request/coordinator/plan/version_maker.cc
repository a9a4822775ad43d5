#include "request/coordinator/plan/version_maker.h"

#include <algorithm>

#include "kit/entry_access.h"
#include "kit/request_id.h"
#include "request/coordinator/rules/judge_retry.h"
#include "request/coordinator/rules/plan_write.h"
#include "request/versions/client_context.h"

namespace ashlar::request {
namespace {

/// A request record is dated at most this far ahead, because until then it takes the place of other writes' records.
constexpr Duration record_lead_most = seconds(3600);

/// Whether the client's context `seen` covers every stored version that `actor` wrote. The decoded entry hides the
/// duplicates of a retried write, so its bytes are checked as well.
bool all_of_actor_seen(const FoundEntry& own, const Actor& actor, View seen) {
    if (own.reading == nullptr) return true;
    const auto is_unseen = [&](const Dot& dot) { return dot.actor == actor && !kit::context_holds(seen, dot); };
    if (std::ranges::any_of(own.reading->versions, is_unseen, &Version::dot)) return false;
    bool has_unseen = false;
    kit::for_each_version(own.bytes, [&](const Version& stored) { has_unseen = has_unseen || is_unseen(stored.dot); });
    return !has_unseen;
}

/// Returns `actor`'s highest dot in the entry. If the resolver counts per key, that is the new version's dot.
Dot newest_of(const Actor& actor, const Reading& reading) {
    Dot newest{actor, 0};
    for (const Version& version : reading.versions) {
        if (version.dot.actor == actor) newest.counter = std::max(newest.counter, version.dot.counter);
    }
    return newest;
}

}  // namespace

Change change_of(const KeyRequest& write, WallTime now) {
    Change change;
    change.remove = write.is_remove();
    change.value = change.remove ? View{} : View(write.value);
    change.context = write.seen;
    change.wall = write.is_restore() ? write.written_at : now;
    if (write.ttl.us != 0 && !change.remove) change.expires = write.expires.us != 0 ? write.expires : now + write.ttl;
    change.request = write.request;
    return change;
}

VersionMaker::VersionMaker(const CoordinatorContext& context, RecordKeeping records, Meter& meter)
    : context_(context), records_(std::move(records)), over_quota_(tables::quota_rejections(meter)) {}

Result<Dot> VersionMaker::take_dot(const Operation& op, const tables::ServedTable& table) {
    // A node that lacks its own earlier versions of the key could issue a dot twice.
    if (table.rules.numbers_per_key && !context_.catalogue.is_read_here(table, op.token))
        return fail(Code::unavailable,
                    "this node is still rebuilding the key, and the table's conflict resolver needs all its "
                    "versions to number a new one; try again");
    const auto counter = context_.dots.take();
    if (!counter) return fail(Code::overloaded, "this node's disk is too slow to reserve version counters; try again");
    return Dot{context_.dots.actor(table.rules.numbers_per_key), *counter};
}

port::Objection VersionMaker::make(const port::Turn& turn, Operation& op, tables::ServedTable& table,
                                   const FoundEntry* own, Dot dot, Bytes& entry) {
    const tables::DeduplicatingResolver& resolver = *table.resolver.resolver;
    const FoundEntry stored = own != nullptr ? *own : FoundEntry{};
    Change change = change_of(op, turn.now.wall);
    change.dot = dot;
    change.wall = timestamp_of(turn, op, table);
    change.complete_through = op.planning.complete_through;
    if (own != nullptr && op.planning.past && !table.rules.numbers_per_key &&
        context_.past.has_many_actors({op.table, context_.catalogue.partition_of(op.token)}, stored.bytes))
        change.past = *op.planning.past;
    auto made = resolver.update(stored.bytes, change, recording_of(turn, op, table, own));
    if (!made) return made.error();
    entry = std::move(*made);
    // The resolver leaves the entry as it is if it recognises a retry that its client has not marked.
    if (op.request.given() && kit::without_records(entry) == kit::without_records(stored.bytes))
        op.retry.seen_by_replica = true;
    if (op.value.size() > context_.limits.entry_bytes || context_.catalogue.usage().is_full(*table.table))
        if (auto why = check_growth(turn, op, table, stored, entry)) return why;
    if (table.rules.numbers_per_key) {
        if (auto opened = resolver.read(entry, turn.now.wall, reading_); !opened) return opened.error();
        dot = newest_of(dot.actor, reading_);
    }
    const bool has_seen_own = own != nullptr && context_.catalogue.is_read_here(table, op.token) &&
                              all_of_actor_seen(stored, dot.actor, op.seen);
    context_after(op.seen, dot, has_seen_own, scratch_, op.reply_context);
    op.outcome.made = dot;
    if (stored.reading != nullptr) op.outcome.found = stored.has_value();
    if (op.is_crdt_operation) note_sum(turn, op, table, entry);
    return {};
}

/// Returns the time of the new version. A tombstone is dated after the purge cutoff, so that it has time to spread.
WallTime VersionMaker::timestamp_of(const port::Turn& turn, Operation& op, const tables::ServedTable& table) {
    const WallTime now = turn.now.wall, cutoff = context_.catalogue.tombstones_from();
    const bool is_too_early = op.is_remove() && now < cutoff;
    if (!table.rules.is_last_write_wins) return op.is_restore() ? op.written_at : is_too_early ? cutoff : now;
    if (op.is_restore()) return op.stamp = op.written_at;
    return op.stamp = context_.stamps.next(now, is_too_early ? std::max(op.stamp, cutoff) : op.stamp);
}

/// Decides whether the entry stores the request ID, to recognise late duplicates. Last-write-wins tables and standalone
/// nodes need that only for an ID from a fast clock, whose time does not show which writes came later. Its record goes
/// into the list from which later writes cannot evict it. CRDT operations get no record, since they are merged into the
/// value.
tables::Recording VersionMaker::recording_of(const port::Turn& turn, const Operation& op, tables::ServedTable& table,
                                             const FoundEntry* own) {
    tables::Recording out;
    if (op.has_client_id()) {
        const WallTime now = turn.now.wall, created = kit::time_of(op.request);
        const bool is_ahead = created > now + request_clock_tolerance && kit::creation_time(op.request, now);
        out.now = is_ahead ? std::min(created, now + record_lead_most) : now;
        out.adds = (is_ahead || !table.rules.is_last_write_wins) && records_.is_on(is_ahead) && !op.is_crdt_operation;
        out.in_doubt =
            out.adds && (is_ahead || records_.is_in_doubt(turn.now.steady, table.placement->writers(op.token)));
    }
    if (own != nullptr && op.planning.past && kit::has_records(own->bytes)) out.horizon = records_.horizon(turn.now);
    return out;
}

/// Enforces the two limits that depend on the size of the new entry `made`.
port::Objection VersionMaker::check_growth(const port::Turn& turn, const Operation& op,
                                           const tables::ServedTable& table, const FoundEntry& own, View made) {
    // Concurrent writes of merged values would soon exceed the size that can be sent between nodes.
    if (own.reading != nullptr && op.value.size() > context_.limits.entry_bytes)
        if (auto why = check_entry_size(*own.reading, made.size())) return why;
    // A table that is over its quota accepts only writes that make their key no larger.
    if (op.is_remove() || !context_.catalogue.usage().is_full(*table.table)) return {};
    const auto joined = own.bytes.empty() ? Result<Bytes>(Bytes(made)) : table.resolver.resolver->join(own.bytes, made);
    if (!joined) return joined.error();
    const WallTime now = turn.now.wall;
    if (tables::counted_bytes_in(*joined, now) <= tables::counted_bytes_in(own.bytes, now)) return {};
    over_quota_.add();
    return port::Rejection(context_.catalogue.usage().refusal(*table.table), wire::Reason::quota_exceeded);
}

void VersionMaker::note_sum(const port::Turn& turn, Operation& op, const tables::ServedTable& table, View entry) {
    // Counters are small, so larger entries are not worth decoding.
    constexpr std::size_t counter_bytes_max = 4096;
    if (!op.is_crdt_operation || entry.size() > counter_bytes_max) return;
    if (!table.resolver.resolver->read(entry, turn.now.wall, reading_)) return;
    op.outcome.sum.reset();
    for (std::uint32_t i = 0; i < reading_.values && !op.outcome.sum; ++i)
        op.outcome.sum = table.resolver.resolver->reported_sum(reading_.versions[i]);
}

}  // namespace ashlar::request
