// Coordinator: reads the stored entry if it matters, makes a new version with its dot, and has the owners store it.
#include <algorithm>
#include <charconv>

#include "ashlar/plugin.h"
#include "kit/context.h"
#include "kit/entry.h"
#include "kit/text.h"
#include "request/coordinator/coordinator.h"
#include "request/coordinator/request_errors.h"
#include "request/versions/client_context.h"
#include "wire/frame.h"

namespace ashlar::request {
namespace {

/// Puts without a context do not wait for the disk to read the stored entry, except one after so many that did not. So
/// keys that are only written that way still reach limits.siblings_refuse.
constexpr std::uint32_t unseen_puts_most = 15;
/// For the key, the context, and what each version has beside its value.
constexpr std::uint64_t entry_head_room = 64 * 1024;
constexpr std::size_t counter_bytes_max = 4096;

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

/// Whether a value that is stored again, by somebody who has seen nothing, is older than a version or a removal there.
/// Where stamps decide, they do.
bool is_outdated(const Operation& op, const tables::ServedTable& table, const Reading& held) {
    return op.written_at.us != 0 && saw_nothing(op.seen) && !table.resolver.stamps_decide() &&
           tables::latest_of(held) > op.written_at;
}

/// Whether the writer has seen all stored versions of this actor. A reading shows only one version of a write that two
/// coordinators applied, so the stored entry is searched too: replacing the hidden version would remove the write.
bool all_of_actor_seen(const Reading& reading, View held, const Actor& actor, View seen) {
    const auto is_unseen = [&](const Dot& dot) { return dot.actor == actor && !kit::context_holds(seen, dot); };
    if (std::ranges::any_of(reading.versions, is_unseen, &Version::dot)) return false;
    kit::EntryWalk walk(kit::without_records(held));
    for (kit::StoredVersion version; walk.next(version);)
        if (is_unseen(version.dot)) return false;
    return true;
}

/// Whether a put has seen exactly what is held, as the usual one has that brings a context. Then nothing that is held
/// can speak against it, and it need not be opened.
bool has_seen_all(const Operation& op, const tables::ServedTable& table, View held) {
    const bool plain = op.call == port::Call::put && !op.request.given() && !table.resolver.stamps_decide();
    return plain && !saw_nothing(op.seen) && kit::EntryWalk(kit::without_records(held)).context() == View(op.seen);
}

/// What a counter shows; nothing: the value is none, or holds more.
std::optional<std::int64_t> sum_of(const Reading& reading) {
    for (const Version& version : reading.versions) {
        std::int64_t sum = 0;
        const char* end = version.value.data() + version.value.size();
        if (version.kind == VersionKind::value && version.value_kind == "counter" &&
            std::from_chars(version.value.data(), end, sum).ptr == end)
            return sum;
    }
    return std::nullopt;
}

/// A resolver that counts per key has chosen the dot itself: the newest of this actor.
Dot newest_of(const Actor& actor, const Reading& reading) {
    Dot newest{actor, 0};
    for (const Version& version : reading.versions) {
        if (version.dot.actor == actor) newest.counter = std::max(newest.counter, version.dot.counter);
    }
    return newest;
}

}  // namespace

bool Coordinator::alone(const Operation& op) const {
    return context_.catalogue.at(op.table).placement->writers(op.token).nodes.size() == 1;
}

/// Whether this node holds every version of the key that its present actor has made. An owner does, since it stores its
/// own copy first, and begins another actor when it becomes one.
bool Coordinator::holds_own(const Operation& op) const {
    tables::ServedTable* table = context_.catalogue.find(op.table);
    return table != nullptr && context_.catalogue.is_read_here(*table, op.token);
}

void Coordinator::find_held(const port::Turn& turn, base::SlotId id, const View* own) {
    Operation& op = ops_.at(id);
    tables::ServedTable* table = context_.catalogue.find(op.table);
    if (table == nullptr) return refuse(turn, id, table_dropped());
    op.lookup.seen_at = 0;
    bool needs = table->resolver.resolver->needs_held(change_of(op, turn.now)) ||
                 (table->resolver.stamps_decide() && context_.stamps.knows_stamps_ahead(turn.now.wall));
    bool blind = !op.has_context;
    bool removes = op.call == port::Call::remove;
    const bool named = op.may_be_made();
    const bool entries_to_read = op.writing.again || op.forwarding.only_finishes;
    if (!needs && !blind && !removes && !named && !entries_to_read) return make_version(turn, id, nullptr);
    // After a restart, after many other requests, or if another node served it, only the stored entry tells whether
    // this request id was served.
    const Instant window{turn.now.steady.us - context_.limits.tombstone_grace.us};
    const bool id_forgotten = named && !recent_.knows_all_since(window);
    // A remove answers whether there was a value.
    bool must = needs || removes || op.written_at.us != 0 || entries_to_read || id_forgotten ||
                unseen_puts_ >= unseen_puts_most || crowded_.has(op.table, op.key);
    op.lookup.complete_through = holds_own(op) ? dots_.last() : 0;
    op.lookup.past.reset();
    if (context_.catalogue.answers_for(*table, TokenRange{op.token, op.token}))
        op.lookup.past = context_.past.proven(turn.now.steady, {op.table, context_.catalogue.partition_of(op.token)});
    op.stage = Stage::looking_up;
    op.lookup.seen_at = engine_.applied();
    if (own != nullptr) {
        unseen_puts_ = 0;
        return make_version(turn, id, own, true);
    }
    auto answer = replica_.read(turn, LocalRead{id, EntryKey{op.token, op.table, op.key}, must, true, op.deadline});
    if (must) unseen_puts_ = 0;
    if (answer) return take_held(turn, id, *answer);
    if (must) return;
    ++unseen_puts_;
    op.lookup.seen_at = 0;
    op.lookup.complete_through = 0;
    make_version(turn, id, nullptr);
}

void Coordinator::take_held(const port::Turn& turn, base::SlotId id, const LocalReadResult& answer) {
    if (!answer.ok) return refuse(turn, id, answer.error);
    if (ops_.at(id).writing.again) return send_again(turn, id, answer.entry);
    if (ops_.at(id).forwarding.only_finishes) return finish_held(turn, id, answer.entry);
    make_version(turn, id, &answer.entry);
}

/// reading_ shows what is held.
bool Coordinator::admit_held(const port::Turn& turn, base::SlotId id, View held) {
    Operation& op = ops_.at(id);
    const tables::ServedTable& table = context_.catalogue.at(op.table);
    const tables::LoadedResolver& resolver = table.resolver;
    if (same_write(turn, id, reading_, held)) return false;
    observe_stamps(turn, op, table);
    // A put with a context replaces siblings, so it is the way out for a key that has too many.
    if (!saw_nothing(op.seen) || resolver.stamps_decide()) return true;
    if (reading_.values + 1 >= context_.limits.siblings_warn) crowded_.note(op.table, op.key);
    if (reading_.values >= context_.limits.siblings_refuse) {
        refuse(turn, id,
               fail(Code::invalid_request,
                    kit::text("the key has ", reading_.values, " siblings, and the limit is ",
                              context_.limits.siblings_refuse,
                              " (limits.siblings_refuse): read the key, then write it with the returned context")));
        return false;
    }
    if (held.size() + op.value.size() + entry_head_room > wire::entry_bytes_max) {
        refuse(
            turn, id,
            fail(Code::invalid_request,
                 kit::text(
                     "the key has ", reading_.values, " siblings totalling ", held.size(), " bytes, over the limit of ",
                     wire::entry_bytes_max,
                     " bytes that can be sent between nodes: read the key, then write it with the returned context")));
        return false;
    }
    if (reading_.values + 1 >= context_.limits.siblings_warn) counters_.siblings_warned.add();
    return true;
}

/// Only who incremented a counter wants to know more than the context, and counters are small.
void Coordinator::note_sum(const port::Turn& turn, Operation& op, View entry) {
    const tables::ServedTable& table = context_.catalogue.at(op.table);
    if (is_operation(table, op) && entry.size() <= counter_bytes_max &&
        table.resolver.resolver->read(entry, turn.now.wall, reading_))
        op.writing.sum = sum_of(reading_);
}

void Coordinator::make_version(const port::Turn& turn, base::SlotId id, const View* held, bool is_open) {
    Operation& op = ops_.at(id);
    tables::ServedTable* table = context_.catalogue.find(op.table);
    if (table == nullptr) return refuse(turn, id, table_dropped());
    const tables::DeduplicatingResolver& resolver = *table->resolver.resolver;
    bool per_key = (table->resolver.capabilities & per_key_counters) != 0;
    Dot dot{dots_.actor(per_key), 0};
    // A counter per key could repeat a dot on a node that does not hold all versions it made.
    if (per_key && !holds_own(op))
        return refuse(turn, id,
                      fail(Code::unavailable,
                           "this node is still rebuilding the key, and the table's conflict resolver needs all its "
                           "versions to number a new one; try again"));
    bool all = held != nullptr && holds_own(op);
    if (held != nullptr && !held->empty() && (is_open || !has_seen_all(op, *table, *held))) {
        if (!is_open) {
            if (auto opened = resolver.read(*held, turn.now.wall, reading_); !opened)
                return refuse(turn, id, opened.error());
        }
        if (!admit_held(turn, id, *held)) return;
        if (is_outdated(op, *table, reading_)) {
            // What is held is sent on in its place, and the writer gets a context that covers nothing.
            op.writing.made = reading_.versions.front().dot;
            return ask_writes(turn, id, *held);
        }
        op.writing.found = reading_.values > 0;
        all = all && all_of_actor_seen(reading_, *held, dot.actor, op.seen);
    }
    auto counter = dots_.take();
    if (!counter) {
        // A full disk has no room for the lease of further counters either.
        const bool is_full = !context_.health.takes_writes(context_.catalogue.self());
        if (is_full && forwarder_.forward_unkept(turn, id, Code::no_space)) return;
        return refuse(turn, id,
                      fail(Code::overloaded, "this node's disk is too slow to reserve version counters; try again"));
    }
    dot.counter = *counter;
    Change change = change_of(op, turn.now);
    change.dot = dot;
    const bool may_forget = held != nullptr && op.lookup.past && !per_key;
    if (may_forget && context_.past.names_many({op.table, context_.catalogue.partition_of(op.token)}, *held))
        change.past = *op.lookup.past;
    if (const WallTime least = context_.catalogue.tombstones_from();
        change.remove && op.written_at.us == 0 && change.wall < least) {
        change.wall = least;
        if (table->resolver.stamps_decide()) op.stamp = std::max(op.stamp, least);
    }
    if (table->resolver.stamps_decide()) {
        op.stamp = op.written_at.us != 0 ? op.written_at : context_.stamps.next(turn.now.wall, op.stamp);
        change.wall = op.stamp;
    }
    auto entry = resolver.update(held != nullptr ? *held : View{}, change, recording_of(turn, op, *table, held));
    if (!entry) return refuse(turn, id, entry.error());
    if (per_key) {
        if (auto opened = resolver.read(*entry, turn.now.wall, reading_); !opened)
            return refuse(turn, id, opened.error());
        dot = newest_of(dot.actor, reading_);
    }
    note_sum(turn, op, *entry);
    context_after(op.seen, dot, all, after_, op.written);
    op.writing.made = dot;
    ask_writes(turn, id, *entry);
}

void Coordinator::ask_writes(const port::Turn& turn, base::SlotId id, View entry) {
    Operation& op = ops_.at(id);
    tables::ServedTable* table = context_.catalogue.find(op.table);
    if (table == nullptr) return refuse(turn, id, table_dropped());
    if (auto chosen = writes_.begin(turn, op, *table, entry); !chosen) return refuse(turn, id, chosen.error());
    // This node's own copy first: it must hold every version that it names, so if it cannot store the write, another
    // owner coordinates it. A touch names no version, and goes on with the other replicas.
    const auto kept = writes_.write_here(turn, op, entry);
    if (!kept && !op.is_touching()) {
        if (!forwarder_.forward_unkept(turn, id, kept.error().code)) refuse(turn, id, kept.error());
        return;
    }
    writes_.write_to_others(turn, op);
    if (!kept) writes_.replace_own_copy(turn, op, kept.error());
    conclude_write(turn, id);
}

/// The write is stored already, and this node is the only one to store it.
void Coordinator::confirm(const port::Turn& turn, base::SlotId id, Sequence sequence) {
    Operation& op = ops_.at(id);
    auto answer = writes_.confirm(turn, op, context_.catalogue.at(op.table), sequence);
    if (answer) take_write(turn, id, context_.catalogue.self(), *answer);
}

void Coordinator::take_write(const port::Turn& turn, base::SlotId id, NodeId from, const LocalWriteResult& answer) {
    if (writes_.take(turn, ops_.at(id), from, answer)) conclude_write(turn, id);
}

/// Replies when enough replicas have answered, refuses when there cannot be enough, and ends when all have answered.
void Coordinator::conclude_write(const port::Turn& turn, base::SlotId id) {
    const Operation& op = ops_.at(id);
    if (!op.answered && op.quorum.enough()) {
        if (op.is_touching()) return end_touch(turn, id, true);
        replies_.send_written(turn, op);
        return answered(turn, id);
    }
    if (!op.answered && op.quorum.impossible({})) return refuse(turn, id, too_few(op, "accepted the write"));
    if (op.answered && !op.awaits_replicas()) finish(turn, id);
}

void Coordinator::write_done(const port::Turn& turn, base::SlotId name, const LocalWriteResult& answer) {
    if (ops_.find(name) != nullptr) take_write(turn, name, context_.catalogue.self(), answer);
}

}  // namespace ashlar::request
