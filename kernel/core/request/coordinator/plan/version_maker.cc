#include "request/coordinator/plan/version_maker.h"

#include <algorithm>

#include "ashlar/plugin.h"
#include "kit/context.h"
#include "kit/entry.h"
#include "kit/request_id.h"
#include "kit/text.h"
#include "request/coordinator/operation/request_errors.h"
#include "request/versions/client_context.h"
#include "wire/frame.h"

namespace ashlar::request {
namespace {

/// After this many puts without a context have skipped reading the stored entry from disk, the next put reads it.
/// Otherwise a key that gets only such puts could gain siblings beyond limits.siblings_refuse.
constexpr std::uint32_t unseen_puts_most = 15;
/// The space that an entry needs for its key, its context and the metadata of its versions.
constexpr std::uint64_t entry_head_room = 64 * 1024;
/// A request record is dated at most this far ahead, because until then it takes the place of other writes' records.
constexpr Duration record_lead_most = seconds(3600);

constexpr View siblings_advice = ": read the key, then write it with the returned context";

/// Checks that an entry of this size, which has the siblings in `reading`, can still be sent between nodes.
port::Objection admit_size(const Reading& reading, std::size_t bytes) {
    if (bytes + entry_head_room <= wire::entry_bytes_max) return {};
    return port::reject(Code::invalid_request, wire::Reason::siblings_too_large,
                        kit::text("the key has ", reading.values, " siblings totalling ", bytes,
                                  " bytes with this value, over the limit of ", wire::entry_bytes_max - entry_head_room,
                                  " bytes that can be sent between nodes", siblings_advice));
}

Change change_of(const Operation& op, const Now& now) {
    Change change;
    change.remove = op.call == port::Call::remove;
    change.value = change.remove ? View{} : View(op.value);
    change.context = op.seen;
    change.complete_through = op.lookup.complete_through;
    change.wall = op.written_at.us != 0 ? op.written_at : now.wall;
    if (op.ttl.us != 0 && !change.remove) change.expires = op.expires.us != 0 ? op.expires : now.wall + op.ttl;
    change.request = op.request;
    return change;
}

/// Whether this write restores an old value with its original timestamp, has no context, and is older than a stored
/// version or tombstone. Always false under last-write-wins, where the resolver compares the timestamps.
bool is_outdated(const Operation& op, const tables::ServedTable& table, const Reading& held) {
    return op.written_at.us != 0 && saw_nothing(op.seen) && !table.resolver.stamps_decide() &&
           tables::latest_of(held) > op.written_at;
}

/// Whether the client's context `seen` covers every stored version that `actor` wrote. The decoded `reading` hides
/// duplicates of a retried write, so the raw entry `held` is checked as well.
bool all_of_actor_seen(const Reading& reading, View held, const Actor& actor, View seen) {
    const auto is_unseen = [&](const Dot& dot) { return dot.actor == actor && !kit::context_holds(seen, dot); };
    if (std::ranges::any_of(reading.versions, is_unseen, &Version::dot)) return false;
    kit::EntryWalk walk(kit::without_records(held));
    for (kit::StoredVersion version; walk.next(version);)
        if (is_unseen(version.dot)) return false;
    return true;
}

/// Whether a put's context is exactly that of the stored entry, as it is for a typical update. Nothing in the entry can
/// then prevent the put, so the entry need not be decoded.
bool has_seen_all(const Operation& op, const tables::ServedTable& table, View held) {
    const bool plain = op.call == port::Call::put && !op.request.given() && !table.resolver.stamps_decide();
    return plain && !saw_nothing(op.seen) && kit::EntryWalk(kit::without_records(held)).context() == View(op.seen);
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

VersionMaker::VersionMaker(const AdmissionContext& context, RequestLifecycle& lifecycle, const StorageEngine& engine,
                           LocalReplica& replica, DotCounters& dots, RecordKeeping records, Forwarder& forwarder,
                           Retries& retries, WritePhase& writes, Meter& meter)
    : context_(context),
      lifecycle_(lifecycle),
      engine_(engine),
      replica_(replica),
      dots_(dots),
      records_(std::move(records)),
      forwarder_(forwarder),
      retries_(retries),
      writes_(writes),
      siblings_warned_(meter.metric("ashlar_siblings_warnings_total",
                                    "Writes to keys with more than limits.siblings_warn siblings.",
                                    "request_siblings_warned")),
      over_quota_(tables::quota_rejections(meter)) {}

void VersionMaker::begin(const port::Turn& turn, Operation& op, const Held* own) {
    const tables::ServedTable* table = context_.catalogue.find(op.table);
    if (table == nullptr) return lifecycle_.refuse(turn, op.id, table_dropped());
    op.lookup.seen_at = 0;
    const Lookup lookup = lookup_for(turn, op, *table);
    if (lookup == Lookup::none) return make(turn, op, nullptr);
    op.enter(Stage::looking_up);
    note_lookup(turn, op, *table);
    if (own == nullptr) return look_up(turn, op, lookup);
    unseen_puts_ = 0;
    make(turn, op, own);
}

void VersionMaker::resend(const port::Turn& turn, Operation& op) {
    op.enter(Stage::resending);
    note_lookup(turn, op, context_.catalogue.at(op.table));
    look_up(turn, op, Lookup::required);
}

VersionMaker::Lookup VersionMaker::lookup_for(const port::Turn& turn, const Operation& op,
                                              const tables::ServedTable& table) const {
    // A remove must report whether a value existed, and completing another node's write replicates the stored entry.
    if (op.call == port::Call::remove || op.forwarding.only_finishes) return Lookup::required;
    if (table.resolver.resolver->needs_held(change_of(op, turn.now))) return Lookup::required;
    // A table that is over its quota accepts only writes that are no larger than what they replace.
    if (context_.catalogue.usage().is_full(*table.table)) return Lookup::required;
    // The stored version may have a timestamp from the future, which the new version must exceed.
    if (table.resolver.stamps_decide() && context_.stamps.knows_stamps_ahead(turn.now.wall)) return Lookup::required;
    if (op.may_repeat || op.value.size() > context_.limits.entry_bytes) return Lookup::required;
    // No lookup is needed if the context says what the put replaces, and the put cannot be a retry.
    if (op.has_context() && !op.may_be_made()) return Lookup::none;
    if (op.may_be_made() && retries_.may_have_forgotten(turn.now.steady)) return Lookup::required;
    // A value that is restored with its original timestamp must not replace a newer stored value.
    if (op.written_at.us != 0) return Lookup::required;
    const bool may_be_crowded = unseen_puts_ >= unseen_puts_most || crowded_.has(op.table, op.key);
    return may_be_crowded ? Lookup::required : Lookup::if_in_memory;
}

/// Records how complete this node's data is when the lookup starts, because that may change before it ends.
void VersionMaker::note_lookup(const port::Turn& turn, Operation& op, const tables::ServedTable& table) {
    // A replica that serves reads holds all versions that it has created under its current writer ID. It stores each
    // version locally first, and switches to a new ID whenever it gains partitions.
    op.lookup.complete_through = context_.catalogue.is_read_here(table, op.token) ? dots_.last() : 0;
    op.lookup.past.reset();
    op.lookup.is_complete = context_.catalogue.answers_for(table, TokenRange{op.token, op.token});
    if (op.lookup.is_complete)
        op.lookup.past = context_.past.proven(turn.now.steady, {op.table, context_.catalogue.partition_of(op.token)});
    op.lookup.seen_at = engine_.applied();
}

void VersionMaker::look_up(const port::Turn& turn, Operation& op, Lookup lookup) {
    const bool may_wait = lookup == Lookup::required;
    if (may_wait) unseen_puts_ = 0;
    LocalRead read{op.id, EntryKey{op.token, op.table, op.key}, may_wait, true, op.deadline};
    read.is_lookup = true;
    if (auto answer = replica_.read(turn, read)) return continue_after_lookup(turn, op, *answer);
    if (may_wait) return;
    ++unseen_puts_;
    op.lookup.seen_at = 0;
    op.lookup.complete_through = 0;
    make(turn, op, nullptr);
}

void VersionMaker::continue_after_lookup(const port::Turn& turn, Operation& op, const LocalReadResult& answer) {
    if (!answer.ok) return lifecycle_.refuse(turn, op.id, answer.error);
    if (op.stage() == Stage::resending && retries_.resend(turn, op, answer.entry)) return;
    if (op.forwarding.only_finishes) return retries_.finish_forwarded(turn, op, answer.entry);
    const Held held{answer.entry};
    make(turn, op, &held);
}

void VersionMaker::observe_stamps(const port::Turn& turn, Operation& op, const tables::ServedTable& table,
                                  const Reading& reading) {
    if (!table.resolver.stamps_decide()) return;
    context_.stamps.observe(reading, turn.now.wall);
    op.stamp = std::max(op.stamp, tables::latest_of(reading));
}

/// For a table that is over its quota, rejects the new entry `made` if it would make its key take up more space.
port::Objection VersionMaker::admit_to_full_table(const tables::ServedTable& table, View stored, View made,
                                                  WallTime now) {
    const auto joined = stored.empty() ? Result<Bytes>(Bytes(made)) : table.resolver.resolver->join(stored, made);
    if (!joined) return joined.error();
    if (tables::counted_bytes_in(*joined, now) <= tables::counted_bytes_in(stored, now)) return {};
    over_quota_.add();
    return port::Rejection(context_.catalogue.usage().refusal(*table.table), wire::Reason::quota_exceeded);
}

/// Checks that the key has room for the sibling that a blind write adds.
port::Objection VersionMaker::admit_sibling(const Operation& op, const Reading& reading, View held) {
    const bool is_crowded = reading.values + 1 >= context_.limits.siblings_warn;
    if (is_crowded) crowded_.note(op.table, op.key);
    if (reading.values >= context_.limits.siblings_refuse)
        return port::reject(Code::invalid_request, wire::Reason::too_many_siblings,
                            kit::text("the key has ", reading.values, " siblings, and the limit is ",
                                      context_.limits.siblings_refuse, " (limits.siblings_refuse)", siblings_advice,
                                      ", or call `replace` instead of `put` to overwrite all of them"));
    if (auto why = admit_size(reading, held.size() + op.value.size())) return why;
    if (is_crowded) siblings_warned_.add();
    return {};
}

/// Builds the change with its timestamp. A tombstone is dated after the purge cutoff, so that it has time to spread.
Change VersionMaker::stamped_change(const port::Turn& turn, Operation& op, const tables::ServedTable& table) {
    Change change = change_of(op, turn.now);
    if (const WallTime least = context_.catalogue.tombstones_from();
        change.remove && op.written_at.us == 0 && change.wall < least) {
        change.wall = least;
        if (table.resolver.stamps_decide()) op.stamp = std::max(op.stamp, least);
    }
    if (table.resolver.stamps_decide()) {
        op.stamp = op.written_at.us != 0 ? op.written_at : context_.stamps.next(turn.now.wall, op.stamp);
        change.wall = op.stamp;
    }
    return change;
}

/// Decides whether the entry stores the request ID, to recognise late duplicates. Last-write-wins tables and standalone
/// nodes need that only for an ID from a fast clock, whose time does not show which writes came later. Its record goes
/// into the list from which later writes cannot evict it. CRDT operations get no record, since they are merged into the
/// value.
tables::Recording VersionMaker::recording_of(const port::Turn& turn, const Operation& op, tables::ServedTable& table,
                                             const Held* held) {
    tables::Recording out;
    if (op.has_client_id()) {
        const WallTime now = turn.now.wall, created = kit::time_of(op.request);
        const bool is_ahead = created > now + Retries::clock_tolerance && kit::creation_time(op.request, now);
        out.now = is_ahead ? std::min(created, now + record_lead_most) : now;
        out.adds = (is_ahead || !table.resolver.stamps_decide()) && records_.is_on(turn.now.steady, is_ahead) &&
                   !is_operation(table, op);
        out.in_doubt =
            out.adds && (is_ahead || records_.is_in_doubt(turn.now.steady, table.placement->writers(op.token)));
    }
    if (held != nullptr && op.lookup.past && kit::has_records(held->entry)) out.horizon = records_.horizon(turn.now);
    return out;
}

/// Creates the new version and starts the write phase. `held` is nullptr if this node's entry was not looked up.
void VersionMaker::make(const port::Turn& turn, Operation& op, const Held* held) {
    const auto refuse = [&](const port::Rejection& why) { lifecycle_.refuse(turn, op.id, why); };
    tables::ServedTable* table = context_.catalogue.find(op.table);
    if (table == nullptr) return refuse(table_dropped());
    const tables::DeduplicatingResolver& resolver = *table->resolver.resolver;
    const bool per_key = (table->resolver.capabilities & per_key_counters) != 0;
    Dot dot{dots_.actor(per_key), 0};
    // If the resolver counts versions per key, a node that lacks its own earlier versions could issue a dot twice.
    if (per_key && !context_.catalogue.is_read_here(*table, op.token))
        return refuse(fail(Code::unavailable,
                           "this node is still rebuilding the key, and the table's conflict resolver needs all its "
                           "versions to number a new one; try again"));
    const View stored = held != nullptr ? held->entry : View{};
    bool has_seen_own = held != nullptr && context_.catalogue.is_read_here(*table, op.token);
    const Reading* found = nullptr;
    if (!stored.empty() && (held->reading != nullptr || !has_seen_all(op, *table, stored))) {
        if (held->reading == nullptr)
            if (auto opened = resolver.read(stored, turn.now.wall, reading_); !opened) return refuse(opened.error());
        const Reading& reading = held->reading != nullptr ? *held->reading : reading_;
        found = &reading;
        if (retries_.match_stored(turn, op, reading, stored)) return;
        observe_stamps(turn, op, *table, reading);
        // A put with a context is always admitted, because it is the way to repair a key with too many siblings.
        if (saw_nothing(op.seen) && !table->resolver.stamps_decide())
            if (auto why = admit_sibling(op, reading, stored)) return refuse(*why);
        if (is_outdated(op, *table, reading)) {
            // The value being restored is older than the stored entry, which is therefore replicated instead.
            op.writing.made = reading.versions.front().dot;
            return writes_.begin(turn, op, stored);
        }
        op.writing.found = reading.values > 0;
        has_seen_own = has_seen_own && all_of_actor_seen(reading, stored, dot.actor, op.seen);
    }
    const auto counter = dots_.take();
    if (!counter) {
        // No version counter is left. If a full disk prevents reserving more, another replica takes the write.
        const bool is_full = !context_.health.takes_writes(context_.catalogue.self());
        if (is_full && forwarder_.forward_unkept(turn, op, Code::no_space)) return;
        return refuse(fail(Code::overloaded, "this node's disk is too slow to reserve version counters; try again"));
    }
    dot.counter = *counter;
    Change change = stamped_change(turn, op, *table);
    change.dot = dot;
    const bool may_forget = held != nullptr && op.lookup.past && !per_key;
    if (may_forget && context_.past.has_many_actors({op.table, context_.catalogue.partition_of(op.token)}, stored))
        change.past = *op.lookup.past;
    auto entry = resolver.update(stored, change, recording_of(turn, op, *table, held));
    if (!entry) return refuse(entry.error());
    // The resolver leaves the entry as it is if it recognises the retry of a CRDT operation.
    if (op.request.given() && kit::without_records(*entry) == kit::without_records(stored))
        op.retry.may_have_seen = true;
    else if (op.may_repeat && retries_.holds_back(turn, op, found, stored))
        return;
    // Concurrent writes of merged values would soon exceed the size that can be sent between nodes.
    if (found != nullptr && op.value.size() > context_.limits.entry_bytes)
        if (auto why = admit_size(*found, entry->size())) return refuse(*why);
    if (context_.catalogue.usage().is_full(*table->table) && !change.remove)
        if (auto why = admit_to_full_table(*table, stored, *entry, turn.now.wall)) return refuse(*why);
    if (per_key) {
        if (auto opened = resolver.read(*entry, turn.now.wall, reading_); !opened) return refuse(opened.error());
        dot = newest_of(dot.actor, reading_);
    }
    note_sum(*table, turn.now.wall, *entry, reading_, op);
    context_after(op.seen, dot, has_seen_own, after_, op.written);
    op.writing.made = dot;
    op.may_repeat = false;
    writes_.begin(turn, op, *entry);
}

}  // namespace ashlar::request
