#include "autoscale/removed_machines.h"

#include <algorithm>
#include <utility>

namespace ashlar::cli::autoscale {
namespace {

/// The release of a machine is repeated after this time if it has failed or the node is still up.
constexpr std::int64_t stops_within_s = 30 * 60;
/// How long to record a machine that is left to the operator. The autoscaler cannot see when it is released.
constexpr std::int64_t kept_for_s = 24 * 3600;

/// Updates `where` from gossip, which may still list earlier nodes of the same name.
void locate(const Seen& seen, const std::string& name, Place& where) {
    std::int64_t newest = -1;
    for (const thrift::NodeStanding& node : seen.nodes) {
        if (node.name != name || node.epoch <= newest) continue;
        newest = node.epoch;
        where = {node.datacentre, node.rack};
    }
}

/// Whether the node holds hints, knows a newer ring in which it may be a member, or is being read by a backup.
bool is_needed(const Seen& seen, const std::string& name) {
    return seen.attended.contains(name) || std::ranges::any_of(seen.nodes, [&](const auto& node) {
               return node.name == name && (node.hints_kept != 0 || node.epoch > seen.epoch);
           });
}

/// Whether there is evidence that a node which is no longer a member has seen its removal through. Otherwise it may
/// have been force-removed, and its disk may hold the last copy of some writes.
bool has_left(const Seen& seen, const std::string& name) {
    return std::ranges::any_of(seen.nodes, [&](const auto& node) {
        return node.name == name && (is_former_member(node) || node.epoch >= seen.epoch);
    });
}

}  // namespace

void RemovedMachines::force_removed(const std::string& node, std::int64_t now) {
    force_removed_.insert(node);
    record_.kept[node] = {{}, now, false};
    record_.removals.erase(node);
}

void RemovedMachines::look(const Seen& seen, const std::set<std::string>& awaited, std::int64_t now) {
    std::erase_if(releases_, [&](const auto& one) {
        const auto& [name, release] = one;
        return is_in_use(seen, name) || (!release.has_failed() && now - release.since >= stops_within_s);
    });
    for (const thrift::NodeStanding& node : seen.nodes) {
        const std::string& name = node.name;
        if (!is_former_member(node) || !is_own_name(node) || force_removed_.contains(name)) continue;
        if (seen.unconfirmed.contains(name)) continue;
        if (!awaited.contains(name) && !is_in_use(seen, name) && !releases_.contains(name))
            record_.unreleased.try_emplace(name);
    }
    std::erase_if(record_.kept, [&](const auto& one) {
        return now - one.second.since >= kept_for_s || (!seen.moves && is_in_use(seen, one.first));
    });
    if (!seen.moves) {
        std::erase_if(force_removed_, [&](const std::string& name) { return is_in_use(seen, name); });
        for (const std::string& name : std::exchange(record_.removals, {})) {
            if (is_in_use(seen, name)) continue;  // The removal was cancelled.
            if (has_left(seen, name) && !seen.force_removed.contains(name)) {
                record_.unreleased.try_emplace(name);
                continue;
            }
            force_removed_.insert(name);
            Kept& kept = record_.kept[name] = {{}, now, true};
            locate(seen, name, kept.where);
        }
        std::erase_if(record_.unreleased, [&](const auto& one) { return is_in_use(seen, one.first); });
    }
    const auto is_force_removed = [&seen](const auto& one) { return seen.force_removed.contains(one.first); };
    std::erase_if(record_.unreleased, is_force_removed);
    std::erase_if(releases_, is_force_removed);
    for (auto& [name, where] : record_.unreleased) locate(seen, name, where);
}

std::map<std::string, Place> RemovedMachines::due(const Seen& seen, const std::set<std::string>& awaited,
                                                  std::int64_t now) {
    std::map<std::string, Place> out;
    for (const auto& [name, where] : record_.unreleased)
        if (!seen.moves && !is_needed(seen, name) && !awaited.contains(name)) out.emplace(name, where);
    for (const auto& [name, where] : out) {
        record_.unreleased.erase(name);
        releases_[name] = {where, now};
    }
    for (auto& [name, release] : releases_) {
        if (now - release.since < stops_within_s || awaited.contains(name)) continue;
        release.since = now;
        out.emplace(name, release.where);
    }
    return out;
}

void RemovedMachines::released(const std::string& node, bool well) {
    if (const auto release = releases_.find(node); release != releases_.end())
        release->second.state = well ? Release::State::done : Release::State::failed;
}

void RemovedMachines::keep_all() {
    record_ = {};
    std::erase_if(releases_, [](const auto& one) { return one.second.state != Release::State::done; });
}

std::set<std::string> RemovedMachines::reserved_names() const {
    std::set<std::string> out = force_removed_;
    for (const auto& [name, where] : record().unreleased) out.insert(name);
    return out;
}

std::set<std::string> RemovedMachines::kept_names(const Seen& seen) const {
    std::set<std::string> out = seen.force_removed;
    for (const auto& [name, kept] : record_.kept) out.insert(name);
    return out;
}

std::vector<std::string> RemovedMachines::troubles(const Seen& seen, const std::string& datacentre) const {
    std::vector<std::string> out;
    for (const auto& [name, release] : releases_)
        if (release.has_failed() && lies_in(release.where, datacentre))
            out.push_back("could not release the machine of " + name + " and will try again: see the autoscaler's log");
    std::set<std::string> left_to_operator;
    for (const auto& [name, kept] : record_.kept)
        if (kept.is_reported && lies_in(kept.where, datacentre)) left_to_operator.insert(name);
    for (const thrift::NodeStanding& node : seen.nodes)
        if (is_former_member(node) && is_in(node, datacentre) && seen.force_removed.contains(node.name) &&
            !is_in_use(seen, node.name))
            left_to_operator.insert(node.name);
    for (const std::string& name : left_to_operator)
        out.push_back("has not released " + name +
                      ", because its disks may hold data of a force-removed node: release the machine yourself");
    for (const thrift::NodeStanding& node : seen.nodes) {
        const std::string& name = node.name;
        if (!is_former_member(node) || !is_own_name(node) || !is_in(node, datacentre) || is_in_use(seen, name))
            continue;
        const bool is_handled = left_to_operator.contains(name) || record_.removals.contains(name) ||
                                record_.unreleased.contains(name) || releases_.contains(name);
        if (seen.unconfirmed.contains(name) && !is_handled)
            out.push_back(
                "has not released " + name +
                ", which is not a member but has not confirmed that it handed over its data: check that node, and "
                "release its machine yourself");
    }
    for (const auto& [name, where] : record_.unreleased)
        if (seen.attended.contains(name) && lies_in(where, datacentre))
            out.push_back("keeps the machine of " + name +
                          ", which has left, while a backup or another program is connected to its admin port");
    return out;
}

void RemovedMachines::recall(Record record) {
    record_ = std::move(record);
    for (const auto& [name, kept] : record_.kept) force_removed_.insert(name);
}

RemovedMachines::Record RemovedMachines::record() const {
    Record out = record_;
    for (const auto& [name, release] : releases_)
        if (release.state != Release::State::done) out.unreleased.emplace(name, release.where);
    return out;
}

}  // namespace ashlar::cli::autoscale
