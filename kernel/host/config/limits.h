// The limits of the ports and transports, and how they are derived from the configuration.
#pragma once

#include <cstddef>

#include "ashlar/types.h"
#include "host/config/config.h"
#include "port/limits.h"

namespace ashlar::host {

/// The limits of one port for clients or operators.
struct ListenerLimits {
    std::size_t connections = 12'000;
    std::size_t connections_per_address = 4'800;
    std::size_t pipeline_depth = 128;
    std::size_t frame_bytes = 16 << 20;
    Duration idle = seconds(600);
    Duration handshake = seconds(5);
    Duration frame = seconds(10);
};

struct DeadlineRules {
    Duration usual = seconds(5);
    Duration longest = seconds(60);
};

/// The limits of the transports between nodes.
struct PeerLimits {
    std::size_t queue_bytes = 16 << 20;  ///< The send queue for one peer.
    std::size_t connections = 1024;      ///< Incoming connections on each transport.
    std::size_t connections_per_address = 256;
    /// The memory for incomplete frames on all connections together. Frames up to 256 KiB are exempt.
    std::size_t unread_bytes = 256 << 20;
    /// Limits on the received bytes of incomplete background messages. A healthy peer stays below the limit per address
    /// even while this node is busy. A hostile peer can make ZeroMQ use up to 32 bytes of memory per byte received.
    std::size_t background_unread_bytes = 32 << 20;
    std::size_t background_unread_bytes_per_address = 8 << 20;
    Duration handshake = seconds(3);  ///< The time allowed from connecting until the peer's greeting.
    /// The handshake timeout with TLS, which needs two more round trips and may wait for the handshake thread.
    Duration handshake_with_tls() const { return microseconds(3 * handshake.us); }
    Duration heartbeat = seconds(1);         ///< A connection sends at least this often, even if idle.
    Duration silence = seconds(3);           ///< A peer that sends nothing for this long is disconnected.
    Duration unsent = seconds(10);           ///< A peer that accepts no queued data for this long is disconnected.
    Duration redial_min = milliseconds(50);  ///< The first reconnect delay, which doubles up to redial_max.
    Duration redial_max = seconds(2);
    Duration refused_rest = seconds(30);  ///< The delay before redialling a node that this node rejected.
    Duration plain = seconds(30);         ///< How long a node that did not accept TLS is dialled in plaintext.
    Duration unused = seconds(60);        ///< A peer is no longer dialled after this long without messages.
    Duration stale = seconds(2);          ///< A background message that has waited this long is dropped.
    Duration name_rest = seconds(2);      ///< The delay before a host name without a working address is resolved again.
    std::size_t all_queues_bytes = 128 << 20;  ///< The limit on all send queues together (see QueueBudget).
    std::size_t links_kept = 64;               ///< Above this many connections, idle ones are closed.
    /// A connection without messages for this long counts as idle. The time exceeds `unused`, so that the other node
    /// does not dial again when the connection is closed.
    Duration idle_link = seconds(65);
};

/// Combines the structs whose members are settings, with the values exactly as configured. The rows in config_schema.cc
/// bind each setting to its member.
struct ConfiguredLimits : port::Limits, ListenerLimits, PeerLimits, DeadlineRules {};
ConfiguredLimits configured_limits(const Config& config);
// These return the limits of each component, adjusted where one limit constrains another.
port::Limits node_limits(const Config& config);
ListenerLimits client_limits(const Config& config);
ListenerLimits admin_limits(const Config& config);
PeerLimits peer_limits(const Config& config);
DeadlineRules deadline_rules(const Config& config);

}  // namespace ashlar::host
