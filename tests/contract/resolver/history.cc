#include "history.h"

#include <algorithm>
#include <tuple>

#include "kit/entry.h"
#include "kit/text.h"
#include "side_by_side.h"
#include "values.h"

namespace ashlar::contract {

History::History(const ConflictResolver& resolver, std::uint64_t capabilities, Rule rule, std::uint64_t seed,
                 int replicas)
    : resolver_(resolver),
      capabilities_(capabilities),
      blind_puts_replace_(blind_puts_replace(resolver, capabilities)),
      rule_(rule),
      random_(seed),
      copies_(static_cast<std::size_t>(replicas)) {}

void History::step() {
    now_ += 1 + static_cast<std::int64_t>(random_.below(5));
    if ((capabilities_ & per_key_counters) == 0 && random_.one_in(30)) begin_epoch();
    const std::size_t one = random_.below(copies_.size()), other = random_.below(copies_.size());
    switch (random_.below(10)) {
        case 0:
        case 1:
        case 2:
            write(static_cast<int>(one));
            break;
        case 3:
        case 4:
        case 5:
            if (!under_way_.empty()) deliver(random_.below(under_way_.size()));
            break;
        case 6:
            absorb(copies_[one], Copy(copies_[other]));
            break;
        case 7:
        case 8: {
            Reading reading;
            if (copies_[one].entry.empty() || !resolver_.read(copies_[one].entry, WallTime{now_}, reading)) break;
            reads_.push_back({reading.context, copies_[one].seen});
            break;
        }
        default: {
            now_ += 40;
            if (copies_[one].entry.empty()) break;
            Result<Bytes> settled = resolver_.settle(copies_[one].entry, Keep{WallTime{now_}, WallTime{0}});
            if (!settled || settled->empty()) return complain("settle() failed or dropped an entry");
            copies_[one].entry = *settled;
            compare(copies_[one]);
        }
    }
}

void History::begin_epoch() {
    while (!under_way_.empty()) deliver(0);
    exchange();
    epoch_ += 1 + static_cast<std::uint32_t>(random_.below(3));
}

void History::exchange() {
    for (std::size_t round = 0; round < 2; ++round)
        for (Copy& into : copies_)
            for (const Copy& from : copies_) absorb(into, Copy(from));
}

void History::write(int replica) {
    Fact fact;
    const int id = static_cast<int>(facts_.size());
    const Seen seen = reads_.empty() || random_.one_in(3)
                          ? Seen{}
                          : reads_[reads_.size() - 1 - random_.below(std::min<std::size_t>(reads_.size(), 6))];
    fact.remove = !seen.context.empty() && random_.one_in(4);
    fact.value = Values::written(kit::text("write ", id));
    const bool sees_held = resolver_.needs_held(change_for(fact, seen.context, replica, false)) ||
                           (!merges() && random_.one_in(4));  // it is at hand
    Copy& own = copies_[static_cast<std::size_t>(replica)];
    const Copy base = sees_held ? own : Copy{};
    fact.wall = stamp_of(replica, seen.seen, base.seen);
    if (!fact.remove && random_.one_in(4))
        fact.expires = WallTime{now_ + static_cast<std::int64_t>(random_.below(60)) + 1};
    fact.dot = Dot{Actor{NodeId{static_cast<std::uint64_t>(replica) + 1}, 1, epoch_}, 1};
    if (epoch_ != 0 && random_.one_in(2)) fact.past = epoch_;
    for (const Fact& f : facts_)
        if (f.dot.actor == fact.dot.actor) fact.dot.counter = f.dot.counter + 1 + random_.below(3);
    facts_.push_back(fact);

    const Change change = change_for(fact, seen.context, replica, sees_held);
    Result<Bytes> made = resolver_.update(base.entry, change);
    if (!made) return complain("update: " + made.error().detail);
    Copy next{*made, base.seen, base.live};
    if (blind_puts_replace_ && seen.context.empty()) next.live.clear();
    for (int gone : seen.seen) next.live.erase(gone);
    next.seen.insert(seen.seen.begin(), seen.seen.end());
    next.seen.insert(id);
    next.live.insert(id);
    pool_.push_back(next.entry);
    if (!base.entry.empty()) {
        Result<Bytes> joined = resolver_.join(base.entry, next.entry);
        if (!joined || *joined != next.entry) complain("joining an update with its original entry changed it");
    }
    for (int to = 0; to < static_cast<int>(copies_.size()); ++to)
        if (to != replica && !random_.one_in(4)) under_way_.push_back({to, next});
    // A blind write may take its time to reach even its own node; a causal one is made on what that holds.
    if (!sees_held && random_.one_in(3))
        under_way_.push_back({replica, next});
    else
        absorb(own, next);
}

/// Clocks differ; where stamps decide, a write is stamped after all it has seen. No two stamps are the same.
WallTime History::stamp_of(int replica, const std::set<int>& seen, const std::set<int>& held) const {
    constexpr std::int64_t apart = 64;
    std::int64_t at = now_ + replica * 3;
    for (const std::set<int>* known : {&seen, &held})
        for (int id : *known)
            if (merges()) at = std::max(at, facts_[static_cast<std::size_t>(id)].wall.us / apart + 1);
    return WallTime{at * apart + static_cast<std::int64_t>(facts_.size()) % apart};
}

Change History::change_for(const Fact& fact, View context, int replica, bool sees_held) const {
    Change change;
    change.remove = fact.remove;
    change.value = fact.remove ? View() : View(fact.value);
    change.context = context;
    change.dot = fact.dot;
    change.wall = fact.wall;
    change.expires = fact.expires;
    if (!sees_held) return change;
    change.past = fact.past;
    change.complete_through = fact.dot.counter - 1;
    for (const Message& m : under_way_)
        for (int id : m.copy.live) {
            const Dot& dot = facts_[static_cast<std::size_t>(id)].dot;
            if (m.to == replica && dot.actor == fact.dot.actor)
                change.complete_through = std::min(change.complete_through, dot.counter - 1);
        }
    return change;
}

void History::absorb(Copy& into, const Copy& from) {
    if (from.entry.empty()) return;
    if (into.entry.empty()) {
        into = from;
    } else {
        Result<Bytes> joined = resolver_.join(into.entry, from.entry);
        if (!joined) return complain("join: " + joined.error().detail);
        into.entry = *joined;
        std::set<int> live;
        for (int id : into.live)
            if (from.live.contains(id) || !from.seen.contains(id)) live.insert(id);
        for (int id : from.live)
            if (!into.seen.contains(id)) live.insert(id);
        into.live = live;
        into.seen.insert(from.seen.begin(), from.seen.end());
    }
    pool_.push_back(into.entry);
    compare(into);
}

void History::deliver(std::size_t message) {
    const Message taken = under_way_[message];
    under_way_.erase(under_way_.begin() + static_cast<std::ptrdiff_t>(message));
    absorb(copies_[static_cast<std::size_t>(taken.to)], taken.copy);
}

std::set<std::string> History::wanted(const std::set<int>& live) {
    if (rule_ == Rule::its_own) return wanted_of_its_own(live);
    std::set<std::string> out;
    const Fact* last = nullptr;
    for (int id : live) {
        const Fact& fact = facts_[static_cast<std::size_t>(id)];
        if (shows(fact)) out.insert(fact.value);
        if (last == nullptr || last->wall < fact.wall) last = &fact;
    }
    if (rule_ == Rule::latest && last != nullptr) out = shows(*last) ? std::set{last->value} : std::set<std::string>{};
    return out;
}

std::set<std::string> History::wanted_of_its_own(const std::set<int>& live) {
    std::vector<Change> writes;
    std::set<std::string> out;
    for (int id : live) {
        const Fact& fact = facts_[static_cast<std::size_t>(id)];
        if (!fact.remove || merges()) writes.push_back(change_for(fact, {}, 0, false));
        if (shows(fact)) out.insert(fact.value);
    }
    if (writes.size() < 2) return out;
    Reading reading;
    const Result<Bytes> all = side_by_side(resolver_, capabilities_, writes);
    if (!all || !resolver_.read(*all, WallTime{now_}, reading)) {
        complain("concurrent writes cannot be joined");
        return out;
    }
    out.clear();
    for (std::size_t i = 0; i < reading.values; ++i) out.emplace(reading.versions[i].value);
    return out;
}

void History::compare(const Copy& copy) {
    Reading reading;
    if (!resolver_.check(copy.entry)) complain("check() rejects an entry that the resolver created");
    if (!kit::is_entry(copy.entry)) complain("an entry does not have the format defined in kit/entry.h");
    if (!resolver_.read(copy.entry, WallTime{now_}, reading)) return complain("an entry cannot be read");
    if (reading.truncated && rule_ != Rule::superset) return;  // what was replaced may be back, and hide the rest
    std::set<std::string> shown;
    for (std::size_t i = 0; i < reading.values; ++i) shown.emplace(reading.versions[i].value);
    const std::set<std::string> right = wanted(copy.live);
    for (const std::string& value : right)
        if (!shown.contains(value)) complain(kit::text("'", value, "' was lost"));
    for (const std::string& value : shown)
        if (rule_ != Rule::superset && !right.contains(value)) complain(kit::text("'", value, "' reappeared"));
}

bool History::converge() {
    while (!under_way_.empty()) deliver(0);
    exchange();
    for (Copy& copy : copies_) {  // one moment for all: some may have settled and others not
        if (copy.entry.empty()) continue;
        Result<Bytes> settled = resolver_.settle(copy.entry, Keep{WallTime{now_}, WallTime{0}});
        if (settled) copy.entry = *settled;
        compare(copy);
    }
    return std::all_of(copies_.begin(), copies_.end(), [&](const Copy& c) { return c.entry == copies_[0].entry; });
}

}  // namespace ashlar::contract
