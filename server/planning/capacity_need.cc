#include "server/planning/capacity_need.h"

#include <algorithm>

#include "kit/text.h"

namespace ashlar::server {
namespace {

constexpr std::uint64_t million = 1'000'000;
/// After a removal, the traffic may use the first part of its targets. The stored data, and disks whose limit is
/// unknown, may use the second.
constexpr std::uint64_t traffic_margin_milli = 900, margin_milli = 800;

std::uint64_t rounded_up(std::uint64_t amount, std::uint64_t of) {
    return (amount + of - 1) / of;
}

/// Returns `amount` in millionths of `target`. A target of 0 calls for no nodes.
std::uint64_t share(std::uint64_t amount, std::uint64_t target) {
    return target == 0 ? 0 : amount * million / target;
}

}  // namespace

CapacityNeed::CapacityNeed(const CapacityHistory& history, const CapacityRules& rules, std::uint32_t nodes)
    : history_(history),
      rules_(rules),
      have_(std::max(history.have(), 1u)),
      nodes_(std::max<std::uint64_t>(nodes, have_)) {}

std::uint64_t CapacityNeed::disk_load_milli(const CapacitySample& load) const {
    // The operator's target replaces the learned limit, which may stem from a passing fault or from earlier disks.
    const std::uint64_t limit = rules_.disk_reads != 0 ? 0 : history_.disk_read_limit();
    return std::max(load.disk_load_milli, share(load.disk_reads, limit) / 1000);
}

std::uint64_t CapacityNeed::space_milli(const CapacitySample& load) const {
    // The fullest disk decides. For a while after nodes were added, however, it still holds what it has handed over.
    const auto& before = history_.before();
    if (!before || before->have > have_ || load.at - history_.since() > rules_.ample_for)
        return load.space_milli * have_;
    const std::uint64_t mean_milli = load.data_bytes * 1000 / std::max<std::uint64_t>(load.disk_bytes, 1);
    return std::max(load.space_milli * before->have, mean_milli * have_);
}

std::array<std::uint64_t, resource_count> CapacityNeed::demands(const CapacitySample& load) const {
    // The configured rates are per node, so scale them to a whole machine.
    const auto of_machine = [this](std::uint64_t rate) { return rate * nodes_ / have_; };
    return {share(load.load_milli, rules_.load_milli),
            std::max(share(disk_load_milli(load), rules_.load_milli),
                     share(load.disk_reads, of_machine(rules_.disk_reads))),
            share(load.slowed_milli, rules_.load_milli),
            share(load.memory_milli * have_, rules_.disk_milli),
            share(space_milli(load), rules_.disk_milli),
            share(load.requests, of_machine(rules_.requests))};
}

std::uint32_t CapacityNeed::needed(const CapacitySample& load, std::uint64_t traffic_milli,
                                   std::uint64_t data_milli) const {
    std::uint64_t out = 1;
    const auto all = demands(load);
    for (std::size_t resource = 0; resource < all.size(); ++resource) {
        const std::uint64_t part_milli =
            is_stored_data(static_cast<NodeResource>(resource)) ? data_milli : traffic_milli;
        out = std::max(out, rounded_up(all[resource], part_milli * 1000));
    }
    return static_cast<std::uint32_t>(std::min<std::uint64_t>(out, million));
}

std::uint32_t CapacityNeed::after_growth(const CapacitySample& load) const {
    const std::uint64_t with_margin = std::ranges::max(demands(load)) * 11 / 10 / million;
    return std::max(at_target(load), static_cast<std::uint32_t>(std::min(with_margin, million)));
}

std::uint32_t CapacityNeed::after_removal(const CapacitySample& load) const {
    const std::uint32_t out = needed(load, traffic_margin_milli, margin_milli);
    if (rules_.disk_reads != 0 || history_.disk_read_limit() != 0) return out;
    // Reads that do not queue now may do so on fewer disks. Those disks suffice if they would be mostly idle, or if
    // they have served the higher rate before.
    std::uint64_t disks = rounded_up(share(load.disk_active_milli, rules_.load_milli), margin_milli * 1000);
    if (const std::uint64_t proven = history_.proven_disk_reads(); proven != 0)
        disks = std::min(disks, rounded_up(load.disk_reads, proven));
    return std::max(out, static_cast<std::uint32_t>(disks));
}

NodeResource CapacityNeed::scarcest(const CapacitySample& load) const {
    const auto all = demands(load);
    return static_cast<NodeResource>(std::ranges::max_element(all) - all.begin());
}

std::string CapacityNeed::describe(const CapacitySample& load, NodeResource resource) const {
    switch (resource) {
        case NodeResource::processor:
            return kit::text(load.load_milli / have_ / 10, "% busy");
        case NodeResource::disk_reads:
            return kit::text("disks ", disk_load_milli(load) / have_ / 10, "% utilised at ", load.disk_reads / nodes_,
                             " reads/s per node");
        case NodeResource::compaction:
            return kit::text("writes delayed by compaction ", load.slowed_milli / have_ / 10, "% of the time");
        case NodeResource::memory:
            return kit::text("memory ", load.memory_milli / 10, "% full");
        case NodeResource::space:
            return kit::text("data fills ", load.space_milli / 10, "% of the fullest disk");
        case NodeResource::requests:
            break;
    }
    return kit::text(load.requests / nodes_, " req/s per node");
}

std::string CapacityNeed::use(const CapacitySample& load) const {
    std::string out = describe(load, NodeResource::processor);
    const auto add = [&](NodeResource resource, bool matters) {
        out += matters ? ", " + describe(load, resource) : "";
    };
    add(NodeResource::disk_reads, load.disk_reads / nodes_ != 0);
    add(NodeResource::compaction, load.slowed_milli != 0);
    add(NodeResource::memory, load.memory_milli != 0);
    add(NodeResource::space, load.disk_bytes != 0);
    add(NodeResource::requests, rules_.requests != 0);
    return out;
}

}  // namespace ashlar::server
