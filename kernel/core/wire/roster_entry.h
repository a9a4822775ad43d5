// The values that gossip carries. Each node writes its own entry, and the others pass it on.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "ashlar/types.h"

namespace ashlar::wire {

/// The oldest and the newest protocol of this build, which cover the releases from 0.15.0 on. Two nodes use the newest
/// protocol that both know. Greetings and gossip can be read in older protocols too (codec.h).
inline constexpr std::uint8_t protocol_min = 17;
inline constexpr std::uint8_t protocol_max = 19;
/// Errors have a reason, and replicas say whether they may have seen an earlier attempt of a write.
inline constexpr std::uint8_t protocol_of_reasons = 18;
/// Future replicas accept copies of new writes, and pages of entries may be compressed.
inline constexpr std::uint8_t protocol_of_early_writes = 19;

/// How much room a node's disk has.
enum class DiskRoom : std::uint8_t {
    unsaid,  ///< The node has not reported it yet.
    enough,
    little,  ///< Writes continue, but the disk is nearly full.
    none,    ///< Writes are rejected.
};
/// The setting cluster.join of a node that is not in a ring yet.
enum class JoinMode : std::uint8_t {
    unset,      ///< The node may found a ring, replace a dead member, or be added.
    manual,     ///< The node founds no ring, and waits for an operator's plan.
    automatic,  ///< The node is added as soon as no rebalancing is in progress.
};
/// A key that gets most of the requests to a busy partition, meaning one with a quarter or more of a node's requests.
struct HotKey {
    TableId table;  ///< 0 if there is no hot key.
    std::string key;
    bool cut = false;               ///< `key` is truncated.
    std::uint32_t share_milli = 0;  ///< The key's share of the partition's requests, in thousandths.
    std::uint32_t load_milli = 0;   ///< The partition's share of the node's requests, in thousandths.
};
/// A key group that had reached limits.group_keys_warn or limits.group_bytes_warn when a replica last measured it.
struct LargeGroup {
    TableId table;
    std::string name;  ///< Includes the separator.
    bool cut = false;  ///< `name` is truncated.
    std::uint32_t keys = 0;
    std::uint64_t bytes = 0;
    bool operator==(const LargeGroup&) const = default;
};
/// The maximum number of large key groups in a gossip entry, and the maximum length of their names.
inline constexpr std::size_t large_groups_max = 3, group_name_bytes_max = 128;
/// The number of hints that a node stores for one replica.
struct KeptHints {
    NodeId node;
    std::uint64_t entries = 0;
    bool operator==(const KeptHints&) const = default;
};
/// The maximum length of RosterEntry::kept.
inline constexpr std::size_t kept_hints_max = 8;
/// The maximum length of ClientTimes::reads and ClientTimes::writes.
inline constexpr std::size_t client_times_max = 32;
/// The latencies of a node's client requests in the last few seconds, encoded by server/console/client_times.h.
struct ClientTimes {
    std::string reads, writes;  ///< Empty if there were no such requests.
    std::uint32_t failed = 0;
};
/// A conflict resolver that a node has loaded, and the format of the entries that it writes (kit::EntryHead).
struct LoadedFormat {
    std::uint32_t tag = 0;
    std::uint8_t format = 0;
    bool operator==(const LoadedFormat&) const = default;
};
/// The maximum length of RosterEntry::formats.
inline constexpr std::size_t loaded_formats_max = 256;
/// Identifies the version of a node's gossip entry that the sender holds.
struct RosterMark {
    NodeId node;
    std::uint32_t incarnation = 0;
    std::uint64_t heartbeat = 0;
};
/// A compact gossip digest for one node: its highest known heartbeat, and which version of its entry the sender holds.
/// An entry's version is the heartbeat at which the entry last changed significantly (member/own_news.h).
struct HeartbeatMark {
    NodeId node;
    std::uint64_t heartbeat = 0;
    std::uint32_t incarnation = 0;
    std::uint16_t news_age = 0;  ///< The newest version is this many heartbeats older than `heartbeat`.
    std::uint16_t lag = 0;       ///< The sender's version is this many heartbeats older than the newest.
};
/// A problem that only the affected node can observe, and that the status of every node should show. Each is one bit
/// of RosterEntry::alarms. Unknown bits are passed on and otherwise ignored.
enum class Alarm : std::uint32_t {
    reported = 1,          ///< Not a problem. It shows that the node reports alarms at all.
    disk_hangs = 2,        ///< A sync has not completed for several seconds.
    connections_full = 4,  ///< New clients are being refused because of limits.connections.
    delays_writes = 8,     ///< Writes are slowed down until flushes and compactions catch up.
    damaged_file = 16,     ///< A data file that is in use has a corrupt block.
    disk_full = 32,        ///< Writes are rejected for lack of disk space.
};
/// From this protocol on, nodes report their use of resources other than the processor.
inline constexpr std::uint8_t protocol_of_resources = 18;
/// How much of its disk and its storage engine's limits a node has used in the last few seconds. The disk figures cover
/// only the reads for clients that missed the page cache.
struct ResourceUse {
    bool is_reported = false;
    std::uint32_t disk_reads = 0;         ///< Per second.
    std::uint32_t disk_active_milli = 0;  ///< The share of the time in which a read was outstanding.
    std::uint32_t disk_queued_milli = 0;  ///< The share of the reads' latency that they spent waiting for each other.
    std::uint32_t backlog_percent = 0;    ///< See EngineHealth::maintenance_backlog_percent.
    std::uint32_t slowdown_percent = 0;   ///< See EngineHealth::write_slowdown_percent.
    std::uint32_t memory_milli = 0;       ///< See EngineHealth::memory_used_milli.
    bool has_hot_writes = false;          ///< Most of the written bytes went to a single key.
    bool operator==(const ResourceUse&) const = default;
};
/// A node's description of itself. Only that node writes it, and all others pass it on.
struct RosterEntry {
    NodeId node;
    std::uint32_t incarnation = 0;
    std::uint64_t heartbeat = 0;
    std::string name;
    std::string datacentre;
    std::string rack;
    std::uint32_t capacity = 1;
    std::string clients_at;  ///< This and the next two addresses have the form host:port.
    std::string link_at;
    std::string background_at;
    std::uint8_t protocol_min = wire::protocol_min;
    std::uint8_t protocol_max = wire::protocol_max;
    std::string parts;  ///< The plugins that affect the whole cluster, sorted, as "KIND NAME VERSION; KIND ...".
    Epoch epoch;        ///< The newest epoch that the node has.
    bool stopping = false;
    std::uint32_t load_milli = 0;  ///< The node's use of its request slots or its latency budget, in thousandths.
    std::uint64_t hints = 0;       ///< The number of hints that the node stores for others.
    std::vector<NodeId> accuses;   ///< The members that the node considers suspect or down, sorted.
    std::uint64_t counters = 0;    ///< An upper bound on the counters of the node's versions, or 0 if unknown.
    std::uint64_t known = 0;       ///< Before the cluster has formed, a hash of the node IDs that it has heard of.
    /// The time since the node's least recently verified partition was found in sync with its other replicas. In an
    /// entry with heartbeat 0, the field holds a point in time instead (node/member_report.h).
    Duration convergence_age{0};
    std::uint32_t refilling_milli = 0;  ///< The share of the ring that the node is still rebuilding, in thousandths.
    std::uint32_t expect = 0;           ///< Before the cluster has formed, the node's cluster.initial_size, or 0.
    WallTime wall{0};                   ///< The node's clock when it wrote this entry.
    DiskRoom disk = DiskRoom::unsaid;
    std::uint64_t disk_free_bytes = 0;
    JoinMode join = JoinMode::unset;  ///< Applies only until the node is in a ring.
    Epoch joint_proven;               ///< The epoch as of which the node's moving partitions were all verified in sync.
    std::uint64_t data_bytes = 0;     ///< The size of the node's SSTables and commit log.
    /// Like `refilling_milli`, for the data that the node receives during rebalancing while others still serve it.
    std::uint32_t filling_milli = 0;
    HotKey hot_key;
    /// The partitioner and replicator settings on which all nodes must agree, as "KIND.NAME.SETTING VALUE; ...".
    std::string settings;
    std::uint32_t busy_milli = 0;  ///< The node's recent utilisation in thousandths, or 0 if unknown.
    std::uint32_t requests = 0;    ///< The requests per second that the node has served as a replica.
    // Nodes of 0.15.0 and 0.16.0 leave out the remaining fields when they first contact a node (see roster_fields).
    std::string http_at;  ///< The host:port of the node's console, or empty if it has none.
    ClientTimes clients;
    std::vector<KeptHints> kept;           ///< The replicas for which the node stores the most hints.
    std::vector<LoadedFormat> formats;     ///< One for each loaded conflict resolver, or empty if unknown.
    std::vector<LargeGroup> large_groups;  ///< The node's largest key groups.
    std::string machine;                   ///< Empty if the node has a machine of its own, or does not report it.
    std::uint32_t machine_nodes = 0;       ///< The number of nodes configured for the machine, or 0 if unknown.
    std::uint32_t disk_device = 0;         ///< Equal for those nodes of a machine that share a disk.
    std::string admin_at;                  ///< The host:port of the node's admin API, or empty if unknown.
    std::uint32_t news_age = 0;            ///< The number of heartbeats since the entry's last significant change.
    std::uint32_t alarms = 0;              ///< A set of Alarm bits.
    // Since protocol 18.
    ResourceUse resources;
    // Since protocol 19.
    /// The rate at which the node last received data during rebalancing or a rebuild, or 0 if it has measured none.
    std::uint64_t received_bytes_per_second = 0;

    bool has(Alarm alarm) const { return (alarms & static_cast<std::uint32_t>(alarm)) != 0; }
    /// Distinguishes a disk without any free space from a storage engine that does not report the figure.
    bool reports_free_space() const { return disk_free_bytes != 0 || has(Alarm::disk_full); }
};

}  // namespace ashlar::wire
