#include "autoscale/seen.h"

#include <algorithm>
#include <bit>
#include <cstdlib>

#include "kit/given_name.h"
#include "kit/joined.h"

namespace ashlar::cli::autoscale {

bool is_attended(const thrift::StatusResponse& status) {
    const auto open = std::ranges::find(status.counters, "front_admin_open", &thrift::Fact::name);
    return open != status.counters.end() && std::atoi(open->text.c_str()) > 1;
}

bool is_former_member(const thrift::NodeStanding& node) {
    return !node.member && node.state != "down" && node.epoch != 0;
}

bool is_short(const thrift::CapacityAdvice& advice) {
    return (advice.state == "short" || advice.state == "blocked") && advice.wanted > advice.have;
}

bool is_in(const thrift::NodeStanding& node, const std::string& datacentre) {
    return datacentre.empty() || node.datacentre == datacentre;
}

bool lies_in(const Place& where, const std::string& datacentre) {
    return datacentre.empty() || where.first == datacentre;
}

bool is_new(const thrift::NodeStanding& node) {
    return !node.member && node.state != "down" && node.epoch == 0;
}

bool is_member(const Seen& seen, const std::string& name) {
    return std::ranges::any_of(seen.nodes, [&](const auto& node) { return node.member && node.name == name; });
}

bool has_no_room(const Seen& seen, const std::string& name) {
    return std::ranges::any_of(
        seen.nodes, [&](const auto& node) { return node.name == name && is_new(node) && node.disk == "full"; });
}

bool is_dead(const Seen& seen, const thrift::NodeStanding& node) {
    return node.member && node.state == "down" &&
           (!seen.moves || std::ranges::any_of(seen.advice, [&](const thrift::CapacityAdvice& advice) {
               return std::ranges::count(advice.down, node.name) != 0;
           }));
}

std::vector<std::string> find_dead(const Seen& seen) {
    std::vector<std::string> out;
    for (const thrift::NodeStanding& node : seen.nodes)
        if (is_dead(seen, node)) out.push_back(node.name);
    return out;
}

std::string stall_of(const Seen& seen) {
    if (!seen.moves) return {};
    if (seen.is_paused) return "rebalancing is paused: run `ashlar cluster resume`";
    if (const std::vector<std::string> dead = find_dead(seen); !dead.empty())
        return "rebalancing needs these nodes that are down: " + kit::joined(dead);
    for (const thrift::NodeStanding& node : seen.nodes)
        if (node.member && node.cannot_receive)
            return node.name + " cannot receive its data: its disk is full or hangs";
    return {};
}

bool reaches_majority(const std::vector<thrift::NodeStanding>& nodes) {
    const auto up = std::ranges::count_if(nodes, [](const auto& node) { return node.member && node.state != "down"; });
    return 2 * up > std::ranges::count(nodes, true, &thrift::NodeStanding::member);
}

bool is_current(const Seen& seen) {
    return std::ranges::none_of(seen.nodes,
                                [&](const auto& node) { return node.state != "down" && node.epoch > seen.epoch; });
}

const thrift::NodeStanding* find_silent(const Seen& seen) {
    // A round of gossip takes a second, and each doubling of the cluster needs one more round.
    const auto rounds = std::max<std::int64_t>(static_cast<std::int64_t>(std::bit_width(seen.nodes.size())) - 1, 2);
    for (const thrift::NodeStanding& node : seen.nodes)
        if (node.member && node.state != "down" && node.heard_ms_ago > rounds * 1000) return &node;
    return nullptr;
}

bool is_own_name(const thrift::NodeStanding& node) {
    return kit::is_given_name(node.name, node.datacentre);
}

bool is_in_use(const Seen& seen, const std::string& name) {
    return std::ranges::any_of(seen.nodes,
                               [&](const auto& node) { return node.name == name && (node.member || is_new(node)); });
}

std::string free_name(const Seen& seen, const std::string& datacentre, const std::set<std::string>& taken) {
    const auto is_taken = [&](const std::string& name) {
        return taken.contains(name) || is_in_use(seen, name) || std::ranges::any_of(seen.nodes, [&](const auto& node) {
                   return node.name == name && node.state != "down";
               });
    };
    for (int number = 1;; ++number) {
        std::string name = kit::given_name_begins(datacentre) + std::to_string(number);
        if (!is_taken(name)) return name;
    }
}

std::vector<std::string> find_idle(const Seen& seen, const std::string& datacentre,
                                   const std::set<std::string>& awaited) {
    std::set<std::string> out;
    for (const thrift::NodeStanding& node : seen.nodes)
        if (node.state != "down" && is_in(node, datacentre) && is_own_name(node) && !is_in_use(seen, node.name) &&
            !awaited.contains(node.name))
            out.insert(node.name);
    return {out.begin(), out.end()};
}

const thrift::NodeStanding* find_misplaced(const Seen& seen, const std::string& datacentre) {
    const auto found = std::ranges::find_if(seen.nodes, [&](const thrift::NodeStanding& node) {
        return !node.member && node.state != "down" && !is_in(node, datacentre) &&
               node.name.starts_with(kit::given_name_begins(datacentre)) && kit::is_given_name(node.name, datacentre);
    });
    return found == seen.nodes.end() ? nullptr : &*found;
}

}  // namespace ashlar::cli::autoscale
