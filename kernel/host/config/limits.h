// The limits of the ports and transports, and how they follow from the configuration.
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
    std::size_t queue_bytes = 16 << 20;  ///< queued for one peer
    std::size_t connections = 1024;      ///< accepted in all, on each transport
    std::size_t connections_per_address = 256;
    std::size_t unread_bytes = 256 << 20;  ///< incomplete frames of all connections; those of up to 256 KiB are spared
    /// Received bytes of messages that are not complete. A healthy node stays below the limit per address, even while
    /// this node is busy. A hostile one can make ZeroMQ use up to 32 bytes of memory for each.
    std::size_t background_unread_bytes = 32 << 20;
    std::size_t background_unread_bytes_per_address = 8 << 20;
    Duration handshake = seconds(3);  ///< from the connection to the peer's greeting
    /// The same with TLS, which takes two more round trips and the time of a thread.
    Duration handshake_with_tls() const { return microseconds(3 * handshake.us); }
    Duration heartbeat = seconds(1);         ///< something is sent at least this often
    Duration silence = seconds(3);           ///< a peer that sends nothing for this long is lost
    Duration unsent = seconds(10);           ///< so is a peer that does not take queued data for this long
    Duration redial_min = milliseconds(50);  ///< after the first failure; doubles up to redial_max
    Duration redial_max = seconds(2);
    Duration refused_rest = seconds(30);       ///< pause before dialling a node again that was refused
    Duration plain = seconds(30);              ///< a node that did not speak TLS is dialled without it for this long
    Duration unused = seconds(60);             ///< a peer without messages for this long is no longer dialled
    Duration stale = seconds(2);               ///< a background message that waits this long is dropped
    Duration name_rest = seconds(2);           ///< pause before resolving a host name again that has no working address
    std::size_t all_queues_bytes = 128 << 20;  ///< The QueueBudget.
    std::size_t links_kept = 64;               ///< A node with more links than this closes the idle ones.
    /// A link without messages for this long is idle. It exceeds `unused`, so that the other end does not dial again.
    Duration idle_link = seconds(65);
};

/// The structs whose members are settings, as the operator wrote them. Rows in config_schema.cc name the members.
struct ConfiguredLimits : port::Limits, ListenerLimits, PeerLimits, DeadlineRules {};
ConfiguredLimits configured_limits(const Config& config);
// The same for each component, where one limit bounds another.
port::Limits node_limits(const Config& config);
ListenerLimits client_limits(const Config& config);
ListenerLimits admin_limits(const Config& config);
PeerLimits peer_limits(const Config& config);
DeadlineRules deadline_rules(const Config& config);

}  // namespace ashlar::host
