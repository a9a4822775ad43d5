/**
 * The admin API of Ashlar. It has its own port, so that a firewall can restrict it separately from the client API.
 * It follows the compatibility rules of ashlar.thrift. Older nodes omit optional fields that they do not know.
 *
 * Node IDs, tokens and hashes are strings of 16 hex digits. Fields whose names end in _milli are ratios multiplied by
 * 1,000, and those that end in _ppm are parts per million. "This node" is the node that answers the call.
 */

include "ashlar.thrift"

namespace cpp ashlar.thrift
namespace py ashlar_admin_thrift
namespace java org.ashlar.admin
namespace go ashlaradmin
namespace js AshlarAdmin
namespace php AshlarAdmin
namespace rb AshlarAdmin
namespace perl AshlarAdmin
namespace c_glib AshlarAdmin
namespace erl ashlar_admin_thrift
namespace lua ashlar_admin_thrift
namespace rs ashlar_admin_thrift
namespace netstd Ashlar.Admin

/** A named value, such as a counter or a setting. Numbers are written in decimal. */
struct Fact {
  1: string name
  2: string text
  /**
   * Set only if `name` is the former name of a counter: its current name, under which it is also reported. Do not show
   * such duplicates to people.
   */
  3: optional string renamed_to
}

/** The state of one node, as this node sees it. */
struct NodeStanding {
  /** The node's ID; `name` is its configured name. */
  1: string node
  2: string name
  /** "alive", "slow", "suspect" or "down". */
  3: string state
  4: string datacentre
  5: string rack
  /** The host:port for clients. */
  6: string address
  7: i32 incarnation
  8: i64 epoch
  /** The time since the node was last heard from. 0 for this node; -1 if it has not been heard since this node started. */
  9: i64 heard_ms_ago
  /**
   * The sources of evidence that the node has failed: "gossip", "probe", "indirect" (a probe through another node),
   * "data_path" (replica requests) and "word" (reports from other nodes).
   */
  10: list<string> against
  /** The names of other nodes that consider it suspect or down. */
  11: list<string> accused_by
  /**
   * Its load, by which background work is paced: the share of limits.requests_in_flight in use, or a measure of its
   * latency if that is higher.
   */
  12: i32 load_milli
  /** The number of hints that it reports storing for other nodes. */
  13: i64 hints_kept
  /** The number of hints that this node stores for it; hints_owed_bytes estimates their size. */
  14: i64 hints_owed
  15: i64 hints_owed_bytes
  /** Whether it is a member of the ring. */
  16: bool member
  /** The longest time since any of its partitions was last verified in sync, as it reports. */
  17: i64 convergence_age_ms
  /** The fraction of the ring for which it cannot serve reads until it has been rebuilt from other replicas. */
  18: i32 refilling_milli
  /** An estimate of how far its clock is ahead of this node's; negative if it is behind. */
  19: i64 clock_ahead_ms
  /** The number of partitions in which it lacks writes for which this node had no space to store hints. */
  20: i64 partitions_missed
  /** The state of its disk: "enough", "nearly full" or "full" (it rejects writes). Empty if it does not report one. */
  21: string disk
  22: i64 disk_free_bytes
  /** Its node.machine setting. Absent if it does not share a machine. */
  30: optional string machine
  /** The host:port of its admin API. Absent if it runs 0.9.2 or earlier, or has not been heard from. */
  31: optional string admin_address
  /** Whether a sync on its disk has not completed for several seconds. Absent if it runs 0.11.0 or earlier, or is down. */
  32: optional bool disk_hangs
  /** Present and true if it has data to receive, but its disk is full or hangs (since 1.0.0). */
  33: optional bool cannot_receive
}

/** The progress of anti-entropy for the partitions of one table that this node holds. */
struct TableConvergence {
  1: string table
  /** The number of partitions of which this node is a replica. */
  2: i64 partitions
  /** How many of them have not been verified in sync since this node started. */
  3: i64 never_proven
  /** The longest time since any of them was last verified in sync, or the time since this node started. */
  4: i64 oldest_ms
  /** The number of removed keys whose tombstones cannot be purged yet. */
  5: i64 tombstones_waiting
}

/** The values of StatusResponse.health. Older nodes report 0. */
const i32 HEALTH_GOOD = 1
/** All tables are available at their default consistency levels, but another level is not, or something needs attention. */
const i32 HEALTH_WARNING = 2
/** Some requests fail at their table's default consistency level. */
const i32 HEALTH_REFUSING = 3

