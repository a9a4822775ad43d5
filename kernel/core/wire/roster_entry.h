// What a node says of itself, and what others pass on: the values that gossip carries.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "ashlar/types.h"

namespace ashlar::wire {

/// Oldest and newest protocol this build speaks: those of the releases from 0.4.0 on. A pair speaks the newest
/// both know. Greetings and gossip are read in older ones, too (codec.h).
inline constexpr std::uint8_t protocol_min = 6;
inline constexpr std::uint8_t protocol_max = 16;

/// How much room a node's disk has.
enum class DiskRoom : std::uint8_t {
    unsaid,  ///< by an older build, or passed on by one
    enough,
    little,  ///< writes go on; an operator should look
    none,    ///< writes are refused
};
/// cluster.join of a node that is in no ring yet.
enum class JoinMode : std::uint8_t {
    unset,      ///< it may found a ring, replace a dead member, or be taken in
    manual,     ///< it founds none, and waits for an operator's plan
    automatic,  ///< it is taken in when nothing else moves
};
/// The key that most requests to a partition are for, where a node gets a quarter of its requests or more.
struct HotKey {
    TableId table;  ///< 0: there is none
    std::string key;
    bool cut = false;               ///< the key goes on
    std::uint32_t share_milli = 0;  ///< x 1000: of the requests to its partition
    std::uint32_t load_milli = 0;   ///< x 1000: of the requests to the node, what the partition gets
};
/// A group of keys that has reached limits.group_keys_warn or group_bytes_warn, as a replica found it last.
struct LargeGroup {
    TableId table;
    std::string name;  ///< with its separator
    bool cut = false;  ///< the name goes on
    std::uint32_t keys = 0;
    std::uint64_t bytes = 0;
    bool operator==(const LargeGroup&) const = default;
};
/// Most that an entry names, and most bytes of a name.
inline constexpr std::size_t large_groups_max = 3, group_name_bytes_max = 128;
/// Writes that a node keeps for one that is absent.
struct KeptHints {
    NodeId node;
    std::uint64_t entries = 0;
    bool operator==(const KeptHints&) const = default;
};
/// Most nodes that an entry names so.
inline constexpr std::size_t kept_hints_max = 8;
/// Most bytes of ClientTimes::reads and writes.
inline constexpr std::size_t client_times_max = 32;
/// How long the requests of clients to a node took in the last seconds, as server/console/client_times.h writes it.
struct ClientTimes {
    std::string reads, writes;  ///< empty: there were none
    std::uint32_t failed = 0;
};
/// A conflict resolver that a node has loaded, and the format of the entries that it writes (kit::EntryHead).
struct LoadedFormat {
    std::uint32_t tag = 0;
    std::uint8_t format = 0;
    bool operator==(const LoadedFormat&) const = default;
};
/// Most that an entry names.
inline constexpr std::size_t loaded_formats_max = 256;
/// How fresh somebody's knowledge of a node is.
struct RosterMark {
    NodeId node;
    std::uint32_t incarnation = 0;
    std::uint64_t heartbeat = 0;
};
/// From this protocol on, heartbeats can travel without their entries.
inline constexpr std::uint8_t protocol_of_heartbeat_marks = 13;
/// The highest heartbeat of a node that the sender has heard, and which version of the node's entry it holds. The
/// version of an entry is the heartbeat at which it last had news (member/own_news.h).
struct HeartbeatMark {
    NodeId node;
    std::uint64_t heartbeat = 0;
    std::uint32_t incarnation = 0;
    std::uint16_t news_age = 0;  ///< the newest version is this many heartbeats older than `heartbeat`
    std::uint16_t lag = 0;       ///< the version that the sender holds is this many heartbeats older still
};
/// From this protocol on, nodes report their alarms, and confirm with a sync that their disk works.
inline constexpr std::uint8_t protocol_of_alarms = 15;
/// A problem that only the affected node can observe, and that the status of every node should show. Each is one bit
/// of RosterEntry::alarms. Unknown bits are passed on and otherwise ignored.
enum class Alarm : std::uint32_t {
    reported = 1,          ///< Not a problem. Without this bit, the others are unknown.
    disk_hangs = 2,        ///< A sync has not completed for several seconds.
    connections_full = 4,  ///< New clients are being refused because of limits.connections.
};
/// All a node says of itself; written by that node only, passed on by all.
struct RosterEntry {
    NodeId node;
    std::uint32_t incarnation = 0;
    std::uint64_t heartbeat = 0;
    std::string name;
    std::string datacentre;
    std::string rack;
    std::uint32_t capacity = 1;
    std::string clients_at;  ///< host:port
    std::string link_at;
    std::string background_at;
    std::uint8_t protocol_min = wire::protocol_min;
    std::uint8_t protocol_max = wire::protocol_max;
    std::string parts;  ///< cluster-affecting plugins, sorted: "KIND NAME VERSION; KIND ..."
    Epoch epoch;        ///< the newest it holds
    bool stopping = false;
    std::uint32_t load_milli = 0;  ///< x 1000: share of its waiting-order bound in use, or of what clients may wait
    std::uint64_t hints = 0;       ///< entries it keeps for others
    std::vector<NodeId> accuses;   ///< whom it finds suspect or down now, sorted
    std::uint64_t counters = 0;    ///< no version it has named has a higher one; 0: it does not say
    std::uint64_t known = 0;       ///< before the first ring: hash of the identities it has heard of
    /// That of the node's partition whose replicas were verified longest ago. In an entry with heartbeat 0, it is a
    /// point in time instead (node/remembered_identity.h).
    Duration convergence_age{0};
    std::uint32_t refilling_milli = 0;  ///< x 1000: share of the circle it cannot answer for yet
    std::uint32_t expect = 0;           ///< before the first ring: how many nodes it wants in it; 0: it does not say
    WallTime wall{0};                   ///< what its clock showed as it said this itself
    // Since protocol 2.
    DiskRoom disk = DiskRoom::unsaid;
    std::uint64_t disk_free_bytes = 0;
    // Since protocol 4.
    JoinMode join = JoinMode::unset;  ///< before it is in a ring
    Epoch joint_proven;               ///< all its partitions about to change owners were proven equal, as of this epoch
    std::uint64_t data_bytes = 0;     ///< of its tables and its log
    /// As refilling_milli, but others still answer for it: the node is being sent what it will own.
    std::uint32_t filling_milli = 0;
    HotKey hot_key;
    // Since protocol 5.
    /// Of partitioner and replicator, where nodes must not differ in them: "KIND.NAME.SETTING VALUE; ..."
    std::string settings;
    // Since protocol 6.
    std::uint32_t busy_milli = 0;  ///< x 1000, and at least 1: how busy it was in the last seconds; 0: it does not say
    std::uint32_t requests = 0;    ///< a second, that it served as a replica
    // Since protocol 8.
    std::string http_at;  ///< host:port of its console; empty: it has none
    ClientTimes clients;
    std::vector<KeptHints> kept;  ///< those with most hints
    // Since protocol 9.
    std::vector<LoadedFormat> formats;  ///< of all its conflict resolvers; none: it does not say
    // Since protocol 11.
    std::vector<LargeGroup> large_groups;  ///< the largest
    std::string machine;                   ///< empty: it has one to itself, or does not say
    std::uint32_t machine_nodes = 0;       ///< that are set up to run there; 0: it does not say
    std::uint32_t disk_device = 0;         ///< equal for nodes of a machine that share a disk
    // Since protocol 13.
    std::string admin_at;        ///< The host:port of its admin API, or empty if it does not say.
    std::uint32_t news_age = 0;  ///< the entry last had news this many heartbeats ago
    // Since protocol 15.
    std::uint32_t alarms = 0;  ///< A set of Alarm bits.

    bool has(Alarm alarm) const { return (alarms & static_cast<std::uint32_t>(alarm)) != 0; }
};

}  // namespace ashlar::wire
