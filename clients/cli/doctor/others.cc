// Checks that the other nodes' ports can be reached from here, and what a running node knows about those nodes.
#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <future>
#include <memory>
#include <set>

#include "common/sockets.h"
#include "doctor/doctor.h"

namespace ashlar::cli::doctor {
namespace {

constexpr int patience_ms = 2000;

struct Reached {
    bool is_self = false;
    bool is_refused = false;  ///< The host responds, but nothing listens on the port.
    std::string problem;      ///< Empty if the connection succeeded or was refused.
};

bool is_local(const addrinfo& address) {
    sockaddr_storage any_port{};
    std::memcpy(&any_port, address.ai_addr, address.ai_addrlen);
    // The port field has the same offset for IPv4 and IPv6.
    reinterpret_cast<sockaddr_in*>(&any_port)->sin_port = 0;
    const int file = ::socket(address.ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const bool out = ::bind(file, reinterpret_cast<const sockaddr*>(&any_port), address.ai_addrlen) == 0;
    ::close(file);
    return out;
}

/// Returns 0 if a connection succeeds, and otherwise the errno.
int connect_to(const addrinfo& address) {
    const int file = ::socket(address.ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    int problem = ::connect(file, address.ai_addr, address.ai_addrlen) == 0 ? 0 : errno;
    if (problem == EINPROGRESS) {
        pollfd ready{file, POLLOUT, 0};
        socklen_t size = sizeof problem;
        if (::poll(&ready, 1, patience_ms) != 1)
            problem = ETIMEDOUT;
        else
            ::getsockopt(file, SOL_SOCKET, SO_ERROR, &problem, &size);
    }
    ::close(file);
    return problem;
}

Reached reach(const Endpoint& seed, std::uint16_t own_port) {
    addrinfo wanted{};
    wanted.ai_socktype = SOCK_STREAM;
    addrinfo* found = nullptr;
    if (int unknown = ::getaddrinfo(seed.host.c_str(), std::to_string(seed.port).c_str(), &wanted, &found);
        unknown != 0)
        return {false, false, std::string("cannot resolve the name: ") + ::gai_strerror(unknown)};
    const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> all(found, &::freeaddrinfo);
    if (seed.port == own_port && is_local(*found)) return {true, false, {}};
    int problem = 0;
    for (const addrinfo* one = found; one != nullptr; one = one->ai_next)
        if (problem = connect_to(*one); problem == 0 || problem == ECONNREFUSED) break;
    if (problem == ECONNREFUSED) return {false, true, {}};
    return {false, false, problem == 0 ? std::string() : std::strerror(problem)};
}

bool is_heard(const thrift::NodeStanding& node) {
    constexpr std::int64_t lately_ms = 5000;
    return node.heard_ms_ago >= 0 && node.heard_ms_ago <= lately_ms;
}

/// Reports the clock that differs most from this node's.
Check check_clocks(const std::vector<thrift::NodeStanding>& others) {
    constexpr std::int64_t apart_ms = 1000;
    const auto& worst = *std::max_element(others.begin(), others.end(), [](const auto& a, const auto& b) {
        return std::abs(a.clock_ahead_ms) < std::abs(b.clock_ahead_ms);
    });
    const std::int64_t ahead = worst.clock_ahead_ms;
    Check out{"other clocks", "the largest offset is on " + worst.name + ", " + std::to_string(std::abs(ahead)) +
                                  " ms " + (ahead < 0 ? "behind" : "ahead")};
    if (std::abs(ahead) <= apart_ms) return out;
    out.harm = "Values expire at different times, and last_write_wins may keep the older write.";
    out.remedy = "run `chronyc tracking` on both machines to see which clock is wrong";
    return out;
}

constexpr const char* ports = " (7313 and 7314, unless changed by listen.peers and listen.background)";

}  // namespace

bool check_seeds(const NodeSettings& settings, Checks& checks) {
    const auto seeds = parse_endpoints(settings.text("cluster.seeds"), 0);
    if (!seeds) return false;
    const std::uint16_t own_port = settings.listen("background").port;
    const std::uint16_t peers_port = settings.listen("peers").port;
    std::vector<std::future<Reached>> gossip;
    std::vector<std::future<Reached>> requests;
    for (const Endpoint& seed : *seeds) {
        gossip.push_back(std::async(std::launch::async, reach, seed, own_port));
        // Assume that the seed uses the same peer port as this node. If it does not, the connection is refused, which
        // is not counted as a network problem.
        requests.push_back(std::async(std::launch::async, reach, Endpoint{seed.host, peers_port}, peers_port));
    }
    bool is_any_reached = false;
    for (std::size_t i = 0; i < seeds->size(); ++i) {
        const Reached reached = gossip[i].get();
        const Reached peers = requests[i].get();
        if (reached.is_self) continue;
        is_any_reached = is_any_reached || (!reached.is_refused && reached.problem.empty());
        Check out{"seed " + (*seeds)[i].text(), "reachable"};
        if (reached.is_refused) out.measured = "the host responds, but no node is listening";
        if (!reached.problem.empty()) out.measured = "unreachable: " + reached.problem;
        if (reached.problem.empty() && !peers.problem.empty())
            out.measured += ", but not on port " + std::to_string(peers_port) + ": " + peers.problem;
        if (!reached.problem.empty() || !peers.problem.empty()) {
            out.harm = "Nodes use these ports for requests, gossip, hinted handoff and anti-entropy.";
            out.remedy =
                std::string("open the node-to-node ports") + ports + " in the firewalls, or correct cluster.seeds";
        }
        checks.push_back(out);
    }
    return is_any_reached;
}

void check_others(const thrift::StatusResponse& status, bool is_seed_reached, Checks& checks) {
    std::vector<thrift::NodeStanding> others;
    for (const thrift::NodeStanding& node : status.nodes)
        if (node.node != status.node) others.push_back(node);
    if (others.empty()) return;
    checks.push_back(check_clocks(others));
    const auto heard = static_cast<std::size_t>(std::count_if(others.begin(), others.end(), is_heard));
    Check gossip{"other nodes", std::to_string(heard) + " of " + std::to_string(others.size()) + " are responding"};
    if (heard == 0 && is_seed_reached) {
        gossip.harm = "This node can reach a seed, but no node can reach this one, so the cluster considers it down.";
        gossip.remedy = std::string("open this machine's node-to-node ports") + ports + " to the other nodes";
    }
    checks.push_back(gossip);
}

void check_callers(const NodeSettings& settings, Checks& checks) {
    const std::vector<std::uint16_t> own{settings.listen("peers").port, settings.listen("background").port};
    std::set<std::string> callers;
    for (const Socket& one : tcp_sockets())
        if (one.state == Socket::State::connected && (one.local_port == own[0] || one.local_port == own[1]) &&
            one.remote != one.local)
            callers.insert(one.remote);
    std::vector<std::pair<Endpoint, std::future<Reached>>> ways;
    for (const std::string& caller : callers)
        for (const std::uint16_t port : own)
            ways.emplace_back(Endpoint{caller, port}, std::async(std::launch::async, reach, Endpoint{caller, port}, 0));
    for (auto& [to, way] : ways)
        if (const Reached reached = way.get(); !reached.problem.empty())
            checks.push_back(
                {"way to " + to.text(),
                 "a node on that host has connected to this one, but cannot be reached from here: " + reached.problem,
                 "Messages from this node to that host are lost, probably because of a firewall.",
                 std::string("open the ports") + ports + " on " + to.host + " to this machine"});
}

}  // namespace ashlar::cli::doctor
