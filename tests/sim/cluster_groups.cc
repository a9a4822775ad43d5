// Cluster: tables whose keys are in groups, clients that list them and touch values, and in the end: a list equals the
// gets.
#include <algorithm>

#include "ashlar/plugin.h"
#include "cluster.h"
#include "kit/text.h"

namespace ashlar::sim {

void Cluster::draw_groups(SeededRandom random) {
    swarm_.key_shape = KeyShape::grouped;
    swarm_.keys = std::max(swarm_.keys, 10u);
    swarm_.groups = static_cast<std::uint32_t>(1 + random.below(5));
    swarm_.list = 2 + random.below(10);
    const std::uint64_t touch = 5 + random.below(20);
    if ((capabilities_of(PluginKind::conflict_resolver, plan_.recipe.resolver) & prefers_later_expiry) != 0)
        swarm_.touch = touch;
    swarm_.with_ttl = 200'000 + random.below(700'000);
    // So few that groups are repaired key by key, and named in gossip.
    swarm_.limits.keys_fetched_whole = 1;
    swarm_.limits.group_keys_warn = 4;
    // Older members refuse such tables, and so does a partitioner that keeps the order. Its lists work in any table.
    const bool may_group = storm_.older == 0 && !storm_.ordered;
    Terms own = draw_terms(storm_, random);
    own.ttl = Duration{0};
    crowd_ = {SteadyTable{"groups", Terms{storm_.owners()}, may_group}, SteadyTable{"own-groups", own, may_group}};
    storm_.tables = crowd_.size();
}

void Cluster::compare_lists() {
    for (const SteadyTable& table : town_->tables)
        for (std::uint32_t group = 0; group < swarm_.groups && !wrong(); ++group)
            compare_list(table.name, kit::text("g", group, "/"), random_.one_in(2));
}

/// One machine is asked for all, so that one clock says what has expired. What expires meanwhile is not compared.
void Cluster::compare_list(const std::string& table, const Bytes& prefix, bool reverse) {
    const std::size_t at = random_.below(serving().size());
    const auto gets = [&] {
        std::map<Bytes, std::vector<Bytes>> out;
        for (std::uint32_t i = 0; i < swarm_.keys && !wrong(); ++i)
            if (const Bytes key = swarm_.key(i); key.starts_with(prefix))
                out[key] = read_from(Place{table + "/" + key, table, key}, at, Consistency{Level::all, 0});
        return out;
    };
    const auto before = gets();
    OwnedOrder order;
    order.call = port::Call::scan;
    order.table = table;
    order.prefix = prefix;
    order.reverse = reverse;
    order.consistency = Consistency{Level::all, 0};
    std::map<Bytes, std::vector<Bytes>> listed;
    for (bool more = true; more && !wrong();) {
        const OwnedAnswer page = ask(*serving()[at]->machine, order);
        if (page.kind != OwnedAnswer::Kind::reply)
            return complain("a list fails after the faults have ended: " + page.failure.error.detail);
        for (const OwnedAnswer::One& item : page.items) std::ranges::sort(listed[item.key] = item.values);
        more = order.has_page = page.has_page;
        order.page = page.page;
    }
    for (const auto& [key, values] : gets())
        if (!wrong() && before.at(key) == values && listed[key] != values)
            complain(kit::text("a list does not equal the gets: key ", table, "/", key, " has ", values.size(),
                               " values, and ", listed[key].size(), " in the list"));
}

}  // namespace ashlar::sim
