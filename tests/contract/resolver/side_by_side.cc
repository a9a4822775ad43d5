#include "side_by_side.h"

#include <algorithm>

#include "values.h"

namespace ashlar::contract {

namespace {

/// Returns an entry that holds only the tombstone of `removal`. It first writes a dummy value to remove.
Result<Bytes> removed_alone(const ConflictResolver& resolver, Change removal) {
    const std::string value = Values::written("to be removed");
    Change before = removal;
    before.remove = false;
    before.value = value;
    before.dot = Dot{Actor{NodeId{~removal.dot.actor.node.value}, 1, removal.dot.actor.slice}, removal.dot.counter};
    before.wall.us -= 1;
    Result<Bytes> held = resolver.update({}, before);
    if (!held) return held;
    Reading reading;
    if (auto opened = resolver.read(*held, removal.wall, reading); !opened) return opened.error();
    removal.context = reading.context;
    return resolver.update(*held, removal);
}

Result<bool> shows_only(const ConflictResolver& resolver, View first, View second) {
    Change change;
    change.value = first;
    change.dot = Dot{Actor{NodeId{1}, 1, 0}, 1};
    change.wall = WallTime{1000};
    const Result<Bytes> held = resolver.update({}, change);
    if (!held) return held.error();
    change.value = second;
    change.dot.counter = 2;
    change.wall = WallTime{2000};
    const Result<Bytes> made = resolver.update(*held, change);
    if (!made) return made.error();
    Reading reading;
    if (auto opened = resolver.read(*made, change.wall, reading); !opened) return opened.error();
    return reading.values == 1 && reading.versions[0].value == second;
}

}  // namespace

Result<Bytes> side_by_side(const ConflictResolver& resolver, std::uint64_t capabilities, std::vector<Change> writes) {
    std::sort(writes.begin(), writes.end(), [](const Change& a, const Change& b) { return a.dot < b.dot; });
    Bytes all;
    std::uint32_t place = 0;
    for (Change& write : writes) {
        write.context = {};
        write.complete_through = 0;
        // With per-key counters, every write to an empty entry gets the counter 1, so each write needs a different
        // writer ID to get a distinct dot.
        if ((capabilities & per_key_counters) != 0) write.dot.actor.slice = write.dot.actor.slice * 1000 + ++place;
        Result<Bytes> made = write.remove ? removed_alone(resolver, write) : resolver.update({}, write);
        if (made && !all.empty()) made = resolver.join(all, *made);
        if (!made) return made;
        all = std::move(*made);
    }
    return all;
}

bool blind_puts_replace(const ConflictResolver& resolver, std::uint64_t capabilities) {
    Change blind;
    blind.dot = Dot{Actor{NodeId{1}, 1, 0}, 1};
    if ((capabilities & merges_blind_writes) == 0 || !resolver.needs_held(blind)) return false;
    const std::string a = Values::written("a"), b = Values::written("b");
    const Result<bool> smaller = shows_only(resolver, b, a), greater = shows_only(resolver, a, b);
    return smaller && *smaller && greater && *greater;
}

}  // namespace ashlar::contract