struct StatusRequest {
  /** Include all counters. */
  1: optional bool counters
  /** Include the certificates of clients. */
  2: optional bool clients
}
/** A certificate with which a client is connected to this node, or has been since the node started. */
struct ClientCertificate {
  /** The common name; `serial` is the serial number in hex. */
  1: string name
  2: string serial
  /** The common name of the CA. */
  3: string issuer
  /** The expiry time, in seconds since 1970. */
  4: i64 ends
  /** The time since the client disconnected; 0 if it is connected. */
  5: i64 seen_s_ago
}
/** The use of TLS on a node's client, admin and HTTP ports. */
struct SecurityStatus {
  /** The security.mode setting: "off", "both" or "required". */
  1: string mode
  /** The expiry time of the node's certificate, in seconds since 1970. */
  2: optional i64 certificate_ends
  /** The number of open connections without TLS; tls_connections counts those with TLS. */
  3: i32 plain_connections
  4: i32 tls_connections
  /** In mode "both": the names of the nodes that are up but not connected with TLS. */
  5: optional list<string> plain_nodes
}
/** A table that is the target of a mirror. */
struct MirrorStatus {
  1: string table
  /** The age of the recovery point. Absent while the table is not a complete copy. */
  2: optional i64 lag_ms
  /** The mirror waits for an operator, because its source may have lost data. */
  3: bool stopped
}
struct StatusResponse {
  1: i32 status
  2: string version
  3: string cluster
  /** This node's ID; `name` is its configured name. */
  4: string node
  5: string name
  6: i64 epoch
  7: i64 uptime_s
  /** "forming" until there is a ring, then "serving", "reads only: <reason>" or "not serving". */
  8: string state
  9: list<ashlar.RingMember> members
  /** The storage engine's statistics. Their names are in snake_case and include the unit. */
  10: list<Fact> engine
  11: list<Fact> counters
  12: i32 incarnation
  /** All known nodes, sorted by name. */
  13: list<NodeStanding> nodes
  /** What prevents this node from forming or joining a cluster, or from serving. Empty if nothing does. */
  14: string problem
  /** The time within which every partition should be verified in sync (repair.convergence_target). */
  15: i64 convergence_target_ms
  /** Sorted by table name. Empty on a single node. */
  16: list<TableConvergence> convergence
  /**
   * The names of the nodes that delay the purging of tombstones, because they are down or still hold hints or data of
   * partitions that have moved.
   */
  17: list<string> tombstones_wait_for
  /** The health of the cluster as this node sees it: one of the HEALTH_* constants. */
  18: i32 health
  /** The health as a sentence, which says which consistency levels are unavailable and why. */
  19: string verdict
  /** Problems that need an operator's attention, one sentence each. */
  20: list<string> warnings
  /** One sentence for each data centre that needs more or fewer nodes, or where more nodes would not help. */
  21: list<string> capacity
  22: optional SecurityStatus security
  /** One sentence for each data centre on how many nodes its traffic needs, even if no change is needed. */
  23: optional list<string> advice
  /**
   * 16 random hex digits that are chosen when the cluster forms and never change. They distinguish clusters that have
   * the same name. Absent until there is a ring.
   */
  24: optional string cluster_id
  /** At most 1,024 certificates, if StatusRequest.clients was set. */
  25: optional list<ClientCertificate> clients
  /**
   * True if this node has left the cluster or was replaced. A node that is still handing over its data has not left yet.
   * Nodes before 0.16.0 send neither this nor the next two fields.
   */
  26: optional bool removed
  /** The name of the replicator plugin in use, which may differ from the configured one. */
  27: optional string replicator
  /**
   * True if this node was decommissioned and has seen all its partitions reach other nodes. It is false for a node
   * that was force-removed, whose disk may hold the last copy of some keys.
   */
  28: optional bool handed_over
  /** Only the first five members that are up report the mirror targets. Nodes before 0.16.0 do not send this field. */
  29: optional list<MirrorStatus> mirrors
}

