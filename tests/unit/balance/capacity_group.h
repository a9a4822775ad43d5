// A data centre named `east` for the tests of the capacity advice. A test sets the figures of its nodes, and pass()
// records them in the history as time advances.
#pragma once

#include <gtest/gtest.h>

#include "server/planning/capacity_advice.h"

namespace ashlar::balance {

using AdviceState = server::CapacityAdvice::State;
inline constexpr std::uint64_t gigabyte = 1'000'000'000;

struct AdvisedGroup {
    explicit AdvisedGroup(std::uint32_t count, std::uint64_t data = 10 * gigabyte) {
        group.datacentre = "east";
        group.replicas = 3;
        for (std::uint32_t i = 1; i <= count; ++i) add(data);
    }
    server::CapacityNode& add(std::uint64_t data = 10 * gigabyte) {
        server::CapacityNode& node = group.nodes.emplace_back();
        node.name = "n" + std::to_string(group.nodes.size());
        node.busy_milli = 400;
        node.data_bytes = data;
        return node;
    }
    server::CapacityNode& at(std::size_t number) { return group.nodes[number - 1]; }
    void all_busy(std::uint32_t milli) {
        for (server::CapacityNode& node : group.nodes) node.busy_milli = milli;
    }
    /// Sets the disk figures of every node.
    void read(std::uint32_t reads, std::uint32_t active_milli, std::uint32_t queued_milli) {
        resources.disk_reads = reads;
        resources.disk_active_milli = active_milli;
        resources.disk_queued_milli = queued_milli;
    }
    void pass(Duration time) {
        std::vector<wire::RosterEntry> entries(group.nodes.size());
        std::vector<server::SampledNode> nodes;
        for (std::size_t i = 0; i < entries.size(); ++i) {
            const server::CapacityNode& node = group.nodes[i];
            wire::RosterEntry& entry = entries[i];
            entry.busy_milli = node.busy_milli;
            entry.requests = static_cast<std::uint32_t>((requests + i) / entries.size());
            entry.data_bytes = node.data_bytes;
            entry.disk_free_bytes = disk == 0 ? 0 : disk - node.data_bytes - (i == 0 ? other_files : 0);
            if (node.reports_resources) entry.resources = resources;
            if (!node.hot_key.empty()) entry.hot_key = {TableId{1}, "key", false, 1000, hot_milli};
            nodes.push_back({node.is_down ? nullptr : &entry, 1, entry.disk_free_bytes});
        }
        const auto units = static_cast<std::uint32_t>(nodes.size());
        for (const Instant end = now + time; now < end;) {
            now = now + server::CapacityHistory::pause;
            history.add(server::sum_nodes(nodes, units, now), server::count_units(group), group.moves);
        }
    }
    /// Lets time pass, and returns the largest size that was advised meanwhile.
    std::uint32_t most_wanted_in(Duration time) {
        std::uint32_t out = 0;
        for (const Instant end = now + time; now < end; out = std::max(out, advice().wanted))
            pass(server::CapacityHistory::pause);
        return out;
    }
    server::CapacityAdvice advice() const { return server::advise(group, history, rules); }

    server::CapacityGroup group;
    server::CapacityHistory history;
    server::CapacityRules rules;
    wire::ResourceUse resources{.is_reported = true};  ///< The same for every node.
    std::uint32_t hot_milli = 0;                       ///< The hot key's share at the nodes that have one.
    std::uint64_t disk = 100 * gigabyte;
    std::uint64_t other_files = 0;  ///< On the disk of the first node.
    std::uint64_t requests = 10'000;
    Instant now{1'000'000'000};
};

inline void expect(const AdvisedGroup& east, AdviceState state, const std::string& sentence) {
    const server::CapacityAdvice found = east.advice();
    EXPECT_EQ(found.state, state) << found.sentence;
    EXPECT_EQ(found.sentence, "east: " + sentence);
}

}  // namespace ashlar::balance
