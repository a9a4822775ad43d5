#include "server/planning/named_edits.h"

#include <algorithm>
#include <set>
#include <utility>

#include "kit/text.h"
#include "port/machine.h"

namespace ashlar::server {
namespace {

Error refused_member(const std::string& name) {
    return fail(Code::invalid_request, name +
                                           " is running with incompatible plugins or an incompatible protocol version. "
                                           "Fix the mismatch, which `ashlar status` shows, or stop the node first");
}

}  // namespace

/// Whether a node has never been in the ring. Epoch 0 in its gossip entry is not enough: a member that died before it
/// gossiped its first epoch leaves such an entry, and a node that has just restarted takes it for a live node.
bool NamedEdits::was_never_member(const wire::RosterEntry& entry) const {
    return entry.epoch.value == 0 && !agreed().has_lost(entry.node);
}

std::vector<const wire::RosterEntry*> NamedEdits::waiting() const {
    std::vector<const wire::RosterEntry*> out;
    for (const member::MemberStatus& seen : members_.standings()) {
        if (!was_never_member(*seen.entry) || seen.state == PeerState::down ||
            agreed().member(seen.entry->node) != nullptr)
            continue;
        RingRequest asked;
        asked.join = {seen.entry->name};
        if (edit_of(asked)) out.push_back(seen.entry);
    }
    std::ranges::stable_sort(
        out, {}, [](const wire::RosterEntry* entry) { return std::pair(entry->name.size(), View(entry->name)); });
    return out;
}

Result<const wire::RosterEntry*> NamedEdits::find(const std::string& name, bool is_new) const {
    const wire::RosterEntry* found = nullptr;
    for (const member::MemberStatus& seen : members_.standings()) {
        const wire::RosterEntry& entry = *seen.entry;
        const bool is_member = agreed().member(entry.node) != nullptr;
        if ((entry.name != name && kit::hex16(entry.node.value) != name) || is_member == is_new) continue;
        if (is_new && seen.state == PeerState::down) continue;
        // If a node restarted with an empty disk, gossip lists both its old and its new ID under the same name. Prefer
        // the entry that has never been in a ring, which is the new one.
        if (is_new && found != nullptr && was_never_member(entry) != was_never_member(*found)) {
            if (was_never_member(entry)) found = &entry;
            continue;
        }
        if (found != nullptr)
            return fail(Code::conflict, kit::text("several nodes are named ", name,
                                                  ": use the node's 16-digit ID instead (see `ashlar status --json`)"));
        found = &entry;
    }
    // A node of 0.15.0 or 0.16.0 that has just started gossips in protocol 6, which has no fields for its disk formats
    // or its machine. Empty `formats` therefore mean that its machine is not known yet.
    if (found != nullptr && is_new && !agreed().machines.empty() && found->formats.empty())
        return fail(Code::unavailable, name + " has just started and has not reported its machine yet: try again");
    if (found != nullptr) return found;
    if (is_new && !name.empty() && members_.newest_refused_name() == name)
        return fail(Code::unsupported, kit::text(members_.newest_refusal(), ". Fix the mismatch and restart ", name));
    return fail(Code::not_found,
                is_new ? kit::text("no node named ", name,
                                   " is waiting to join: start it with cluster.seeds and cluster.join: manual. `ashlar "
                                   "cluster status` lists the nodes that are waiting")
                       : kit::text("the cluster has no node named ", name, ": `ashlar ring` lists its nodes"));
}

Result<NodeId> NamedEdits::find_member(const std::string& name) const {
    if (auto entry = find(name, false)) return (*entry)->node;
    // Search the cluster metadata too, because gossip lacks a member that has been down since this node started.
    for (const Member& member : agreed().members())
        if (name_of(member.node) == name || kit::hex16(member.node.value) == name) return member.node;
    return find(name, false).error();
}

/// Finds a member that is in the target ring, and is therefore not being removed.
Result<NodeId> NamedEdits::find_staying(const std::string& name) const {
    auto node = find_member(name);
    if (node && agreed().ring.member(*node) == nullptr)
        return fail(Code::invalid_request,
                    name + " is already being removed: `ashlar cluster status` shows the progress");
    return node;
}

/// Finds a node that may enter the ring, by joining it or by replacing a member.
Result<const wire::RosterEntry*> NamedEdits::find_newcomer(const std::string& name) const {
    auto entry = find(name, true);
    if (!entry || was_never_member(**entry)) return entry;
    return fail(Code::invalid_request,
                kit::text(name,
                          " has been a cluster member before, and its old data could bring back deleted keys. "
                          "To add it as a new node, stop it, move the contents of its data_directory away, "
                          "start it, and plan again once `ashlar cluster status` shows that ",
                          name, " is waiting to join"));
}

Result<void> NamedEdits::add_newcomers(const RingRequest& asked, balance::RingEdit& edit) const {
    std::set<std::string> taken;
    for (const Member& member : agreed().members()) taken.insert(name_of(member.node));
    for (const std::string& name : asked.join) {
        auto entry = find_newcomer(name);
        if (!entry) return entry.error();
        if (!taken.insert((*entry)->name).second)
            return fail(Code::invalid_request,
                        kit::text("the cluster already has a node named ", (*entry)->name,
                                  ": give the new node a different node.name, or use --replace"));
        edit.join.push_back(port::member_of(**entry));
    }
    for (const auto& [old_name, new_name] : asked.replace) {
        auto old = find_member(old_name);
        auto entry = find_newcomer(new_name);
        if (!old) return old.error();
        if (!entry) return entry.error();
        if (members_.refused().contains(*old)) return refused_member(old_name);
        if (members_.state(*old) == PeerState::down)
            return fail(Code::invalid_request,
                        kit::text(old_name, " is down and cannot hand over its data: use --dead ", old_name, " --join ",
                                  new_name, " to rebuild the data from the other replicas"));
        if (auto stays = find_staying(old_name); !stays) return stays.error();
        edit.replace.emplace_back(*old, port::member_of(**entry));
    }
    return {};
}

Result<void> NamedEdits::add_changes(const RingRequest& asked, balance::RingEdit& edit) const {
    const auto changed = [&](const std::string& name) -> Result<Member*> {
        auto node = find_staying(name);
        if (!node) return node.error();
        const auto known = std::ranges::find(edit.change, *node, &Member::node);
        if (known != edit.change.end()) return &*known;
        return &edit.change.emplace_back(*agreed().ring.member(*node));
    };
    const auto set = [&](const auto& values, auto field) -> Result<void> {
        for (const auto& [name, value] : values) {
            auto member = changed(name);
            if (!member) return member.error();
            (*member)->*field = value;
        }
        return {};
    };
    if (auto done = set(asked.capacity, &Member::capacity); !done) return done;
    if (auto done = set(asked.rack, &Member::rack); !done) return done;
    if (auto done = set(asked.datacentre, &Member::datacentre); !done) return done;
    for (const auto& [name, replication] : asked.replication) {
        const auto table = std::ranges::find(agreed().tables, name, &port::Table::name);
        if (table == agreed().tables.end()) return fail(Code::not_found, kit::text("there is no table '", name, "'"));
        edit.replication.emplace_back(table->id, replication);
    }
    return {};
}

Result<balance::RingEdit> NamedEdits::edit_of(const RingRequest& asked) const {
    balance::RingEdit edit;
    edit.replicator = asked.replicator;
    for (const std::string& name : asked.leave) {
        auto node = find_staying(name);
        if (!node) return node.error();
        edit.leave.push_back(*node);
    }
    for (const std::string& name : asked.dead) {
        auto node = find_member(name);
        if (!node) return node.error();
        if (members_.refused().contains(*node)) return refused_member(name);
        if (members_.state(*node) != PeerState::down)
            return fail(Code::invalid_request, name + " is up: remove it with --leave, or stop it first");
        if (std::ranges::binary_search(agreed().move.dead, *node))
            return fail(Code::invalid_request, name + " has already been force-removed");
        edit.dead.push_back(*node);
    }
    if (auto added = add_newcomers(asked, edit); !added) return added.error();
    if (auto added = add_changes(asked, edit); !added) return added.error();
    return edit;
}

}  // namespace ashlar::server
