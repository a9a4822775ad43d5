#include "past_counters.h"

#include <algorithm>
#include <array>
#include <map>

#include "kit/context.h"

namespace ashlar::crdt {
namespace {

/// Returns the dot of the version that holds the summed amounts. It has the node ID 0, which no real node has. It also
/// encodes the kind of value (`facet`), because a plain counter and the counters in a map have separate sums.
Dot dot_of_sum(Facet facet, std::uint64_t epoch) {
    return Dot{Actor{NodeId{0}, static_cast<std::uint32_t>(facet), static_cast<std::uint32_t>(epoch - 1)}, 1};
}

struct Sum {
    std::map<View, std::int64_t> amounts;  ///< By the counter's path within a map.
    WallTime wall{0};
};

}  // namespace

bool sum_past(State& state, std::uint64_t epoch) {
    const auto is_summed = [epoch](const Item& item) {
        return item.typed() && kit::is_past(item.version.dot.actor, epoch);
    };
    std::array<Sum, facets> sums;
    for (const Item& item : state.items) {
        if (!is_summed(item)) continue;
        Sum& sum = sums[static_cast<std::size_t>(item.extra.facet)];
        for (const Fact& fact : item.extra.facts) {
            if (fact.kind != Kind::counter) continue;
            std::int64_t& amount = sum.amounts[fact.path];
            if (__builtin_add_overflow(amount, fact.amount, &amount)) return false;
            sum.wall = std::max(sum.wall, item.version.wall);
        }
    }
    for (Item& item : state.items)
        if (is_summed(item))
            std::erase_if(item.extra.facts, [](const Fact& fact) { return fact.kind == Kind::counter; });
    std::erase_if(state.items, [](const Item& item) { return item.typed() && item.extra.facts.empty(); });
    std::vector<Item> made;
    for (const Facet facet : {Facet::counter, Facet::map}) {
        const Sum& sum = sums[static_cast<std::size_t>(facet)];
        if (sum.amounts.empty()) continue;
        Item& item = made.emplace_back();
        item.version.dot = dot_of_sum(facet, epoch);
        item.version.wall = sum.wall;
        item.extra.facet = facet;
        for (const auto& [path, amount] : sum.amounts)
            item.extra.facts.push_back(Fact{path, Kind::counter, {}, amount});
    }
    state.items.insert(state.items.begin(), made.begin(), made.end());
    return true;
}

}  // namespace ashlar::crdt
