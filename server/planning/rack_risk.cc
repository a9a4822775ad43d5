#include "server/planning/rack_risk.h"

#include <algorithm>

#include "kit/text.h"
#include "ring/rack_plan.h"

namespace ashlar::server {
namespace {

/// The risk is reported only if the share of affected keys grows by this many parts per million. Less may be random.
constexpr std::uint32_t more_least = 20'000;

/// Formats parts per million, for example 123456 as "12.3%".
std::string percent_of(std::uint32_t ppm) {
    const std::uint32_t tenths = (ppm + 500) / 1000;
    return kit::text(tenths / 10, ".", tenths % 10, "%");
}

}  // namespace

Result<void> check_rack_spread(const balance::PlacedTables& now, const balance::PlacedTables& then,
                               const std::vector<std::string>& allowed) {
    if (std::ranges::count(allowed, "fewer-racks") != 0) return {};
    std::vector<Replication> seen;
    for (const port::Table& table : then.tables) {
        const auto before = std::ranges::find(now.tables, table.id, &port::Table::id);
        if (before == now.tables.end() || std::ranges::count(seen, table.replication) != 0) continue;
        seen.push_back(table.replication);
        const std::uint32_t crowded = ring::crowded_ppm(*then.lists(table.replication), &now.ring);
        if (crowded < more_least) continue;
        const std::uint32_t today = ring::crowded_ppm(*now.lists(before->replication), &then.ring);
        if (crowded < today + more_least) continue;
        return fail(
            Code::invalid_request,
            kit::text(percent_of(crowded), " of the keys of table '", table.name,
                      "' would have two replicas in one rack and none in another (currently ", percent_of(today),
                      "), so one rack failure would lose both. Add nodes to the smaller racks first or in the same "
                      "plan, or add --allow fewer-racks to proceed anyway"));
    }
    return {};
}

}  // namespace ashlar::server
