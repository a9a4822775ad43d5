#include "server/status/machine_health.h"

#include <set>

#include "kit/machine_word.h"
#include "kit/text.h"
#include "ledger/agreed_machines.h"
#include "port/machine.h"

namespace ashlar::server {

void add_ring_machines(const ledger::Agreed& agreed, std::vector<NodeStatus>& nodes) {
    for (NodeStatus& node : nodes) {
        const Member* member = agreed.member(node.entry.node);
        if (member == nullptr) continue;
        node.ring_machine = member->machine;
        if (node.entry.machine.empty()) node.entry.machine = ledger::machine_name(agreed, node.entry.node);
    }
}

std::map<std::string, std::vector<std::string>> machines_down(const std::vector<NodeStatus>& nodes) {
    std::map<std::string, std::vector<std::string>> out;
    for (const NodeStatus& node : nodes)
        if (node.member && !node.is_force_removed && !node.entry.machine.empty())
            out[node.entry.machine].push_back(node.entry.name);
    for (const NodeStatus& node : nodes)
        if (node.member && node.state != PeerState::down) out.erase(node.entry.machine);
    return out;
}

std::vector<std::pair<std::string, std::string>> misplaced_nodes(const std::vector<NodeStatus>& nodes) {
    std::map<View, std::size_t> members;  // The number of members on each machine.
    for (const NodeStatus& node : nodes)
        if (node.member && !node.entry.machine.empty()) ++members[node.entry.machine];
    std::vector<std::pair<std::string, std::string>> out;
    std::set<View> warned;
    for (const NodeStatus& node : nodes) {
        const std::string& machine = node.entry.machine;
        if (!node.member || node.is_force_removed || machine.empty() ||
            node.ring_machine == port::machine_number(machine))
            continue;
        const bool is_alone = node.ring_machine == 0 && members[machine] == 1;
        if (is_alone || !warned.insert(machine).second) continue;
        out.emplace_back(kit::text(node.entry.name, " runs on machine ", machine,
                                   ", but the ring does not record that, so replicas of a key may share a machine. To "
                                   "fix this, run: ashlar cluster plan --join ",
                                   kit::machine_word(machine)),
                         node.entry.name);
    }
    return out;
}

}  // namespace ashlar::server
