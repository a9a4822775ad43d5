#include "connection/jobs.h"

#include <sys/resource.h>

#include <algorithm>
#include <chrono>
#include <set>
#include <thread>

#include "ashlar_constants.h"
#include "kit/joined.h"
#include "output/byte_text.h"

namespace ashlar::cli {
namespace {

using Client = thrift::AshlarAdminClient;

constexpr std::chrono::milliseconds first_pause{50};
constexpr std::chrono::milliseconds longest_pause{500};
constexpr std::chrono::seconds silence_max{10};
/// A progress line names at most this many nodes.
constexpr std::size_t drawn_max = 6;

/// Raises the limit on open files, usually 1,024, because the command keeps a connection to every node.
void allow_connections(std::size_t nodes) {
    rlimit limit{};
    const rlim_t wanted = 2 * nodes + 256;
    if (::getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur >= wanted) return;
    limit.rlim_cur = std::min(wanted, limit.rlim_max);
    (void)::setrlimit(RLIMIT_NOFILE, &limit);
}

/// Drops what a status says about other nodes. Keeping it for every node would take memory quadratic in the cluster
/// size.
void keep_own_standing(thrift::StatusResponse& status) {
    std::erase_if(status.nodes, [&](const thrift::NodeStanding& one) { return one.node != status.node; });
    status.nodes.shrink_to_fit();
    status.members = std::vector<thrift::RingMember>();
}

/// Whether the job has ended and, for a scrub, no damaged block is still being repaired.
bool is_over(const thrift::ErrandReport& report) {
    return report.state != "running" && std::ranges::none_of(report.scrub.bad, is_healing);
}

}  // namespace

bool is_healing(const thrift::BadBlock& bad) {
    return bad.healing == "refilling" || bad.healing == "rewriting";
}

bool is_healed(const thrift::BadBlock& bad) {
    return bad.healing == "refilled" || bad.healing == "rewritten";
}

Result<Done> Errands::gather(bool discover) {
    Failure last = failed("");
    const std::vector<Endpoint> named = each_node(session_.admin_route.endpoints);
    allow_connections(named.size());
    for (const Endpoint& endpoint : named) {
        auto asked = connect(endpoint);
        if (!asked) last = asked.failure();
        if (asked && !has(asked->status.node)) asked_.push_back(std::move(*asked));
    }
    if (!asked_.empty()) {
        // Take the member list from the node with the newest ring. In a tie, prefer the node that reports the most
        // admin addresses, because older releases report none.
        const auto knowledge = [](const Asked& one) {
            const auto has_address = [](const thrift::NodeStanding& node) { return node.__isset.admin_address; };
            return std::pair(one.status.epoch, std::ranges::count_if(one.status.nodes, has_address));
        };
        const thrift::StatusResponse newest = std::ranges::max_element(asked_, {}, knowledge)->status;
        leave_out_strangers(newest);
        if (discover) discover_members(newest);
    }
    if (!asked_.empty()) return Done{};
    last.sentence = "none of the nodes could be reached";
    return last;
}

/// Connects to one admin port and fetches the node's status. Prints an error if the node does not answer.
Result<Asked> Errands::connect(const Endpoint& endpoint) {
    Route route = session_.admin_route;
    route.endpoints = {endpoint};
    Asked asked;
    asked.link = std::make_unique<Connection<Client>>(route);
    auto status = asked.link->ask(Repeat::never, &Client::status);
    if (!status) {
        const std::string silent = passed_over_text(asked.link->passed_over());
        session_.out.complain(escape(silent.empty() ? status.failure().sentence : "did not answer: " + silent));
        silent_.push_back(endpoint);
        return status.failure();
    }
    asked.status = std::move(*status);
    return asked;
}

Result<Done> Errands::refresh(Asked& asked) {
    auto status = asked.link->ask(Repeat::never, &Client::status);
    if (!status) return status.failure();
    asked.status = std::move(*status);
    if (&asked != &asked_.front()) keep_own_standing(asked.status);
    return Done{};
}

bool Errands::has(const std::string& node) const {
    return std::ranges::any_of(asked_, [&](const Asked& asked) { return asked.status.node == node; });
}

void Errands::discover_members(const thrift::StatusResponse& newest) {
    allow_connections(newest.nodes.size());
    const bool is_local = std::ranges::any_of(session_.admin_route.endpoints,
                                              [](const Endpoint& one) { return client::is_loopback(one.host); });
    std::vector<const thrift::NodeStanding*> others;
    for (const thrift::NodeStanding& node : newest.nodes)
        if (node.member && node.state != "down" && !has(node.node)) others.push_back(&node);
    std::ranges::sort(others, {}, &thrift::NodeStanding::name);
    std::vector<std::string> unknown, hidden;
    for (const thrift::NodeStanding* node : others) {
        const auto address = client::parse_endpoints(node->admin_address, 0);
        if (node->admin_address.empty() || !address || address->size() != 1) {
            unknown.push_back(node->name);
            continue;
        }
        const Endpoint& endpoint = address->front();
        if (client::is_loopback(endpoint.host) && !is_local) {
            hidden.push_back(node->name);
            continue;
        }
        if (std::ranges::count(silent_, endpoint) != 0) continue;
        auto asked = connect(endpoint);
        if (!asked) continue;
        if (asked->status.node != node->node) {
            hidden.push_back(node->name);
            continue;
        }
        asked->is_discovered = true;
        // Save memory by keeping only one full status per data centre, which a command limited to that centre needs.
        const auto is_neighbour = [&](const Asked& other) {
            return std::ranges::any_of(other.status.nodes, [&](const thrift::NodeStanding& one) {
                return one.node == other.status.node && one.datacentre == node->datacentre;
            });
        };
        if (std::ranges::any_of(asked_, is_neighbour)) keep_own_standing(asked->status);
        asked_.push_back(std::move(*asked));
    }
    if (!unknown.empty())
        session_.out.remark("(the admin addresses of " + escape(kit::joined(unknown)) +
                            " are not known, probably because they run an earlier release: list them in --admin)");
    if (!hidden.empty())
        session_.out.remark("(the admin ports of " + escape(kit::joined(hidden)) +
                            " cannot be reached at their listen.admin addresses: list them in --admin)");
}

/// Drops the nodes that are not members of the newest known ring. Nodes that are waiting to join or have left own no
/// partitions.
void Errands::leave_out_strangers(const thrift::StatusResponse& newest) {
    const std::string &cluster = newest.cluster, &id = newest.cluster_id;
    std::set<std::string> members;
    for (const thrift::NodeStanding& node : newest.nodes)
        if (node.member) members.insert(node.node);
    if (members.empty()) return;
    std::erase_if(asked_, [&](const Asked& one) {
        const bool another = one.status.cluster != cluster || (!id.empty() && !one.status.cluster_id.empty() &&
                                                               one.status.cluster_id != id);  // Same name, other ID.
        if (another || members.contains(one.status.node)) return false;
        session_.out.remark("(node " + escape(one.status.name) +
                            " was skipped because it is not a member of the ring)");
        return true;
    });
}

std::vector<std::string> Errands::left_out(const std::string& datacentre, bool alive) const {
    std::vector<std::string> out;
    for (const thrift::NodeStanding& node : asked_.front().status.nodes) {
        if (!node.member || (alive && node.state == "down")) continue;
        if (!datacentre.empty() && node.datacentre != datacentre) continue;
        if (!has(node.node)) out.push_back(node.name);
    }
    return out;
}

bool Errands::poll(Asked& asked) {
    thrift::ErrandsRequest request;
    request.__set_errand(asked.report.errand);
    auto answer = asked.link->ask(Repeat::never, &Client::errands, request);
    if (!answer) {
        const bool gone = answer.failure().error_code == thrift::g_ashlar_constants.ERROR_NOT_FOUND;
        if (!gone && std::chrono::steady_clock::now() - asked.heard < silence_max) return false;
        asked.lost = answer.failure();
        return true;
    }
    asked.heard = std::chrono::steady_clock::now();
    if (!answer->errands.empty()) asked.report = answer->errands.front();
    return is_over(asked.report);
}

void Errands::draw() const {
    if (asked_.size() > drawn_max) {
        const auto running = std::ranges::count_if(asked_, [](const Asked& one) { return one.begun && !one.over; });
        return session_.out.progress("running on " + std::to_string(running) + " of " + std::to_string(asked_.size()) +
                                     " nodes");
    }
    std::string line;
    for (const Asked& asked : asked_) {
        if (!asked.begun) continue;
        line += (line.empty() ? "" : "   ") + asked.status.name + ": " +
                (asked.lost ? "unreachable" : progress_of(asked.report));
    }
    session_.out.progress(escape(line));
}

void Errands::look() {
    for (Asked& asked : asked_)
        if (asked.begun) asked.over = poll(asked);
}

void Errands::follow() {
    auto pause = first_pause;
    for (;;) {
        bool all = true;
        for (Asked& asked : asked_) {
            if (asked.begun && !asked.over) asked.over = poll(asked);
            all = all && (!asked.begun || asked.over);
        }
        if (all) break;
        draw();
        std::this_thread::sleep_for(pause);
        pause = std::min(pause * 2, longest_pause);
    }
    session_.out.progress("");
}

std::string progress_of(const thrift::ErrandReport& report) {
    if (report.kind == "scrub") {
        if (report.state != "running") {
            const auto waiting = std::ranges::count_if(report.scrub.bad, is_healing);
            return waiting == 0 ? report.state : std::to_string(waiting) + " damaged blocks awaiting repair";
        }
        return byte_size(static_cast<double>(report.scrub.bytes)) + " of about " +
               byte_size(static_cast<double>(std::max(report.scrub.bytes, report.scrub.bytes_in_all)));
    }
    return std::to_string(report.repair.partitions_done) + " of " + std::to_string(report.repair.partitions) +
           " partitions";
}

}  // namespace ashlar::cli