struct ReplicationEntry {
  1: string datacentre
  2: i32 replicas
}
struct TableDescription {
  1: string name
  2: i32 id
  3: i32 replicas
  /** If not empty, this applies instead of `replicas`. */
  4: list<ReplicationEntry> per_datacentre
  5: string resolver
  /** The storage engine of the responding node, which holds all its tables. Other nodes may use another one. */
  6: string engine
  /** The default TTL in seconds; 0 means that values never expire. */
  7: i64 ttl_s
  8: i32 read_level
  9: i32 read_replicas
  10: i32 write_level
  11: i32 write_replicas
  /**
   * From describe_tables: an estimate of the number of keys on this node. A key that was overwritten or removed counts
   * more than once until compaction. Absent if the storage engine has no estimate.
   */
  12: optional i64 keys_here
  /** An estimate of their size on this node's disk, or in memory for an in-memory engine. */
  13: optional i64 bytes_here
  /** Whether requests use a strict quorum by default (Consistency.owners_only). Absent means false. */
  14: optional bool owners_only
  /** If false, a put with neither a context nor overwrite is rejected. Absent means true. */
  15: optional bool blind_puts
  /** All other settings that differ from their defaults, in the form of SetTableRequest.settings. */
  16: optional list<Fact> settings
  /**
   * From describe_tables: how much of its quota the table uses, in the whole cluster. Absent if the table has no quota
   * or has not been measured yet.
   */
  17: optional i64 used_bytes
}
/** Reports which members already enforce a change of permissions or limits. */
struct Confirmation {
  /** The number of members that were asked to confirm; 0 if none were. */
  1: i32 members
  /** The names of the members that did not confirm. They may use the old settings until they hear from the others. */
  2: list<string> unconfirmed
  /** Messages for people. */
  3: list<string> notes
}
struct CreateTableRequest {
  /** Must match [a-z0-9_-]{1,48}. */
  1: string name
  /** 0 selects the node's default. */
  2: i32 replicas = 0
  3: optional list<ReplicationEntry> per_datacentre
  4: optional string resolver
  /** Ignored since 0.10.0, because each node stores all tables in its own storage engine. */
  5: optional string engine
  6: optional i64 ttl_s
  7: optional ashlar.Consistency read_consistency
  8: optional ashlar.Consistency write_consistency
  /**
   * How long to wait for consensus: 1 to 60,000 ms, by default 10,000. After that, ERROR_UNAVAILABLE means that the
   * change was never proposed and will not happen, and ERROR_TIMED_OUT means that it may still take effect.
   */
  9: optional i32 timeout_ms
  /** As in TableDescription. If absent, create_table uses false and alter_table keeps the current value. */
  10: optional bool owners_only
  /** As in TableDescription. If absent, create_table uses true and alter_table keeps the current value. */
  11: optional bool blind_puts
}
struct CreateTableResponse {
  1: i32 status
  2: TableDescription table
  3: optional Confirmation confirmation
}
/** Creates or alters a table with any of its settings. The node rejects a setting that it does not know. */
struct SetTableRequest {
  1: string name
  /**
   * Names and values as for the options of `ashlar table create`, such as "ttl" "1h" or "readers" "+web,-old". Two
   * names differ from their options: "named-only" is --restricted, and "requests-a-second" is --rate-limit.
   */
  2: list<Fact> settings
  3: bool create
  /** Apply the change even if it would lock out a user (--force). */
  4: bool anyway
  /** As in CreateTableRequest. */
  5: optional i32 timeout_ms
}
struct TableSettings {
  1: string name
  2: list<Fact> settings
}
struct SetClusterRequest {
  /**
   * Names and values as for the options of `ashlar cluster alter`. Two names differ from their options: "named-only" is
   * --restricted, and "tables-named-only" is --tables-restricted.
   */
  1: list<Fact> settings
  /** Permissions and limits of tables, which are changed in the same atomic step. */
  2: list<TableSettings> tables
  /** As in SetTableRequest. */
  3: bool anyway
  /** As in CreateTableRequest. */
  4: optional i32 timeout_ms
}
struct DescribeClusterRequest {
}
struct ClusterResponse {
  1: i32 status
  /** The settings that differ from their defaults. */
  2: list<Fact> settings
  3: optional Confirmation confirmation
  /** The node's clock, in microseconds since 1970 UTC. Only describe_cluster sets it, and nodes before 0.15.0 omit it. */
  4: optional i64 clock_us
}
struct HistoryRequest {
}
struct NotedChange {
  /** Microseconds since 1970 UTC, by the clock of the node that received the request. */
  1: i64 at_us
  2: string node
  /** `who` and `what` are text for people, such as "'ann' from 10.0.0.4" and "drop table 'carts'". */
  3: string who
  4: string what
  /** The user's name exactly as in the certificate; empty if the caller had no certificate. */
  5: optional string user
}
struct HistoryResponse {
  1: i32 status
  /** The last 100 changes of tables, permissions and the ring, oldest first. Recording begins with the first grant. */
  2: list<NotedChange> changes
}
struct UnnamedUsesRequest {
}
/** Requests that a user has made without a grant, counted over all members since they started. */
struct UnnamedUse {
  /** Empty for clients without a certificate. */
  1: string user
  /** Empty for the cluster. */
  2: string table
  3: string right
  4: i64 times
  /** The time since the last such request; `address` is where it came from. */
  5: i64 ago_s
  6: string address
}
struct UnnamedUsesResponse {
  1: i32 status
  2: list<UnnamedUse> uses
  /** The names of the members that did not respond. */
  3: list<string> silent
  /** False if no permission has been granted yet, in which case nothing is counted. */
  4: bool counted
}
/** A setting for one node, which is identified by its name or ID. */
struct NodeSetting {
  1: string node
  2: string value
}
/** The thresholds by which the "advice" action decides how many nodes are needed. */
struct CapacityRules {
  /** The target utilisation of a node; disk_percent is that of its disk. */
  1: i32 load_percent = 60
  2: i32 disk_percent = 70
  /** The target number of requests per second that one node serves as a replica; 0 disables this rule. */
  3: i32 requests = 0
  /** The minimum number of nodes in a data centre; 0 means the number of replicas. */
  4: i32 least = 0
  /** How long more nodes must be needed before the advice is to scale up. */
  5: i32 short_for_s = 180
  /** How long fewer nodes must suffice before the advice is to scale down. */
  6: i32 ample_for_s = 1800
  /** How long it takes to start a node on a new machine. */
  7: i32 machine_time_s = 300
  /** The target number of reads per second from one node's disk. Without it, the target is learned from saturation. */
  8: optional i32 disk_reads
}
/** How many nodes the traffic of one data centre needs. */
struct CapacityAdvice {
  /** Empty for the whole cluster. */
  1: string datacentre
  /** "steady", "quiet", "ample", "rising", "short", "moving", "blocked", "no-relief", "uneven" or "slow". */
  2: string state
  /** The number of nodes that own partitions. */
  3: i32 have
  /** The advised number of nodes. In the state "blocked", it exceeds `have` if the nodes that are up are overloaded. */
  4: i32 wanted
  5: i32 busy_milli
  /** The advice as text for people. */
  6: string sentence
  /** The names of the nodes that are waiting to join in this data centre. */
  7: list<string> waiting
  /** In the state "ample": the node that could be removed. */
  8: string leave
  /** The names of the members that are down and have not been force-removed. Rebalancing waits for them. */
  9: list<string> down
  /** The names of the members that will own no partitions when rebalancing has finished. */
  10: list<string> leaving
  /**
   * True if some machines run several nodes. `have` and `wanted` then count machines, and `waiting` and `leave` have
   * the form "machine:NAME".
   */
  11: optional bool counts_machines
  /** The scarcest resource: "processor", "disk_reads", "compaction", "memory", "space" or "requests". */
  12: optional string resource
  /** In the state "ample": all nodes that could be removed in one plan. The first of them is `leave`. */
  13: optional list<string> removable
  /** Nodes are best added and removed in multiples of this number, which exceeds 1 if every rack holds a full copy. */
  14: optional i32 step
}
/** State that `ashlar cluster autoscale` leaves on a node, at most 64 KiB. The node keeps the latest note until it stops. */
struct AutoscaleNote {
  /** Failure messages for people, keyed by CapacityAdvice.datacentre. They are shown for `lasts_s` seconds. */
  1: map<string, string> sentences
  2: i32 lasts_s
  /** State for the next run of the autoscaler. The node does not interpret it. */
  3: string memory
  /** Seconds since 1970, by the autoscaler's clock. */
  4: i64 written_s
}
/** A machine name that an autoscaler is using. Nodes pass it on to the other autoscalers (since 1.0.0). */
struct MachineClaim {
  1: string name
  /** True if the machine has been requested. Otherwise its name must not be given to a new machine. */
  2: bool is_requested
  3: i32 lasts_s
}
/** Plans, starts, controls or inspects a change of the ring. The lists apply to the action "plan". */
struct ChangeRingRequest {
  /**
   * "status" reports the progress of rebalancing.
   * "plan" computes what a change would do, without making it.
   * "commit" starts a planned change, and must be sent to the node that made the plan.
   * "pause" and "resume" control rebalancing, and "cancel" moves the partitions back.
   * "advice" reports how many nodes are needed, and "note" stores `autoscale` on the node.
   * "targets" makes `rules` the node's default for `autoscale.lasts_s` seconds, and 0 withdraws them (since 1.0.0).
   * "claims" replaces the claims of `autoscaler` on the node with `claims` (since 1.0.0).
   */
  1: string action
  /**
   * Nodes to add, which must be waiting to join. Here and in the next two lists, "machine:NAME" stands for all nodes of
   * a machine.
   */
  2: list<string> join
  /** Members to remove (decommission). */
  3: list<string> leave
  /** Members to force-remove, because they will never return. */
  4: list<string> dead
  /** Members to replace: `node` is the member, and `value` the new node that takes its place. */
  5: list<NodeSetting> replace
  6: list<NodeSetting> capacity
  7: list<NodeSetting> rack
  /**
   * Risks to accept: "few-nodes", "few-machines", "one-rack", "fewer-racks", "full-disk", "empty-datacentre",
   * "data-loss", "lost-writes" and "no-majority". If fewer than half of the nodes remain, "no-majority"
   * also accepts the loss of data and of failure domains, which the plan reports as warnings.
   */
  8: list<string> allow
  /** For "commit": the ID that "plan" returned. */
  9: optional string plan
  /** As in CreateTableRequest. */
  10: optional i32 timeout_ms
  /** For "plan": move partitions off the busiest nodes. Cannot be combined with other changes. */
  11: optional bool balance
  /**
   * For "plan": simulate adding this many nodes, or with imagined_leave removing that many members. Such a plan has no
   * ID and cannot be committed.
   */
  12: optional i32 imagined_join
  13: optional i32 imagined_leave
  /** The new data centres of members that have moved. */
  14: optional list<NodeSetting> datacentre
  /** For "plan": the replicator plugin to switch to. Cannot be combined with other changes. */
  15: optional string replicator
  /** For "advice" and "targets". */
  16: optional CapacityRules rules
  /** For "note" and "targets". */
  17: optional AutoscaleNote autoscale
  /**
   * For "plan": double the number of partitions until there are this many. Cannot be combined with other changes. A node
   * before 0.10.0 ignores this field, and does not set partitions_then in its response.
   */
  18: optional i32 partitions
  /** For "advice", "targets" and "claims": an ID that the autoscaler chooses when it starts. */
  19: optional string autoscaler
  20: optional list<MachineClaim> claims
}
/**
 * One node before ("now") and after ("then") a plan. Shares are relative to one copy of all data, and sizes are
 * estimates.
 */
