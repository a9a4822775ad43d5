#include "tables/past_actors.h"

#include <algorithm>
#include <utility>

#include "kit/entry_access.h"

namespace ashlar::tables {
namespace {

constexpr Duration look_pause = seconds(1);
/// New writer IDs are proposed at most once in this many tombstone grace periods, as a new epoch disturbs requests.
constexpr std::int64_t graces_between_cuts = 4;
/// The most partitions whose comparison is started at once, because each comparison polls all members.
constexpr std::size_t due_most = 64;

}  // namespace

std::uint64_t PastActors::proven(Instant now, const Place& partition) const {
    const ledger::Agreed& agreed = changes_.state().agreed;
    if (named_from_.value == 0 || agreed.ring_epoch() != epoch_) return 0;
    // The only node of a cluster holds every version, so it needs no comparison.
    if (agreed.ring.members.size() == 1 && !agreed.move.any()) return ended_before(now) ? named_from_.value : 0;
    const auto known = wanted_.find(partition);
    return known != wanted_.end() && known->second.is_proven ? named_from_.value : 0;
}

bool PastActors::has_many_actors(const Place& partition, View entry) {
    const std::uint64_t most = limits_.context_actors;
    if (kit::actors_in(entry) <= most || changes_.state().agreed.ring_epoch() != epoch_) return false;
    const std::uint64_t from = named_from_.value;
    const View context = kit::context_in(entry);
    kit::Reader in(context);
    std::uint64_t older = 0, present = 0;
    for (kit::ContextCursor at(in); at.next();)
        if (at.actor().node.value != 0) ++(at.actor().slice < from ? older : present);
    if (older == 0 || kit::past_of(context) >= from) {
        wants_cut_ = wants_cut_ || present > most / 2;
        return false;
    }
    if (wanted_.size() < wanted_most) wanted_.emplace(partition, Wanted{});
    return true;
}

std::vector<PastActors::Place> PastActors::pick_due(Instant now) {
    std::vector<Place> out;
    if (!ended_before(now)) return out;
    for (auto& [place, wanted] : wanted_) {
        if (out.size() == due_most) break;
        if (wanted.is_proven || now < wanted.next) continue;
        wanted.next = now + limits_.tombstone_grace;
        out.push_back(place);
    }
    return out;
}

void PastActors::note_proof(const Place& partition, Instant began) {
    const auto known = wanted_.find(partition);
    if (known != wanted_.end() && ended_before(began)) known->second.is_proven = true;
}

/// Whether all writes under writer IDs (actors) from before `named_from_` had finished at `moment`.
bool PastActors::ended_before(Instant moment) const {
    return followed_ != port::never && followed_ + limits_.tombstone_grace <= moment;
}

bool PastActors::should_propose_epoch(const port::Turn& turn) {
    if (!wants_cut_ || turn.now.steady < cut_at_ || changes_.state().agreed.move.any()) return false;
    if (named_from_.value != 0 && followed_ == port::never) return false;
    wants_cut_ = false;
    cut_at_ = turn.now.steady + Duration{limits_.tombstone_grace.us * graces_between_cuts};
    return true;
}

/// Whether all members have reached the epoch of the new writer IDs. Leaving members count, since they may still write.
bool PastActors::all_follow() const {
    const ledger::Agreed& agreed = changes_.state().agreed;
    return std::ranges::all_of(agreed.members(), [&](const Member& member) {
        if (member.node == changes_.state().node) return true;
        const wire::RosterEntry* entry = members_.entry(member.node);
        return entry != nullptr && entry->epoch >= agreed.named_from;
    });
}

void PastActors::pump(const port::Turn& turn) {
    const ledger::Agreed& agreed = changes_.state().agreed;
    // A new ring may have different partition boundaries.
    if (std::exchange(epoch_, agreed.ring_epoch()) != agreed.ring_epoch()) wanted_.clear();
    if (agreed.named_from != named_from_) {
        named_from_ = agreed.named_from;
        followed_ = port::never;
        cut_at_ = turn.now.steady + Duration{limits_.tombstone_grace.us * graces_between_cuts};
    }
    if (named_from_.value == 0 || followed_ != port::never || turn.now.steady < look_at_) return;
    look_at_ = turn.now.steady + look_pause;
    // During rebalancing, nodes outside the new ring may still write, so the check waits until it has ended.
    if (!agreed.move.any() && all_follow()) followed_ = turn.now.steady;
}

}  // namespace ashlar::tables
