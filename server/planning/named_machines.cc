#include "server/planning/named_machines.h"

#include <algorithm>

#include "kit/joined.h"
#include "kit/machine_word.h"
#include "kit/text.h"

namespace ashlar::server {

std::vector<std::string> NamedMachines::words_for(const Entries& waiting) const {
    Names out;
    for (const wire::RosterEntry* entry : waiting) {
        const bool is_whole = !entry->machine.empty() && is_complete(*entry, waiting);
        std::string word = is_whole ? kit::machine_word(entry->machine) : entry->name;
        if (!is_whole || std::ranges::count(out, word) == 0) out.push_back(std::move(word));
    }
    return out;
}

std::string NamedMachines::machine_in(const std::string& word) const {
    const View machine = kit::machine_in(word);
    if (machine.empty()) return {};
    for (const member::MemberStatus& seen : members_.standings())
        if (seen.entry->name == word) return {};
    return std::string(machine);
}

Result<NamedMachines::Names> NamedMachines::newcomers_on(const std::string& machine) const {
    Entries waiting = names_.waiting();
    std::erase_if(waiting, [&](const wire::RosterEntry* entry) { return entry->machine != machine; });
    Names out;
    for (const wire::RosterEntry* entry : waiting) out.push_back(entry->name);
    if (waiting.empty() && misplaced_on(machine).empty())
        return fail(Code::not_found,
                    kit::text("no node on machine ", machine,
                              " is waiting to join: `ashlar cluster status` lists the nodes that are waiting"));
    if (waiting.empty() || is_complete(*waiting.front(), waiting)) return out;
    return fail(Code::unavailable,
                kit::text("machine ", machine, " is configured to run ", waiting.front()->machine_nodes,
                          " nodes, but only ", waiting.size() + members_on(machine).size(),
                          " have joined or are waiting to join: start the others, or pass each waiting node (",
                          kit::joined(out), ") to --join"));
}

Result<NamedMachines::Names> NamedMachines::nodes_of(const std::string& word, Who who) const {
    const std::string machine = machine_in(word);
    if (machine.empty()) return Names{word};
    if (who == Who::joins) return newcomers_on(machine);
    const std::vector<NodeId> members = members_on(machine);
    if (members.empty())
        return fail(Code::not_found,
                    kit::text("the cluster has no machine named ", machine, ": `ashlar status` lists the machines"));
    Names out;
    for (const NodeId node : members)
        if (who == Who::is_member || agreed().ring.member(node) != nullptr) out.push_back(names_.name_of(node));
    if (out.empty())
        return fail(
            Code::invalid_request,
            kit::text("machine ", machine, " is already being removed: `ashlar cluster status` shows the progress"));
    std::ranges::sort(out);
    return out;
}

Result<RingRequest> NamedMachines::spelled_out(const RingRequest& asked) const {
    RingRequest out = asked;
    for (const auto& [list, who] :
         {std::pair{&out.join, Who::joins}, {&out.leave, Who::stays}, {&out.dead, Who::is_member}}) {
        for (const std::string& word : std::exchange(*list, {})) {
            const auto nodes = nodes_of(word, who);
            if (!nodes) return nodes.error();
            list->insert(list->end(), nodes->begin(), nodes->end());
        }
    }
    const auto spell = [this](auto& values) -> Result<void> {
        for (const auto& [word, value] : std::exchange(values, {})) {
            const auto nodes = nodes_of(word, Who::stays);
            if (!nodes) return nodes.error();
            for (const std::string& node : *nodes) values.emplace_back(node, value);
        }
        return {};
    };
    for (const Result<void>& spelled : {spell(out.capacity), spell(out.rack), spell(out.datacentre)})
        if (!spelled) return spelled.error();
    for (const auto& [old_word, new_word] : std::exchange(out.replace, {})) {
        const auto old = nodes_of(old_word, Who::stays), fresh = nodes_of(new_word, Who::joins);
        if (!old || !fresh) return (old ? fresh : old).error();
        if (old->size() != fresh->size())
            return fail(Code::invalid_request,
                        kit::text(old_word, " has ", old->size(), " nodes and ", new_word, " has ", fresh->size(),
                                  ", so one cannot replace the other: use --leave ", old_word, " --join ", new_word));
        for (std::size_t i = 0; i < old->size(); ++i) out.replace.emplace_back((*old)[i], (*fresh)[i]);
    }
    return out;
}

Result<balance::RingEdit> NamedMachines::edit_of(const RingRequest& asked) const {
    const auto nodes = spelled_out(asked);
    if (!nodes) return nodes.error();
    auto edit = names_.edit_of(*nodes);
    if (!edit) return edit;
    for (const std::string& word : asked.join) edit->machines.push_back(machine_in(word));
    add_machines(*edit);
    return edit;
}

SharedDisks::SharedDisks(const member::Members& members) {
    for (const member::MemberStatus& seen : members.standings())
        if (!seen.entry->machine.empty() && seen.state != PeerState::down)
            ++nodes_[{seen.entry->machine, seen.entry->disk_device}];
}

std::uint64_t SharedDisks::free_bytes(const wire::RosterEntry& entry) const {
    const auto sharing = nodes_.find({entry.machine, entry.disk_device});
    return sharing == nodes_.end() ? entry.disk_free_bytes : entry.disk_free_bytes / sharing->second;
}

}  // namespace ashlar::server