struct PlannedNode {
  1: string node
  2: string name
  3: string datacentre
  4: string rack
  5: i32 held_now_ppm
  6: i32 held_then_ppm
  7: i32 receives_ppm
  8: i32 gives_ppm
  9: i64 receives_bytes
  /** The peak during rebalancing, when new data has arrived and old data has not been dropped yet. */
  10: i64 disk_used_then_bytes
  /** The size of the disk; 0 if it is unknown. */
  11: i64 disk_bytes
  /** With `balance`: the node's share of all requests that nodes serve as replicas. */
  12: i32 load_now_ppm
  13: i32 load_then_ppm
  /** With `balance`: the size of the node's data now, and after the data that moved away has been dropped. */
  14: i64 data_now_bytes
  15: i64 data_then_bytes
  /** Absent if the node does not share a machine. */
  16: optional string machine
}
/**
 * A key that receives most of the requests to a partition, which in turn receives at least a quarter of a node's
 * requests.
 */
struct HotKey {
  1: string table
  /** The first 128 bytes of the key; key_goes_on is true if it is longer. */
  2: binary key
  3: bool key_goes_on
  /** The key's share of the partition's requests. */
  4: i32 share_milli
  /** The partition's share of a node's requests. */
  5: i32 partition_milli
  /** The names of the nodes that report the key. */
  6: list<string> nodes
}
/** How many nodes, racks or machines can fail while every table stays available at its default consistency levels. */
struct Survival {
  1: i32 nodes
  2: i32 racks
  /** Absent if no nodes share a machine. */
  3: optional i32 machines
}
struct ChangeRingResponse {
  1: i32 status
  2: i64 epoch
  /** The ID of the new plan, or of the plan in progress; empty if there is none. */
  3: string plan
  4: list<PlannedNode> nodes
  5: i64 moved_bytes
  /** The minimum that any plan with the same resulting shares would have to move. */
  6: i64 least_bytes
  /** The ratio of moved_bytes to least_bytes. */
  7: i32 moved_milli
  /** An estimate of how long rebalancing will take or, from "status", how long it will still take; 0 if unknown. */
  8: i64 seconds
  /** The largest share of the data that a node holds, relative to the mean and weighted by capacity. */
  9: i32 busiest_now_milli
  10: i32 busiest_then_milli
  11: Survival before
  12: Survival during
  13: Survival after
  14: list<string> warnings
  /** The number of partitions that have yet to move to their new replicas. */
  15: i32 partitions_moving
  /** How many of them currently need a write quorum of both the old and the new replicas. */
  16: i32 partitions_joint
  17: bool paused
  /** What rebalancing is waiting for. Empty if it is not blocked, or if another node drives it. */
  18: string waits_for
  /** The names of the nodes that are waiting to join, or "machine:NAME" once all nodes of a machine are waiting. */
  19: list<string> waiting
  /** With `balance`: the number of requests that replicas served in one minute. */
  20: i64 requests_a_minute
  /** With `balance`: the load of the busiest node, relative to its fair share by capacity. */
  21: i32 load_busiest_now_milli
  22: i32 load_busiest_then_milli
  /** With `balance`: why no partition should move. `plan` is then empty. */
  23: string no_gain
  /** Reported with `balance`, and by "status". */
  24: list<HotKey> hot_keys
  /** With `balance`: what the plan balances. This is "requests", or "disks" if a disk is nearly full. */
  25: string evens_out
  /** From "advice": one entry for each data centre. */
  27: optional list<CapacityAdvice> advice
  /** From "status" and "advice": the latest note, without its expired sentences. */
  28: optional AutoscaleNote autoscale
  /** From "plan": the number of partitions before and after it. */
  40: optional i32 partitions_now
  41: optional i32 partitions_then
  /** The rate at which a node received data during recent rebalancing or rebuilds. Absent if none has been measured. */
  42: optional i64 measured_bytes_per_second
  /** Present if `seconds` rests on this assumed rate, because none has been measured. */
  43: optional i64 assumed_bytes_per_second
  /** From "advice" and "claims": the claims of all autoscalers except the one that asks. */
  44: optional list<MachineClaim> claims
  /** From "advice" and "claims": the names of the autoscaler's machines whose nodes were force-removed (since 1.0.0). */
  45: optional set<string> force_removed
}
struct DescribeTablesRequest {
  /** Empty for all tables. */
  1: optional string name
}
struct LoadedResolver {
  1: string name
  /** As in PluginCard. */
  2: i64 capabilities
}
struct DescribeTablesResponse {
  1: i32 status
  /** A user without the status permission sees only the tables that they may read or write. */
  2: list<TableDescription> tables
  /** This node's ID. */
  3: optional string node
  /** The conflict resolvers that this node has loaded. Nodes before 0.14.0 omit them. */
  4: optional list<LoadedResolver> resolvers
}
struct DropTableRequest {
  1: string name
  /** As in CreateTableRequest. */
  2: optional i32 timeout_ms
}
struct DropTableResponse {
  1: i32 status
  2: i32 id
}
/** The table keeps its ID, data, settings and permissions. A retry of a rename that has taken effect fails. */
struct RenameTableRequest {
  1: string name
  2: string new_name
  /** The table that is called `new_name` now gets this third name in the same atomic step. */
  3: optional string move_existing_to
  /** Take the name of a table that has different permissions or deletion protection (--force). */
  4: bool force
  /** As in CreateTableRequest. */
  5: optional i32 timeout_ms
}

