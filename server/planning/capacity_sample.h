// The use of each resource by a group of nodes, summed from their gossip entries. The code is pure.
#pragma once

#include <array>
#include <cstdint>
#include <span>

#include "wire/roster_entry.h"

namespace ashlar::server {

/// The totals of all nodes of a group, either at one moment or averaged over time. In the sums of utilisations, 1,000
/// stands for one fully used node, or machine, of average capacity.
struct CapacitySample {
    Instant at{0};
    std::uint64_t load_milli = 0;      ///< The sum of the processors' utilisations.
    std::uint64_t hot_load_milli = 0;  ///< The part of `load_milli` that hot keys cause.
    std::uint64_t requests = 0;        ///< Requests per second that the nodes serve as replicas.
    std::uint64_t hot_requests = 0;    ///< The part of `requests` that goes to hot keys.
    std::uint64_t data_bytes = 0;      ///< Sums only the nodes that report their disk size, as does `disk_bytes`.
    std::uint64_t disk_bytes = 0;
    std::uint64_t space_milli = 0;      ///< The data's share of the space that is available to it, on the fullest disk.
    std::uint64_t memory_milli = 0;     ///< The used share of its memory limit, for the fullest engine.
    std::uint64_t disk_reads = 0;       ///< Per second.
    std::uint64_t disk_load_milli = 0;  ///< The sum of the disks' utilisations.
    std::uint64_t disk_active_milli = 0;  ///< The sum of the shares of time in which a disk had a read outstanding.
    std::uint64_t median_disk_milli = 0;  ///< The utilisation of the median node's disk.
    std::uint64_t slowed_milli = 0;       ///< 1,000 for each node that delays writes so that compaction can catch up.
    std::uint64_t backlog_percent = 0;    ///< The largest compaction backlog of any node.
    bool is_whole = true;                 ///< Whether every node reported all of these figures.

    static const std::array<std::uint64_t CapacitySample::*, 14> figures;
};

inline constexpr std::array<std::uint64_t CapacitySample::*, 14> CapacitySample::figures{
    &CapacitySample::load_milli,        &CapacitySample::hot_load_milli,    &CapacitySample::requests,
    &CapacitySample::hot_requests,      &CapacitySample::data_bytes,        &CapacitySample::disk_bytes,
    &CapacitySample::memory_milli,      &CapacitySample::disk_reads,        &CapacitySample::disk_load_milli,
    &CapacitySample::disk_active_milli, &CapacitySample::median_disk_milli, &CapacitySample::slowed_milli,
    &CapacitySample::backlog_percent,   &CapacitySample::space_milli};

struct SampledNode {
    const wire::RosterEntry* entry = nullptr;  ///< Null if the node is down or unknown.
    std::uint32_t capacity = 1;
    std::uint64_t disk_free_bytes = 0;  ///< The node's share of the free space, if several nodes use one disk.
};

/// Sums the figures of `nodes`, which make up `units` nodes or machines.
CapacitySample sum_nodes(std::span<const SampledNode> nodes, std::uint32_t units, Instant now);

}  // namespace ashlar::server
