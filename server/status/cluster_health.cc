#include "server/status/cluster_health.h"

#include <algorithm>
#include <span>

#include "kit/joined.h"
#include "kit/text.h"
#include "server/status/machine_health.h"

namespace ashlar::server {
namespace {

std::string levels(const char* what, const std::vector<Level>& refused) {
    if (refused.empty()) return {};
    std::vector<std::string> names;
    for (Level level : refused)
        names.emplace_back(level == Level::one ? "one" : level == Level::quorum ? "quorum" : "all");
    return kit::text(what, names.size() == 1 ? " at level " : " at levels ", kit::joined(names));
}

/// Describes the consistency levels that are unavailable for at least some keys.
std::string refusals(const RefusedRequests& refused) {
    const std::string reads = levels("reads", refused.reads);
    const std::string writes = levels("writes", refused.writes);
    return kit::text(reads, reads.empty() || writes.empty() ? "" : " and ", writes);
}

std::string megabytes(std::uint64_t bytes) {
    return kit::text(bytes / 1'000'000, " MB");
}

/// Abbreviates a list of names, as in "n1, n2, n3 and 7 more".
std::string first_few(const std::vector<std::string>& names) {
    constexpr std::size_t named_max = 3;
    if (names.size() <= named_max) return kit::joined(names);
    return kit::text(kit::joined(std::span(names).first(named_max)), " and ", names.size() - named_max, " more");
}

/// Returns a warning about a node that is up but impaired, or an empty string if the node is healthy.
std::string doubt_about(const NodeStatus& node) {
    const std::string& name = node.entry.name;
    if (!node.refusal.empty())
        return kit::text(name, " is running but was rejected: ", node.refusal,
                         ". Correct the difference, and restart the node that you changed");
    if (!node.lacks.empty())
        return kit::text(name, " lacks the conflict resolver ", node.lacks,
                         ", which a table uses: install conflict_resolver_", node.lacks,
                         ".so in its plugins.directory and restart the node");
    if (node.entry.has(wire::Alarm::connections_full))
        return kit::text(
            name, " is refusing clients because it has reached limits.connections, ",
            "limits.connections_per_address or limits.waits: raise the limit, or spread the clients over more nodes");
    if (node.state == PeerState::suspect)
        return kit::text(name, " may be down, so requests avoid it: check the node and its network");
    if (node.entry.has(wire::Alarm::damaged_file))
        return kit::text(name, " has a damaged data file",
                         node.entry.has(wire::Alarm::delays_writes) ? " and is delaying writes" : "",
                         ": run `ashlar scrub` on that node to locate the damage, and check its disk");
    if (node.entry.has(wire::Alarm::delays_writes))
        return kit::text(name, " is delaying writes until its flushes and compactions catch up: ",
                         "check its log for failures. Otherwise write less, use faster disks, or see whether ",
                         "`ashlar cluster advice` calls for more nodes");
    if (node.state == PeerState::slow)
        return kit::text(name, " is responding slowly, so reads prefer other replicas: check its load and its disk");
    if (!node.accusers.empty())
        return kit::text(first_few(node.accusers), " cannot reach ", name, ": check the network between them");
    return {};
}

/// The reasons why requests fail or may soon fail, as lists of node names.
struct Causes {
    std::vector<std::string> down;
    std::vector<std::string> removed;
    std::vector<std::string> hung;
    std::vector<std::string> refused;  ///< Running, but with incompatible plugins or protocols.
    std::vector<std::string> full;
    std::vector<std::string> refilling;
    std::string filling;  ///< A note on nodes that are receiving new partitions, which is not a fault.
};

/// Warns if nodes that came back with empty disks cannot rejoin, because no majority of the members is up.
void warn_of_lost_majority(const std::vector<NodeStatus>& nodes, Verdict& verdict) {
    std::size_t members = 0, up = 0;
    std::vector<std::string> emptied;
    for (const NodeStatus& node : nodes) {
        if (!node.member || node.is_force_removed) continue;
        ++members;
        const auto waits = [&node](const NodeStatus& other) {
            return !other.member && other.state != PeerState::down && other.entry.name == node.entry.name;
        };
        if (node.state != PeerState::down)
            ++up;
        else if (std::ranges::any_of(nodes, waits))
            emptied.push_back(node.entry.name);
    }
    if (emptied.empty() || 2 * up > members) return;
    verdict.warn(
        kit::text(first_few(emptied),
                  " restarted with an empty data directory and cannot rejoin, because that requires a majority of the ",
                  members, " members and only ", up, up == 1 ? " is" : " are",
                  " up. Start the other nodes with their data. If their data is lost, ",
                  "force-remove them with `ashlar cluster plan --dead NAME --allow no-majority`"),
        emptied.front());
}

/// Collects the reasons why requests fail or may soon fail, and adds a warning about each to `verdict`.
Causes causes_of(const std::vector<NodeStatus>& nodes, Verdict& verdict) {
    Causes out;
    const auto machines = machines_down(nodes);
    for (const auto& [machine, names] : machines) {
        out.down.push_back("machine " + machine);
        verdict.warn(kit::text("machine ", machine, " is down (", first_few(names), "): start it or check its network"),
                     names.front());
    }
    for (auto& [warning, node] : misplaced_nodes(nodes)) verdict.warn(std::move(warning), std::move(node));
    for (const NodeStatus& node : nodes) {
        const std::string& name = node.entry.name;
        if (node.member && node.is_force_removed) out.removed.push_back(name);
        if (!node.member || node.is_force_removed || machines.contains(node.entry.machine)) continue;
        if (!node.refusal.empty()) {
            out.refused.push_back(name);
            continue;  // Everything else that is known about the node is out of date.
        }
        if (node.state != PeerState::down && node.entry.refilling_milli > 0) {
            out.refilling.push_back(name);
            verdict.warn(kit::text(name, " is being rebuilt and does not yet count towards read quorums for ",
                                   (node.entry.refilling_milli + 9) / 10,
                                   " % of the data: keep the other replicas running until the rebuild finishes"),
                         name);
        }
        if (node.state != PeerState::down && node.entry.filling_milli > 0)
            out.filling += kit::text("; ", name, " is receiving its partitions, ", (node.entry.filling_milli + 9) / 10,
                                     " % of the cluster's data remains to be transferred");
        if (node.state == PeerState::down) {
            out.down.push_back(name);
            verdict.warn(kit::text(name, " is down: start it or check its network"), name);
        } else if (node.entry.has(wire::Alarm::disk_hangs)) {
            out.hung.push_back(name);
            verdict.warn(kit::text("the disk of ", name, " hangs, so writes cannot rely on that node: check the disk ",
                                   "and `dmesg` there, and keep the other nodes running"),
                         name);
        } else if (node.entry.disk == wire::DiskRoom::none) {
            out.full.push_back(name);
            verdict.warn(kit::text(name, " is rejecting writes: check its status and log (",
                                   megabytes(node.entry.disk_free_bytes), " free on its disk)"),
                         name);
        } else if (node.entry.disk == wire::DiskRoom::little) {
            verdict.warn(kit::text("the disk of ", name, " is nearly full (", megabytes(node.entry.disk_free_bytes),
                                   " free): free some disk space"),
                         name);
        }
    }
    if (!out.removed.empty())
        verdict.warn(kit::text(first_few(out.removed), out.removed.size() == 1 ? " was" : " were",
                               " force-removed and must stay stopped. `ashlar cluster status` shows how far the other ",
                               "nodes have taken over"),
                     out.removed.front());
    for (const NodeStatus& node : nodes) {
        const bool is_up = node.member && !node.is_force_removed && node.state != PeerState::down;
        std::string doubt = is_up ? doubt_about(node) : std::string();
        if (!doubt.empty()) verdict.warn(std::move(doubt), node.entry.name);
    }
    warn_of_lost_majority(nodes, verdict);
    return out;
}

std::string because(const Causes& causes) {
    std::string out;
    const auto add = [&out](const std::vector<std::string>& names, View of_one, View of_several, View what) {
        if (names.empty()) return;
        out += kit::text(out.empty() ? ": " : ", ", kit::joined(names), names.size() == 1 ? of_one : of_several, what);
    };
    add(causes.down, " is", " are", " down");
    add(causes.removed, " was", " were", " force-removed");
    add(causes.hung, " has a disk that hangs", " have disks that hang", "");
    add(causes.refused, " was", " were", " rejected because of incompatible plugins or protocols");
    add(causes.full, " is", " are", " rejecting writes");
    add(causes.refilling, " is", " are", " being rebuilt");
    return out;
}

}  // namespace

Verdict verdict_of(const node::Facts& facts, const RefusedRequests& refused, const std::vector<NodeStatus>& nodes,
                   const std::string& own) {
    Verdict out;
    // A node that has stopped serving ignores gossip, so it does not know which members are down.
    const Causes causes = facts.serves_requests ? causes_of(nodes, out) : Causes{};
    if (!own.empty()) out.warn(own);
    if (facts.epoch.value == 0) {
        out.health = Health::refusing;
        out.sentence = "no requests can be served: this node has not joined a ring yet";
        return out;
    }
    if (!facts.serves_requests) {
        out.health = Health::refusing;
        out.sentence = "this node has stopped serving requests, and its view of the other nodes may be out of date";
        return out;
    }
    const std::string levels_refused = refusals(refused);
    const std::string degraded = kit::text("reads of some keys of ", kit::joined(refused.degraded_tables),
                                           " are degraded, and scans and strict reads of those keys are failing");
    if (!refused.tables.empty()) {
        out.health = Health::refusing;
        out.sentence = kit::text("requests to ", kit::joined(refused.tables), " are failing",
                                 levels_refused.empty() ? "" : " (" + levels_refused + ", for at least some keys)",
                                 because(causes));
        if (!refused.writable_tables.empty())
            out.sentence += kit::text("; writes to ", kit::joined(refused.writable_tables), " still succeed");
        if (!refused.degraded_tables.empty()) out.sentence += "; " + degraded;
    } else if (!refused.degraded_tables.empty()) {
        out.health = Health::warning;
        out.sentence = degraded + because(causes);
        if (!levels_refused.empty()) out.sentence += kit::text("; ", levels_refused, " are failing too");
    } else if (!levels_refused.empty() || !refused.degraded_reads.empty()) {
        std::vector<std::string> parts;
        if (!levels_refused.empty()) parts.push_back(levels_refused + " are failing");
        if (!refused.degraded_reads.empty()) parts.push_back(levels("reads", refused.degraded_reads) + " are degraded");
        out.health = Health::warning;
        out.sentence = kit::text("all tables are available at their default consistency levels, but ", parts.front(),
                                 parts.size() > 1 ? ", and " + parts.back() : "", because(causes));
    } else if (!causes.hung.empty()) {
        out.health = Health::warning;
        out.sentence = kit::text("writes that need every replica may time out", because(causes));
    } else if (!out.warnings.empty() || !facts.problem.empty()) {
        out.health = Health::warning;
        out.sentence = "all consistency levels are available";
    } else {
        out.sentence = "all consistency levels are available on every node";
    }
    out.sentence += causes.filling;
    return out;
}

bool names_problem(const StatusFacts& status) {
    return status.verdict.health != Health::good || !status.problem.empty() || !status.engine.writable;
}

}  // namespace ashlar::server