/** One member's share of a table. */
struct OwnershipShare {
  /** The node's ID; `name` is its configured name, if known. */
  1: string node
  2: string name
  /** The host:port for clients. */
  3: string address
  4: string datacentre
  5: string rack
  6: i32 capacity
  /** The number of partitions that it owns. */
  7: i32 partitions
  /** The share of all tokens, and so roughly of all keys, for which it is the first replica. */
  8: i32 claimed_ppm
  /** The share of all tokens for which it is any of the replicas. */
  9: i32 held_ppm
}
struct OwnershipRequest {
  /** The table whose replication settings are used. */
  1: string table = "default"
}
struct OwnershipResponse {
  1: i32 status
  2: i64 epoch
  3: string partitioner
  4: i32 partitions
  5: TableDescription table
  /** One entry for each member. */
  6: list<OwnershipShare> shares
}

struct ConfigRequest {
}
struct ConfigEntry {
  /** The dotted name of the setting; `text` is its effective value as it would be written in the configuration. */
  1: string name
  2: string text
  /** Where the value comes from: "default", "file:line", "environment NAME" or "command line". */
  3: string origin
}
struct ConfigResponse {
  1: i32 status
  2: list<ConfigEntry> entries
}

struct PluginsRequest {
}
struct PluginCard {
  1: string kind
  2: string name
  3: string version
  4: string summary
  5: string path
  /** Whether this node has loaded the plugin. */
  6: bool loaded
  /** Whether nodes that differ in this plugin reject each other. */
  7: bool cluster_affecting
  /** Whether the simulator can run the plugin. */
  8: bool deterministic
  /** Why a module that was found cannot be loaded. */
  9: optional string refusal
  /** The bits of Descriptor::capabilities, which the headers in ashlar/ define. Nodes before 0.14.0 omit them. */
  10: optional i64 capabilities
}
struct PluginsResponse {
  1: i32 status
  2: list<PluginCard> plugins
}

/** Scrubs and repairs run as background jobs on one node. The call returns at once; follow the job with `errands`. */
struct ScrubRequest {
}
struct RepairRequest {
  /** Empty for all tables. */
  1: optional string table
  /** `first` and `last` are the inclusive bounds of a token range. They default to the ends of the ring. */
  2: optional string first
  3: optional string last
  /** Compare only the replicas in this data centre, which must include this node. */
  4: optional string datacentre
  /**
   * Compare only the partitions for which this node starts the comparison. If every member is sent this request, each
   * partition is compared exactly once.
   */
  5: optional bool as_first
  /** Compare the replicas without changing them. */
  6: optional bool dry_run
}
struct CancelErrandRequest {
  1: i64 errand
}
struct ErrandResponse {
  1: i32 status
  /** The job's number, which is never 0 and is never reused on this node. */
  2: i64 errand
}

