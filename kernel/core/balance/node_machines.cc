#include "balance/node_machines.h"

#include <algorithm>
#include <set>

#include "ledger/agreed_machines.h"
#include "port/machine.h"

namespace ashlar::balance {

std::string NodeMachines::machine_of(NodeId node) const {
    const wire::RosterEntry* entry = members_.entry(node);
    return entry != nullptr && !entry->machine.empty() ? entry->machine : ledger::machine_name(agreed(), node);
}

std::vector<NodeId> NodeMachines::members_on(View machine) const {
    std::vector<NodeId> out;
    for (const Member& member : agreed().members())
        if (!std::ranges::binary_search(agreed().move.dead, member.node) && machine_of(member.node) == machine)
            out.push_back(member.node);
    return out;
}

std::vector<NodeId> NodeMachines::misplaced_on(View machine) const {
    std::vector<NodeId> out;
    for (const Member& member : agreed().ring.members) {
        const wire::RosterEntry* entry = members_.entry(member.node);
        if (entry != nullptr && entry->machine == machine && member.machine != port::machine_number(machine))
            out.push_back(member.node);
    }
    return out;
}

bool NodeMachines::is_complete(const wire::RosterEntry& entry, const Entries& waiting) const {
    if (entry.machine.empty()) return true;
    const auto here = static_cast<std::size_t>(std::ranges::count(waiting, entry.machine, &wire::RosterEntry::machine));
    return here >= entry.machine_nodes || here + members_on(entry.machine).size() >= entry.machine_nodes;
}

void NodeMachines::add_machines(RingEdit& edit) const {
    std::set<std::string> machines(edit.machines.begin(), edit.machines.end());
    for (const Member& member : edit.join) machines.insert(machine_of(member.node));
    for (const auto& [old, fresh] : edit.replace) machines.insert(machine_of(fresh.node));
    for (const Member& member : edit.change) machines.insert(machine_of(member.node));
    machines.erase("");
    edit.machines.assign(machines.begin(), machines.end());
    const auto goes = [&edit](NodeId node) {
        return std::ranges::count(edit.leave, node) + std::ranges::count(edit.dead, node) +
                   std::ranges::count(edit.replace, node, &std::pair<NodeId, Member>::first) !=
               0;
    };
    for (const std::string& machine : machines) {
        for (const NodeId node : misplaced_on(machine)) {
            if (goes(node)) continue;
            const auto known = std::ranges::find(edit.change, node, &Member::node);
            Member& changed =
                known != edit.change.end() ? *known : edit.change.emplace_back(*agreed().ring.member(node));
            changed.machine = port::machine_number(machine);
        }
    }
}

}  // namespace ashlar::balance
