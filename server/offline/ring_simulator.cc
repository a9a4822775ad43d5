#include "server/offline/ring_simulator.h"

#include <algorithm>
#include <charconv>
#include <cstdio>
#include <memory>

#include "base/seeded_random.h"
#include "host/log/console_log.h"
#include "host/metrics/metrics.h"
#include "host/startup/plugin_set.h"
#include "host/startup/setup.h"
#include "kit/text.h"
#include "server/planning/ring_simulation.h"

namespace ashlar::server {
namespace {

constexpr std::uint32_t nodes_max = 4096;

Result<std::uint32_t> described_number(View word, View& name) {
    const std::size_t equals = std::min(word.find('='), word.size());
    name = word.substr(0, equals);
    std::uint32_t number = 0;
    const char* const end = word.data() + word.size();
    const auto [stop, error] = std::from_chars(word.data() + std::min(equals + 1, word.size()), end, number);
    if (error != std::errc{} || stop != end || number > nodes_max)
        return fail(Code::invalid_request,
                    kit::text("'", word, "' is not of the form NAME=NUMBER with a number up to ", nodes_max));
    return number;
}

struct Description {
    DescribedCluster cluster;
    Lost lost = Lost::nothing;
};

Result<Description> read_description(View text) {
    Description out;
    out.cluster.table.read = out.cluster.table.write = Consistency{Level::quorum, 0};
    while (!text.empty()) {
        const std::size_t comma = std::min(text.find(','), text.size());
        View name;
        const auto number = described_number(text.substr(0, comma), name);
        if (!number) return number.error();
        text.remove_prefix(std::min(comma + 1, text.size()));
        if (name == "nodes")
            out.cluster.nodes = *number;
        else if (name == "datacentres")
            out.cluster.datacentres = *number;
        else if (name == "racks")
            out.cluster.racks = *number;
        else if (name == "joining")
            out.cluster.joining = *number;
        else if (name == "leaving")
            out.cluster.leaving = *number;
        else if (name == "replicas")
            out.cluster.table.replication.replicas = *number;
        else if (name == "level" && *number <= static_cast<std::uint32_t>(Level::each_quorum))
            out.cluster.table.read = out.cluster.table.write = Consistency{static_cast<Level>(*number), 0};
        else if (name == "lost" && *number <= static_cast<std::uint32_t>(Lost::datacentre))
            out.lost = static_cast<Lost>(*number);
        else
            return fail(Code::invalid_request,
                        kit::text("invalid item in the cluster description: ", name, " ", *number));
    }
    return out;
}

Result<Simulation> simulate_described(host::Flags flags) {
    if (flags.config_file.empty()) flags.config_file = "/dev/null";
    auto described = read_description(flags.described);
    if (!described) return described.error();
    auto setup = host::read_setup(flags);
    if (!setup) return setup.error();
    auto meter = std::make_shared<host::Metrics>();
    host::ConsoleLog log(LogLevel::error, meter);
    base::SeededRandom random(1);
    auto plugins = host::PluginSet::make(*setup, log, *meter, random);
    if (!plugins) return plugins.error();
    return simulate(described->cluster, described->lost, (*plugins)->partitioner(), (*plugins)->replicator());
}

}  // namespace

int simulate_ring(const host::Flags& flags) {
    const auto simulated = simulate_described(flags);
    if (!simulated) {
        std::fprintf(stderr, "%s\n", simulated.error().detail.c_str());
        return 2;
    }
    const RingReport& figures = simulated->figures;
    std::uint32_t least = ~std::uint32_t{0}, most = 0;
    std::uint64_t receives = 0, held = 0;
    for (const PlannedNode& node : figures.nodes) {
        receives += node.receives;
        held += node.held_then;
        if (node.held_then == 0) continue;
        least = std::min(least, node.held_then);
        most = std::max(most, node.held_then);
    }
    const auto line = [](const char* name, const auto& value) { std::puts(kit::text(name, " ", value).c_str()); };
    line("partitions", simulated->partitions);
    line("least_held_ppm", least);
    line("most_held_ppm", most);
    line("busiest_over_mean_milli", figures.busiest_then);
    line("survives_nodes", figures.after.nodes);
    line("survives_racks", figures.after.racks);
    line("moved_ppm", held == 0 ? 0 : receives * 1'000'000 / held);
    line("moved_over_least_milli", figures.moved_milli);
    if (simulated->loss.name.empty()) return 0;
    line("lost", simulated->loss.name);
    line("reads_refused_ppm", simulated->loss.reads_refused);
    line("writes_refused_ppm", simulated->loss.writes_refused);
    return 0;
}

}  // namespace ashlar::server