struct BadBlock {
  1: string file
  2: i64 offset
  3: string detail
  /**
   * The state of the repair: "refilling" or "refilled" (from other replicas), "rewriting" or "rewritten" (from data
   * that this node has elsewhere), or "kept" (no other node has the data, or something prevents the repair; see
   * StatusResponse.problem).
   */
  4: string healing
}
struct ScrubReport {
  1: i64 blocks
  2: i64 bytes
  /** An estimate of the total number of bytes to read. */
  3: i64 bytes_in_all
  4: list<BadBlock> bad
}
/** How another replica differed from this node. */
struct ReplicaDifference {
  /** The node's ID; `name` is its configured name, if known. */
  1: string node
  2: string name
  /** The number of keys that differed. This is a lower bound, because a missing range is not compared key by key. */
  3: i64 keys
  /** True if the replica did not respond, or refused, for some partitions. */
  4: bool silent
}
struct RepairReport {
  /** The number of partitions that this node compares, counted once for each table. */
  1: i64 partitions
  2: i64 partitions_done
  /** How many of the finished partitions were in sync. */
  3: i64 partitions_equal
  /** How many of the finished partitions failed, because a replica did not respond or data could not be sent. */
  4: i64 partitions_failed
  /** The number of partitions in the requested range that other nodes compare, counted once for each table. */
  5: i64 partitions_elsewhere
  6: i64 ranges_compared
  7: i64 keys_differing
  8: i64 entries_given
  9: i64 bytes_given
  10: i64 entries_fetched
  11: i64 bytes_fetched
  /** The number of entries that are too large to be sent in a message. */
  12: i64 entries_too_large
  /** The other replicas that differed or did not respond, sorted by name. */
  13: list<ReplicaDifference> replicas
  /** The cause of the most recent failure of a partition; empty if there was none. */
  14: string problem
}
/** The state of a background job, as shown by `ashlar job`. */
struct ErrandReport {
  1: i64 errand
  /** "scrub", "repair" or "verify" (a dry run of a repair). */
  2: string kind
  /** "running", "done", "failed" or "cancelled". */
  3: string state
  /** Why the job failed. */
  4: string detail
  5: i64 began_ms_ago
  6: i64 took_ms
  /** Empty for all tables. */
  7: string table
  8: string first
  9: string last
  10: string datacentre
  11: optional ScrubReport scrub
  12: optional RepairReport repair
}
struct ErrandsRequest {
  /** Report only this job. The call fails with ERROR_NOT_FOUND if the node does not know it, or no longer does. */
  1: optional i64 errand
}
struct ErrandsResponse {
  1: i32 status
  /** The running jobs and the last 32 finished ones, sorted by number. */
  2: list<ErrandReport> errands
}

/**
 * One entry of a version vector: the writes of one actor that have been seen, namely all counters up to `base` and the
 * `dots` above it.
 */
struct ClockPart {
  /** The node's ID; `name` is its configured name, if known. */
  1: string node
  2: string name
  3: i32 incarnation
  4: i64 base
  5: list<i64> dots
}
/** A version of a key, without its value. */
struct ExplainedVersion {
  /** "value", "removed" or "expired". */
  1: string what
  /** The node ID, incarnation and counter that identify the write. */
  2: string dot
  /** The name of the node that coordinated the write, if known. */
  3: string writer
  /** Microseconds since 1970 UTC, by that node's clock. */
  4: i64 written_us
  5: optional i64 expires_us
  6: i64 value_bytes
  /** The XXH3 hash of the value; empty for a tombstone. */
  7: string value_hash
}
struct ExplainedEntry {
  /** The size of the stored entry; 0 if there is none. */
  1: i64 entry_bytes
  /** A hash of the stored bytes, which are identical for equal entries; empty if there is no entry. */
  2: string entry_hash
  3: list<ExplainedVersion> versions
  4: list<ClockPart> clock
  /** Whether the vector clock was pruned. */
  5: bool truncated
}
/** One node of a key's preference list, and its response. */
struct ExplainedReplica {
  1: string node
  2: string name
  3: string datacentre
  4: string rack
  /** "alive", "slow", "suspect" or "down", as this node sees it. */
  5: string state
  /** Its position in the preference list, starting at 1. */
  6: i32 rank
  /** True for a replica of the key, false for a fallback node. */
  7: bool owner
  /** The name of the replica whose writes it would currently accept as a fallback node; otherwise empty. */
  8: string stands_in_for
  /** "entry", "nothing", "failed", "unreachable" or "silent". */
  9: string said
  /** Why the read failed. */
  10: string detail
  11: i64 epoch
  12: ExplainedEntry entry
  /** The names of the replicas for which it stores a hint for this key. */
  13: list<string> owes
  /** The number of versions of the merged entry that it lacks. */
  14: i32 lacks
  /** The number of its versions that have been replaced. */
  15: i32 outdated
  /** True for a replica that holds less than the merged entry, and that read repair would update. */
  16: bool repaired
}
struct ExplainKeyRequest {
  1: string table
  2: binary key
  /** How long to wait for the nodes; by default 2,000 ms. */
  3: optional i32 timeout_ms
}
struct ExplainKeyResponse {
  1: i32 status
  2: string table
  3: string resolver
  /** The key's token. The next two fields are the bounds of its partition. */
  4: string token
  5: string partition_first
  6: string partition_last
  7: i64 epoch
  /** How many of the first entries of `replicas` are replicas of the key. The rest are fallback nodes. */
  8: i32 owners
  /** The preference list, in order. */
  9: list<ExplainedReplica> replicas
  /** The merged entry that a read from all of these nodes would return. */
  10: ExplainedEntry joined
  /** Whether the table is serial. Nodes before 0.14.0 omit it. */
  11: optional bool serial
}

