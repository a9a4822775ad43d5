#include "commands/status_nodes.h"

#include <algorithm>
#include <iterator>

#include "kit/joined.h"
#include "output/byte_text.h"
#include "output/machine_column.h"

namespace ashlar::cli {
namespace {

constexpr std::size_t nodes_listed_max = 50;

bool has_disk_trouble(const thrift::NodeStanding& node) {
    return node.disk_hangs || (!node.disk.empty() && node.disk != "enough");
}

/// Whether the node needs attention. Before the first ring exists, not being a member is no sign of trouble.
bool is_in_trouble(const thrift::NodeStanding& node, bool has_ring) {
    return node.state != "alive" || (has_ring && !node.member) || node.heard_ms_ago < 0 || !node.against.empty() ||
           !node.accused_by.empty() || node.refilling_milli > 0 || node.hints_owed > 0 || node.partitions_missed > 0 ||
           has_disk_trouble(node);
}

void print_node_table(const thrift::StatusResponse& status, const std::vector<thrift::NodeStanding>& nodes,
                      Output& out) {
    const MachineColumn machines(nodes, 6);
    Grid grid(machines.head(
        {"NODE", "NAME", "STATE", "ADDRESS", "DATACENTRE", "RACK", "LAST SEEN", "HINTS PENDING", "PROBLEM"}));
    for (const auto& node : nodes) {
        bool self = node.node == status.node;
        std::string why = kit::joined(node.against);
        if (!node.accused_by.empty())
            why += (why.empty() ? "" : "; ") + ("suspected by " + kit::joined(node.accused_by));
        if (has_disk_trouble(node))
            why += (why.empty() ? "disk " : "; disk ") + (node.disk_hangs ? "hangs" : node.disk);
        // A node without a ring cannot know who the members are.
        std::string state = node.state + (node.member || status.epoch == 0 ? "" : ", not in the ring");
        // Rounded up, so that an unfinished rebuild never shows 0%.
        if (node.refilling_milli > 0)
            state += ", " + std::to_string((node.refilling_milli + 9) / 10) + "% left to rebuild";
        const std::string heard = node.heard_ms_ago < 0 ? "not yet"
                                  : self                ? "this node"
                                                        : std::to_string(node.heard_ms_ago) + " ms ago";
        grid.add(
            machines.row({escape(node.node), escape(node.name), state, escape(node.address), escape(node.datacentre),
                          escape(node.rack), heard, std::to_string(node.hints_owed), escape(why)},
                         node.machine));
    }
    grid.print(out);
}

}  // namespace

void print_nodes(const thrift::StatusResponse& status, bool all, Output& out) {
    if (all || status.nodes.size() <= nodes_listed_max) return print_node_table(status, status.nodes, out);
    std::vector<thrift::NodeStanding> troubled;
    std::ranges::copy_if(status.nodes, std::back_inserter(troubled),
                         [&](const thrift::NodeStanding& node) { return is_in_trouble(node, status.epoch != 0); });
    if (!troubled.empty()) print_node_table(status, troubled, out);
    const auto total = static_cast<std::int64_t>(status.nodes.size());
    const std::int64_t healthy = total - static_cast<std::int64_t>(troubled.size());
    if (healthy == 0) return;
    out.line((healthy == total ? "all " : grouped(healthy) + " of ") + grouped(total) +
             (healthy == 1 ? " nodes is" : " nodes are") + " alive and healthy (ashlar status --all lists every node)");
}

}  // namespace ashlar::cli
