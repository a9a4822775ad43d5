#include "model_view.h"

#include <algorithm>
#include <cmath>

#include "server/admin_api/capacity_advice.h"
#include "server/planning/capacity_advice.h"

namespace ashlar::bench {
namespace {

using State = Machine::State;

constexpr double requests_of_a_node = 10'000;
/// A volume that allows 3,000 reads a second, each of which takes 0.75 ms. Its node's processor is a quarter as busy.
constexpr double provisioned_reads = 3000, read_s = 0.00075, processor_share = 0.25;

std::uint32_t milli(double fraction) {
    return static_cast<std::uint32_t>(std::lround(fraction * 1000));
}

/// Returns what a node of the model reports about itself.
wire::RosterEntry entry_of(const ModelCluster& cluster, bool serves) {
    const Model& model = cluster.model();
    const double utilisation = serves ? cluster.utilisation() : 0;
    const double load = serves ? cluster.served_load() / cluster.serving() : 0;
    wire::RosterEntry out;
    out.resources.is_reported = true;
    out.busy_milli = std::max(milli(model.is_disk_bound ? utilisation * processor_share : utilisation), 1u);
    out.requests = static_cast<std::uint32_t>(load * requests_of_a_node);
    out.data_bytes = serves ? static_cast<std::uint64_t>(model.data_bytes / cluster.serving()) : 0;
    // The disks are large enough for the smallest cluster.
    out.disk_free_bytes = static_cast<std::uint64_t>(model.data_bytes) - out.data_bytes;
    if (!model.is_disk_bound) return out;
    // Such a volume serves all reads at once until it reaches its limit, and then they queue.
    out.resources.disk_reads = static_cast<std::uint32_t>(load * provisioned_reads);
    out.resources.disk_active_milli = milli(utilisation < 1 ? 1 - std::exp(-load * provisioned_reads * read_s) : 0.98);
    out.resources.disk_queued_milli = milli(utilisation < 1 ? 0 : 0.98);
    return out;
}

}  // namespace

void ModelView::measure(const ModelCluster& cluster) {
    serving_ = entry_of(cluster, true);
    joining_ = entry_of(cluster, false);
    std::vector<server::SampledNode> nodes;
    std::uint32_t have = 0;
    for (const Machine& machine : cluster.machines()) {
        if (!machine.is_in_ring()) continue;
        const wire::RosterEntry& entry = machine.serves() ? serving_ : joining_;
        nodes.push_back({&entry, 1, entry.disk_free_bytes});
        have += machine.state == State::leaving ? 0 : 1;
    }
    const Instant now = Instant{0} + seconds(cluster.now());
    history_.add(server::sum_nodes(nodes, static_cast<std::uint32_t>(nodes.size()), now), have, cluster.moves());
}

cli::autoscale::Seen ModelView::see(const ModelCluster& cluster) const {
    cli::autoscale::Seen seen{{}, {}, cluster.moves(), cluster.epoch()};
    server::CapacityGroup group;
    group.replicas = 3;
    group.moves = cluster.moves();
    group.waiting = cluster.names(State::waiting);
    for (const Machine& machine : cluster.machines()) {
        if (machine.state == State::starting) continue;
        thrift::NodeStanding& standing = seen.nodes.emplace_back();
        standing.name = standing.node = machine.name;
        standing.rack = machine.rack;
        standing.state = "alive";
        standing.member = machine.is_in_ring();
        standing.epoch = machine.state == State::waiting ? 0 : cluster.epoch();
        if (!machine.is_in_ring()) continue;
        const wire::RosterEntry& entry = machine.serves() ? serving_ : joining_;
        server::CapacityNode& node = group.nodes.emplace_back();
        node.name = machine.name;
        node.rack = machine.rack;
        node.capacity = machine.state == State::leaving ? 0 : 1;
        node.busy_milli = entry.busy_milli;
        node.data_bytes = entry.data_bytes;
    }
    seen.advice = {server::thrift_advice(server::advise(group, history_, rules_))};
    return seen;
}

}  // namespace ashlar::bench