/**
 * A checkpoint is a snapshot of a node's data for a backup to read, and takes little space. The node deletes it when it
 * has not been used for 10 minutes, when the disk is nearly full, or on a restart; calls then fail with
 * ERROR_NOT_FOUND. A node keeps at most 4 checkpoints, and a further one replaces a checkpoint that has not been used
 * for 10 seconds.
 */
struct CheckpointRequest {
  /** If absent, create a checkpoint. The response contains its number immediately; poll until it is ready. */
  1: optional i64 checkpoint
  /** List only the files whose names sort after this one. A response lists at most 1,000 files. */
  2: optional string files_after
  /** Delete the checkpoint after this response. */
  3: optional bool remove
  /** With `remove`: a backup has copied the whole checkpoint. The node records the time for monitoring. */
  4: optional bool complete
  /** When creating a checkpoint: also count its entries. Counting continues in the background after it is ready. */
  5: optional bool count
}
struct CheckpointTable {
  1: i32 id
  /** The number of keys of this table in the checkpoint, including tombstones. */
  2: i64 entries
}
struct CheckpointCount {
  /** False while the node is still counting. */
  1: bool done
  /** Empty until counting is done. Tables without entries are omitted. */
  2: list<CheckpointTable> tables
  /** The number of unreadable blocks, whose entries are not counted; `damage` is the first error. */
  3: i64 damaged_blocks
  4: string damage
}
struct CheckpointFile {
  1: string name
  2: i64 bytes
  /** 16 hex digits. Files of one node with the same name, size and mark have the same content, in any checkpoint. */
  3: string mark
}
struct CheckpointResponse {
  1: i32 status
  2: i64 checkpoint
  3: bool ready
  /** "engine" for the storage engine's own files, or "entries" for the backup format in docs/internals/disk.md. */
  4: string form
  /** Sorted by name; empty until the checkpoint is ready. */
  5: list<CheckpointFile> files
  /** True if there are more files; request them with files_after. */
  6: bool more
  /** The storage engine of this node. */
  7: optional string engine
  /** Present if the checkpoint was created with `count`. */
  8: optional CheckpointCount count
}
struct ReadCheckpointRequest {
  1: i64 checkpoint
  /** The name of one of the checkpoint's files. */
  2: string file
  3: i64 offset
  /** At most 1 MiB. */
  4: i32 bytes
}
struct ReadCheckpointResponse {
  1: i32 status
  /** Shorter than requested only at the end of the file. */
  2: binary content
  /** The XXH3 hash of `content`. */
  3: string checksum
}

struct SlowRequestsRequest {
  /** How far to look back, from 1 to 3600 seconds. The default is 600. */
  1: optional i32 since_s
  /** Includes only the requests to this table. */
  2: optional string table
  /** Includes only the requests with this W3C trace ID, given as 32 hex digits. */
  3: optional string trace_id
}
/**
 * Slow requests with the same table, call, client and cause, or a single one. The fields from took_us on describe the
 * slowest request of the group.
 */
struct SlowRow {
  /** Empty if the table has been dropped. */
  1: string table
  2: string call
  /** The client's user name, its address, and the library that it named in hello. Each may be empty. */
  3: string user
  4: string address
  5: string library
  /** True if there were too many groups to tell the clients apart. */
  6: bool many_clients
  /** As Achieved.wait_cause and Achieved.wait_node. */
  7: string cause
  8: string node
  /** For the cause "network", the node at the other end of the link. */
  9: string from_node
  /** The three fields above in words, such as "disk of n3". */
  10: string waited_for
  11: i64 count
  12: i64 failed
  /** The time since the latest request of the group. */
  13: i64 latest_ago_ms
  14: i64 took_us
  15: i64 wait_us
  16: i64 ago_ms
  /** The node that the client sent the request to. */
  17: string coordinator
  /** The first 128 bytes of the key, or of a scan's prefix. It is empty if the caller may not read the table. */
  18: binary key
  19: bool key_cut
  /** If the key is withheld, a number from 1 that is equal for equal keys within this response. Otherwise 0. */
  20: i32 hidden_key
  /** Empty if the request had no traceparent. */
  21: string trace_id
}
struct SlowRequestsResponse {
  1: i32 status
  /** How many requests were slow, and what most of them waited for. */
  2: string summary
  3: i32 since_s
  /** The number of client requests to all tables. */
  4: i64 requests
  /** The number of slow requests, including those for which `groups` had no room. */
  5: i64 slow
  /** At most 100 groups, the largest first. */
  6: list<SlowRow> groups
  /** At most 100 single requests, the slowest first. */
  7: list<SlowRow> slowest
  /** The members that did not respond, that run a release before 0.10.0, and that started within the period. */
  8: list<string> silent
  9: list<string> older
  10: list<string> restarted
  /** The three lists above as sentences. */
  11: list<string> notes
}

/** Requests a link with which a browser can open the console (docs/operations.md). */
struct OpenConsoleRequest {
}
struct OpenConsoleResponse {
  1: i32 status
  /** The host:port of listen.http. */
  2: string address
  /**
   * A token that is valid for 12 hours. A client that sends it as "Authorization: Bearer" has the permissions of the
   * user who requested it.
   */
  3: string ticket
  /** True if the browser must use HTTPS and a client certificate. */
  4: bool needs_tls
}

