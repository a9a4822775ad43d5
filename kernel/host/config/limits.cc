#include "host/config/limits.h"

#include <algorithm>

#include "host/config/setting_value.h"

namespace ashlar::host {
namespace {

/// The longest a write may take between two nodes: until a connection is open, in the send queue, in the sockets until
/// the connection is closed for silence (PeerLimits), and until a busy loop handles it. More than the sum
/// of these limits.
constexpr Duration under_way_most = seconds(60);

/// A page may exceed this by one large entry, and must still fit the largest frame that clients accept
/// (host/api/reply_writer.cc).
constexpr std::uint32_t page_bytes_most = 12 << 20;

/// Twice what the engine keeps in reserve, and some more for what is being written.
std::uint64_t backup_room(const Config& config) {
    const auto reserves = config.engine_resources(Resource::Kind::disk_reserve);
    return reserves.empty() ? 0 : 2 * static_cast<std::uint64_t>(config.number(reserves.front()->name)) + (64u << 20);
}

}  // namespace

port::Limits node_limits(const Config& config) {
    port::Limits out = configured_limits(config);
    // Each item counts as a request in flight, so a larger batch could never be accepted.
    out.batch_items = std::min(out.batch_items, out.requests_in_flight);
    out.page_bytes = std::min(out.page_bytes, page_bytes_most);
    out.backup_room_bytes = backup_room(config);
    // A coordinator sends a write to owners until the deadline of the request. A write that arrives after the tombstone
    // of its key was purged would bring deleted data back. So tombstones are kept this long, whatever the setting.
    out.tombstone_grace = std::max(out.tombstone_grace, deadline_rules(config).longest + under_way_most);
    if (auto window = parse_window(config.section("repair").text("window"))) out.repair_window = *window;
    const std::string& mode = config.section("sync").text("mode");
    out.sync = mode == "always" ? Sync::always : mode == "interval" ? Sync::interval : Sync::never;
    return out;
}

ListenerLimits client_limits(const Config& config) {
    return configured_limits(config);
}

ListenerLimits admin_limits(const Config& config) {
    ListenerLimits out = client_limits(config);
    out.connections = out.connections_per_address =
        static_cast<std::size_t>(config.section("limits").integer("admin_connections"));
    out.frame_bytes = std::min<std::size_t>(out.frame_bytes, 1 << 20);
    return out;
}

PeerLimits peer_limits(const Config& config) {
    PeerLimits out = configured_limits(config);
    out.connections_per_address = out.connections / 4;
    // A queue may take only as much as it leaves free.
    out.all_queues_bytes = std::max(out.all_queues_bytes, 2 * out.queue_bytes);
    return out;
}

DeadlineRules deadline_rules(const Config& config) {
    return configured_limits(config);
}

}  // namespace ashlar::host
