#include "host/startup/descriptor_shares.h"

#include <algorithm>

#include "kit/text.h"

namespace ashlar::host {
namespace {

/// The node's own descriptors: standard streams, locks, directories, listening sockets, the event loop, ZeroMQ,
/// monitoring connections, and files that worker threads open briefly.
constexpr std::size_t own = 80;
constexpr std::size_t files_wanted = 4096;
/// Descriptors for each node that connects to this one: one on the request transport, and four on the background port
/// (a connection in its handshake, an established one, and both ends of the Unix socket to ZeroMQ).
constexpr std::size_t for_accepted = 5;
/// Descriptors for each node that this node sends to: one on the request transport, and on the background transport the
/// TCP connection, ZeroMQ's mailbox, the gateway's listening Unix socket and both ends of the connection to it.
constexpr std::size_t for_dialled = 6;

std::size_t number(const Config& config, const char* setting) {
    return static_cast<std::size_t>(config.section("limits").integer(setting));
}

/// Returns how many client ports there are. Each of them accepts up to limits.connections connections.
std::size_t client_ports(const Config& config) {
    return config.section("listen").text("api").empty() ? 1 : 2;
}

}  // namespace

std::size_t descriptors_needed(const Config& config, bool clustered) {
    // Other nodes connect to two ports, and this node opens connections to them.
    const std::size_t peers = clustered ? (for_accepted + for_dialled) * number(config, "peer_connections") : 0;
    const auto io = 2 * static_cast<std::size_t>(config.section("threads").integer("io"));
    const std::size_t clients = client_ports(config) * number(config, "connections");
    return own + io + clients + number(config, "admin_connections") + peers + files_wanted;
}

DescriptorShares share_descriptors(Config& config, std::size_t limit, bool clustered) {
    const std::size_t needed = descriptors_needed(config, clustered);
    if (needed <= limit) return {limit - needed + files_wanted, {}};
    const std::size_t fixed = own + 2 * static_cast<std::size_t>(config.section("threads").integer("io"));
    const std::size_t left = limit > fixed ? limit - fixed : 0;

    // Half of the descriptors go to clients, three eighths to other nodes, and the rest to files. A large cluster takes
    // more from the clients' half.
    auto lower = [&](const char* setting, std::size_t most) {
        const std::size_t least = std::max<std::size_t>(most, 2);
        if (number(config, setting) > least)
            config.lower(kit::text("limits.", setting), static_cast<std::int64_t>(least),
                         kit::text("the open file limit is ", limit));
        return number(config, setting);
    };
    std::size_t peers = 0;
    if (clustered) {
        const std::size_t accepted = lower("peer_connections", left / 16);
        const auto founders = static_cast<std::size_t>(config.section("cluster").integer("initial_size"));
        peers = for_accepted * accepted + std::max(accepted, for_dialled * std::min(accepted, founders));
    }
    const std::size_t clients = std::min(left / 2, left - std::min(left, peers + left / 16 * 2));
    const std::size_t ports = client_ports(config);
    const std::size_t taken =
        peers + ports * lower("connections", clients / ports) + lower("admin_connections", left / 16);
    const std::size_t files = std::max<std::size_t>(left > taken ? left - taken : 0, 8);
    return {files, kit::text("the open file limit is ", limit, ", but ", needed, " descriptors are needed for ",
                             number(config, "connections"), " client connections and ", files,
                             " open SSTables. Raise LimitNOFILE (ulimit -n), or lower limits.connections")};
}

}  // namespace ashlar::host
