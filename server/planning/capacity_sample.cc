#include "server/planning/capacity_sample.h"

#include <algorithm>
#include <vector>

namespace ashlar::server {
namespace {

/// Bounds a fraction that another node has reported.
std::uint64_t fraction(std::uint32_t milli) {
    return std::min(milli, 1000u);
}

/// A disk that serves reads in parallel is active long before they queue, and a nearly idle disk can have a few reads
/// that queue. It is therefore only as busy as the smaller of the two fractions.
std::uint64_t disk_utilisation(const wire::ResourceUse& use) {
    return fraction(std::min(use.disk_active_milli, use.disk_queued_milli));
}

}  // namespace

CapacitySample sum_nodes(std::span<const SampledNode> nodes, std::uint32_t units, Instant now) {
    CapacitySample out;
    out.at = now;
    std::uint64_t capacity = 0;
    std::vector<std::uint64_t> disks;
    for (const SampledNode& node : nodes) {
        capacity += node.capacity;
        const wire::RosterEntry* entry = node.entry;
        out.is_whole = out.is_whole && entry != nullptr && entry->busy_milli != 0 && entry->resources.is_reported;
        if (entry == nullptr) continue;
        const wire::ResourceUse& use = entry->resources;
        const std::uint64_t weight = std::max(node.capacity, 1u);
        const std::uint64_t hot_milli =
            fraction(entry->hot_key.share_milli) * fraction(entry->hot_key.load_milli) / 1000;
        out.load_milli += fraction(entry->busy_milli) * weight;
        out.hot_load_milli += fraction(entry->busy_milli) * weight * hot_milli / 1000;
        out.requests += entry->requests;
        out.hot_requests += entry->requests * hot_milli / 1000;
        out.memory_milli = std::max(out.memory_milli, fraction(use.memory_milli));
        out.disk_reads += use.disk_reads;
        out.disk_load_milli += disks.emplace_back(disk_utilisation(use)) * weight;
        out.disk_active_milli += fraction(use.disk_active_milli) * weight;
        // More nodes could not share the writes to a single key.
        out.slowed_milli += use.slowdown_percent != 0 && !use.has_hot_writes ? 1000 * weight : 0;
        out.backlog_percent = std::max<std::uint64_t>(out.backlog_percent, use.backlog_percent);
        if (!entry->reports_free_space()) continue;
        out.data_bytes += entry->data_bytes;
        const std::uint64_t disk_bytes = entry->data_bytes + node.disk_free_bytes;
        out.disk_bytes += disk_bytes;
        out.space_milli = std::max(out.space_milli, entry->data_bytes * 1000 / std::max<std::uint64_t>(disk_bytes, 1));
    }
    for (std::uint64_t* sum :
         {&out.load_milli, &out.hot_load_milli, &out.disk_load_milli, &out.disk_active_milli, &out.slowed_milli})
        *sum = *sum * units / std::max<std::uint64_t>(capacity, 1);
    std::ranges::sort(disks);
    if (!disks.empty()) out.median_disk_milli = disks[(disks.size() - 1) / 2];
    return out;
}

}  // namespace ashlar::server