struct CheckStopRequest {
  /** The nodes that would be stopped together: names, IDs or "machine:NAME". May be empty. */
  1: list<string> nodes
  /** Tables that may become unavailable, and whose data may be lost if it is held only in memory. */
  2: list<string> ignored_tables
}
struct CheckedMember {
  1: string node
  2: string name
  /** Changes with every start of the node, unlike NodeStanding.incarnation, which outlasts a clean restart. */
  3: i32 start
  /** The host:port for clients; empty if it is not known. */
  4: string address
  5: string datacentre
  6: string rack
  /** Empty if the node does not share a machine. */
  7: string machine
  /** Why the node cannot be relied on now, such as "is down". Empty if it can. */
  8: string trouble
  /** Whether the node is down. Nodes before 0.16.0 do not send this. */
  9: optional bool down
}
struct CheckStopResponse {
  1: i32 status
  /** Why the nodes must not be stopped now, one sentence each. Empty if they are safe to stop. */
  2: list<string> reasons
  /** True if waiting will not make the nodes safe to stop, because a reason would hold even if all members were healthy. */
  3: bool lasting
  /** Messages for people that do not affect the result. */
  4: list<string> notes
  /** All members except force-removed ones, sorted by name. */
  5: list<CheckedMember> members
  /** The reasons that are worth waiting for, even if another one is lasting. Nodes before 0.12.0 do not send this. */
  6: optional list<string> passing_reasons
  /**
   * True if a node to be stopped holds data only in memory, and a replica from which it would be rebuilt is unhealthy.
   * The node may then have the last copy. Nodes before 0.16.0 send neither this nor the next field.
   */
  7: optional bool only_in_memory
  /** The names of the unhealthy members whose replicas the reasons refer to. */
  8: optional list<string> missed_members
}

service AshlarAdmin {
  StatusResponse status(1: StatusRequest request) throws (1: ashlar.StoreError failure)
  CreateTableResponse create_table(1: CreateTableRequest request) throws (1: ashlar.StoreError failure)
  /** Changes the given consistency levels, TTL and replication. A change of replication starts rebalancing. */
  CreateTableResponse alter_table(1: CreateTableRequest request) throws (1: ashlar.StoreError failure)
  /** Nodes before 0.8.0 have neither this call nor the next four. */
  CreateTableResponse set_table(1: SetTableRequest request) throws (1: ashlar.StoreError failure)
  ClusterResponse set_cluster(1: SetClusterRequest request) throws (1: ashlar.StoreError failure)
  ClusterResponse describe_cluster(1: DescribeClusterRequest request) throws (1: ashlar.StoreError failure)
  HistoryResponse history(1: HistoryRequest request) throws (1: ashlar.StoreError failure)
  /** Collects from all members the requests that were made without a grant. */
  UnnamedUsesResponse unnamed_uses(1: UnnamedUsesRequest request) throws (1: ashlar.StoreError failure)
  /** Adds, removes and replaces nodes; see ChangeRingRequest. */
  ChangeRingResponse change_ring(1: ChangeRingRequest request) throws (1: ashlar.StoreError failure)
  DescribeTablesResponse describe_tables(1: DescribeTablesRequest request) throws (1: ashlar.StoreError failure)
  DropTableResponse drop_table(1: DropTableRequest request) throws (1: ashlar.StoreError failure)
  /** Nodes before 0.10.0 do not have this call. */
  CreateTableResponse rename_table(1: RenameTableRequest request) throws (1: ashlar.StoreError failure)
  OwnershipResponse ownership(1: OwnershipRequest request) throws (1: ashlar.StoreError failure)
  ConfigResponse config(1: ConfigRequest request) throws (1: ashlar.StoreError failure)
  PluginsResponse plugins(1: PluginsRequest request) throws (1: ashlar.StoreError failure)
  /** Verifies every block on this node's disk, and repairs damaged blocks from other replicas. */
  ErrandResponse scrub(1: ScrubRequest request) throws (1: ashlar.StoreError failure)
  /** Compares this node's partitions with the other replicas now, and repairs the differences. */
  ErrandResponse repair(1: RepairRequest request) throws (1: ashlar.StoreError failure)
  ErrandsResponse errands(1: ErrandsRequest request) throws (1: ashlar.StoreError failure)
  /** A repair stops after its current partition. A scrub runs to completion regardless. */
  ErrandResponse cancel_errand(1: CancelErrandRequest request) throws (1: ashlar.StoreError failure)
  /** Asks every node of the key's preference list what it stores, without changing anything. */
  ExplainKeyResponse explain_key(1: ExplainKeyRequest request) throws (1: ashlar.StoreError failure)
  /** Asks all members for their condition, and reports whether the given nodes can be stopped. Since 0.10.0. */
  CheckStopResponse check_stop(1: CheckStopRequest request) throws (1: ashlar.StoreError failure)
  /** Collects the slow requests of all members. Nodes before 0.10.0 do not have this call. */
  SlowRequestsResponse slow_requests(1: SlowRequestsRequest request) throws (1: ashlar.StoreError failure)
  OpenConsoleResponse open_console(1: OpenConsoleRequest request) throws (1: ashlar.StoreError failure)
  /** Creates, describes or deletes a checkpoint of this node's data. */
  CheckpointResponse checkpoint(1: CheckpointRequest request) throws (1: ashlar.StoreError failure)
  ReadCheckpointResponse read_checkpoint(1: ReadCheckpointRequest request) throws (1: ashlar.StoreError failure)
}
