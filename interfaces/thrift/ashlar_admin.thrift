/**
 * Ashlar's operator API, on a port of its own so that it can be closed off apart from the clients'.
 * The rules are those of ashlar.thrift.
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

/** A named fact; numbers are decimal text. */
struct Fact {
  1: string name
  2: string text
  /** only where name is a former name: the counter's name today, which is reported, too. Not worth showing to people */
  3: optional string renamed_to
}

/** One node as the node asked sees it. */
struct NodeStanding {
  /** 16 hex digits, and the configured name */
  1: string node
  2: string name
  /** "alive", "slow", "suspect", "down" */
  3: string state
  4: string datacentre
  5: string rack
  /** host:port for clients */
  6: string address
  7: i32 incarnation
  8: i64 epoch
  /** since it was last heard of; 0 for the node asked; -1: not since that one started */
  9: i64 heard_ms_ago
  /** what speaks against it here: "gossip", "probe", "indirect", "data_path", "word" */
  10: list<string> against
  /** names of other nodes that find it suspect or down */
  11: list<string> accused_by
  /** share of its bound of waiting orders in use, x 1000 */
  12: i32 load_milli
  /** hints it keeps for others, by its own word */
  13: i64 hints_kept
  /** hints the node asked keeps for it, and their bytes (an estimate) */
  14: i64 hints_owed
  15: i64 hints_owed_bytes
  /** whether it is a member of the ring */
  16: bool member
  /** of the partition it owns whose replicas were proven equal longest ago, by its own word */
  17: i64 convergence_age_ms
  /** share of the circle that it cannot answer for until its replicas have refilled it, x 1000 */
  18: i32 refilling_milli
  /** by how much its clock is ahead of the node asked's, as far as that can tell; negative: behind */
  19: i64 clock_ahead_ms
  /** partitions in which it misses writes that the node asked had no room to keep hints for */
  20: i64 partitions_missed
  /** of its disk, by its own word: "enough", "nearly full", "full" (it takes no writes); empty: it does not say */
  21: string disk
  22: i64 disk_free_bytes
  /** node.machine; absent: it has a machine to itself */
  30: optional string machine
}

/** How far the replicas of a table are proven equal, as far as the node asked owns it. */
struct TableConvergence {
  1: string table
  /** that this node owns */
  2: i64 partitions
  /** of them, not proven since this node began */
  3: i64 never_proven
  /** since the first of them was proven equal last, or since this node began */
  4: i64 oldest_ms
  /** keys of which nothing but a tombstone is left that may not go yet */
  5: i64 tombstones_waiting
}

/** How well requests are served, see StatusResponse.health; 0: an older node does not say. */
const i32 HEALTH_GOOD = 1
/** All tables serve at their own levels; something wants to be looked at, or another level is refused. */
const i32 HEALTH_WARNING = 2
/** Some requests are refused that ask for no level of their own. */
const i32 HEALTH_REFUSING = 3

struct StatusRequest {
  /** also every counter */
  1: optional bool counters
  /** also the certificates of clients */
  2: optional bool clients
}
/** By which a client is connected to this node, or was since it started. */
struct ClientCertificate {
  /** common name and serial number (hex) */
  1: string name
  2: string serial
  /** common name of the authority */
  3: string issuer
  /** in seconds since 1970 */
  4: i64 ends
  /** how long ago it left; 0: it is connected */
  5: i64 seen_s_ago
}
/** How clients, operators and monitoring connect to a node. */
struct SecurityStatus {
  /** "off", "both", "required" (security.mode) */
  1: string mode
  /** when the certificate of the node ends, in seconds since 1970 */
  2: optional i64 certificate_ends
  /** open connections */
  3: i32 plain_connections
  4: i32 tls_connections
  /** in mode "both": names of nodes that are up and not connected with TLS. Since 0.6.0 */
  5: optional list<string> plain_nodes
}
struct StatusResponse {
  1: i32 status
  2: string version
  3: string cluster
  /** 16 hex digits, and the configured name */
  4: string node
  5: string name
  6: i64 epoch
  7: i64 uptime_s
  /** "forming" while there is no ring yet, "serving", "reads only: <why>" */
  8: string state
  9: list<ashlar.RingMember> members
  /** the storage engine's figures, snake_case with units */
  10: list<Fact> engine
  11: list<Fact> counters
  12: i32 incarnation
  /** every node that is known, sorted by name */
  13: list<NodeStanding> nodes
  /** what stands in the way of a first ring or of taking part; empty: nothing */
  14: string problem
  /** the oldest that a proof of equal replicas should become (repair.convergence_target) */
  15: i64 convergence_target_ms
  /** sorted by name; none on a ring of one */
  16: list<TableConvergence> convergence
  /** names of nodes whose absence, hints or leftovers keep tombstones from going */
  17: list<string> tombstones_wait_for
  /** HEALTH_* of the cluster, as the node asked sees it */
  18: i32 health
  /** the same in a sentence: which levels are refused, and why */
  19: string verdict
  /** what an operator should look at, one sentence each */
  20: list<string> warnings
  /** where more or fewer nodes are needed, or more nodes would not help: a sentence for each data centre */
  21: list<string> capacity
  /** since 0.6.0 */
  22: optional SecurityStatus security
  /** how many nodes the traffic needs, also where nothing is to be done: a sentence for each data centre. Since 0.6.0 */
  23: optional list<string> advice
  /**
   * 16 hex digits, drawn with the first ring and kept for good: two clusters of one name differ in it. Absent before there is a
   * ring, and of nodes of 0.6.0 and older
   */
  24: optional string cluster_id
  /** where StatusRequest.clients asked for them, at most 1024. Absent of nodes of 0.6.0 */
  25: optional list<ClientCertificate> clients
}

struct ReplicationEntry {
  1: string datacentre
  2: i32 replicas
}
struct TableDescription {
  1: string name
  2: i32 id
  3: i32 replicas
  /** when given, instead of replicas */
  4: list<ReplicationEntry> per_datacentre
  5: string resolver
  6: string engine
  /** seconds; 0: never expires */
  7: i64 ttl_s
  8: i32 read_level
  9: i32 read_replicas
  10: i32 write_level
  11: i32 write_replicas
  /**
   * of describe_tables: how many keys the node asked holds, about: one that was written again or removed counts once more
   * until clean-up has met it. Absent: its storage engine cannot tell
   */
  12: optional i64 keys_here
  /** and how many bytes they take on its disk, about; in memory, where the engine keeps them there */
  13: optional i64 bytes_here
  /** only owners count for requests that do not say otherwise (Consistency.owners_only). Absent: an older node, false */
  14: optional bool owners_only
  /** false: a put with neither context nor overwrite is refused. Absent: an older node, true */
  15: optional bool blind_puts
  /** all other settings that are not as usual, as in SetTableRequest. Absent of nodes of 0.6.0 and older */
  16: optional list<Fact> settings
}
/** Who obeys a change of rights or limits by now. */
struct Confirmation {
  /** 0: nobody was asked */
  1: i32 members
  /** by name: these may go by the settings of before until they hear of the others */
  2: list<string> unconfirmed
  /** for people */
  3: list<string> notes
}
struct CreateTableRequest {
  /** [a-z0-9_-]{1,48} */
  1: string name
  /** 0: the node's default */
  2: i32 replicas = 0
  3: optional list<ReplicationEntry> per_datacentre
  4: optional string resolver
  5: optional string engine
  6: optional i64 ttl_s
  7: optional ashlar.Consistency read_consistency
  8: optional ashlar.Consistency write_consistency
  /**
   * milliseconds the members may take to agree, 1 to 60000; absent: 10000. Then the failure says what became of it:
   * UNAVAILABLE, nothing was put to the vote and nothing will be; TIMED_OUT, it may still be made
   */
  9: optional i32 timeout_ms
  /** as in TableDescription. They need 0.3.0 on all members; absent: false and true, or for alter_table as they are */
  10: optional bool owners_only
  11: optional bool blind_puts
}
struct CreateTableResponse {
  1: i32 status
  2: TableDescription table
  3: optional Confirmation confirmation
}
/** Makes or alters a table by any of its settings. One that the node does not know is refused. */
struct SetTableRequest {
  1: string name
  /** names and values as options of `ashlar table create` have them: "ttl" "1h", "named-only" "true", "readers" "+web,-old" */
  2: list<Fact> settings
  3: bool create
  /** although somebody would be refused from then on */
  4: bool anyway
  /** as in CreateTableRequest */
  5: optional i32 timeout_ms
}
struct TableSettings {
  1: string name
  2: list<Fact> settings
}
struct SetClusterRequest {
  /** as options of `ashlar cluster alter` have them */
  1: list<Fact> settings
  /** rights and limits of tables, in the same step */
  2: list<TableSettings> tables
  3: bool anyway
  /** as in CreateTableRequest */
  4: optional i32 timeout_ms
}
struct DescribeClusterRequest {
}
struct ClusterResponse {
  1: i32 status
  /** those that are not as usual */
  2: list<Fact> settings
  3: optional Confirmation confirmation
}
struct HistoryRequest {
}
struct NotedChange {
  /** microseconds since 1970 UTC, by the clock of the node that was asked */
  1: i64 at_us
  2: string node
  /** for people: "'ann' from 10.0.0.4", "drop table 'carts'" */
  3: string who
  4: string what
  /** the name in `who`, exactly as in the certificate; empty: the caller had none */
  5: optional string user
}
struct HistoryResponse {
  1: i32 status
  /** the last 100 changes of tables, rights and the ring, oldest first. They are kept from the first grant on */
  2: list<NotedChange> changes
}
struct UnnamedUsesRequest {
}
/** What a user has done without having been granted it, at all members since they started. */
struct UnnamedUse {
  /** empty: without a name */
  1: string user
  /** empty: the cluster */
  2: string table
  3: string right
  4: i64 times
  /** the last time, and from where */
  5: i64 ago_s
  6: string address
}
struct UnnamedUsesResponse {
  1: i32 status
  2: list<UnnamedUse> uses
  /** members that did not say, by name */
  3: list<string> silent
  /** false: nobody was granted anything, so nobody is counted */
  4: bool counted
}
/** A setting of one node, by its name or 16 hex digits. */
struct NodeSetting {
  1: string node
  2: string value
}
/** By what "advice" judges how many nodes are needed. What is not given has its default. */
struct CapacityRules {
  /** how busy a node shall be, and how full its disk, in percent */
  1: i32 load_percent = 60
  2: i32 disk_percent = 70
  /** a second, of one node as a replica; 0: they do not count */
  3: i32 requests = 0
  /** nodes that a data centre keeps in any case; 0: as many as there are replicas */
  4: i32 least = 0
  /** for so long more nodes must be needed, and fewer nodes do, before it says so; and until a new machine runs a node */
  5: i32 short_for_s = 180
  6: i32 ample_for_s = 1800
  7: i32 machine_time_s = 300
}
/** How many nodes the traffic of a data centre needs. */
struct CapacityAdvice {
  /** empty: the whole cluster */
  1: string datacentre
  /** "steady", "quiet", "ample", "rising", "short", "moving", "blocked", "no-relief", "uneven", "slow" */
  2: string state
  /** nodes that have a share of the keys */
  3: i32 have
  4: i32 wanted
  5: i32 busy_milli
  /** for people, with its numbers */
  6: string sentence
  /** new nodes that wait there, by name */
  7: list<string> waiting
  /** "ample": the node that could leave */
  8: string leave
  /** members that are down and were not given up, by name: a move waits for them */
  9: list<string> down
  /** members that have no share of the keys once all has moved, by name */
  10: list<string> leaving
  /** `have` and `wanted` count machines, since some run several nodes. `waiting` and `leave` then have "machine:NAME" */
  11: optional bool counts_machines
}
/** What `ashlar cluster autoscale` leaves with a node, which keeps the last one until it stops. At most 64 KiB. */
struct AutoscaleNote {
  /** what has failed, for people, by the data centre of an advice; shown for `lasts_s` seconds */
  1: map<string, string> sentences
  2: i32 lasts_s
  /** for the next autoscale; the node does not read it */
  3: string memory
  /** seconds since 1970, by the clock of autoscale */
  4: i64 written_s
}
/** What an operator asks of the ring. Lists are for "plan". */
struct ChangeRingRequest {
  /**
   * "status": how far a move is. "plan": what a change would do; nothing changes. "commit": begins a planned change, asked of
   * the node that made the plan. "pause", "resume". "cancel": what has moved goes back. "advice": how many nodes are needed.
   * "note": the node keeps `autoscale`
   */
  1: string action
  /** new nodes, which wait; members that leave; members that never come back. "machine:NAME": all nodes of it */
  2: list<string> join
  3: list<string> leave
  4: list<string> dead
  /** node: a member; value: the new node that takes its place */
  5: list<NodeSetting> replace
  6: list<NodeSetting> capacity
  7: list<NodeSetting> rack
  /**
   * risks to take: "few-nodes", "few-machines", "one-rack", "fewer-racks", "full-disk", "empty-datacentre", "data-loss",
   * "no-majority"
   */
  8: list<string> allow
  /** "commit": as the plan's response names it */
  9: optional string plan
  /** as in CreateTableRequest */
  10: optional i32 timeout_ms
  /** "plan": partitions move off the nodes that serve most requests. Goes with no other change */
  11: optional bool balance
  /** "plan": so many nodes that do not exist, and so many of the members. Only to see: such a plan has no name */
  12: optional i32 imagined_join
  13: optional i32 imagined_leave
  /** of members that have moved */
  14: optional list<NodeSetting> datacentre
  /** "plan": the plugin that shall place keys. Goes with no other change */
  15: optional string replicator
  /** "advice" */
  16: optional CapacityRules rules
  /** "note" */
  17: optional AutoscaleNote autoscale
}
/** One node before and after a plan. Shares are parts of a million of one copy of all data; bytes are estimates. */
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
  /** while data moves: what comes is there before what goes is dropped */
  10: i64 disk_used_then_bytes
  /** 0: not known */
  11: i64 disk_bytes
  /** with balance: parts of a million of the requests that all nodes serve as replicas */
  12: i32 load_now_ppm
  13: i32 load_then_ppm
  /** with balance: an estimate, once what goes is dropped */
  14: i64 data_now_bytes
  15: i64 data_then_bytes
  /** absent: it has a machine to itself */
  16: optional string machine
}
/** A key that gets most of the requests to its partition, where that has a quarter or more of a node's. */
struct HotKey {
  1: string table
  /** the first 128 bytes */
  2: binary key
  3: bool key_goes_on
  /** x 1000: of the requests to its partition, and what part of a node's requests that has */
  4: i32 share_milli
  5: i32 partition_milli
  /** that say so, by name */
  6: list<string> nodes
}
/** Any so many nodes, or racks, may be lost, and each table still serves at its own levels. */
struct Survival {
  1: i32 nodes
  2: i32 racks
  /** absent: each node has a machine to itself */
  3: optional i32 machines
}
struct ChangeRingResponse {
  1: i32 status
  2: i64 epoch
  /** of a plan, or the one that runs; empty: none */
  3: string plan
  4: list<PlannedNode> nodes
  5: i64 moved_bytes
  /** that any plan with these shares must move, and the first over the second x 1000 */
  6: i64 least_bytes
  7: i32 moved_milli
  8: i64 seconds
  /** the busiest node's share over the mean by capacity, x 1000 */
  9: i32 busiest_now_milli
  10: i32 busiest_then_milli
  11: Survival before
  12: Survival during
  13: Survival after
  14: list<string> warnings
  /** partitions that get other owners and have not yet; of them those whose writes need both quorums now */
  15: i32 partitions_moving
  16: i32 partitions_joint
  17: bool paused
  /** what keeps them; empty: nothing, or another node drives the move */
  18: string waits_for
  /** new nodes that wait to be taken in, by name; "machine:NAME" once all of a machine are there */
  19: list<string> waiting
  /** with balance: requests that replicas served in a minute; the busiest node's over its share by capacity, x 1000 */
  20: i64 requests_a_minute
  21: i32 load_busiest_now_milli
  22: i32 load_busiest_then_milli
  /** with balance: why nothing should move; then `plan` is empty */
  23: string no_gain
  /** also of "status" */
  24: list<HotKey> hot_keys
  /** with balance: what the plan evens out, "requests" or, where one is nearly full, "disks" */
  25: string evens_out
  /** "advice": one for each data centre */
  27: optional list<CapacityAdvice> advice
  /** "status" and "advice": the last note, without sentences whose time is over */
  28: optional AutoscaleNote autoscale
}
struct DescribeTablesRequest {
  /** empty: all */
  1: optional string name
}
struct DescribeTablesResponse {
  1: i32 status
  /** without the right status only those that the user may read or write */
  2: list<TableDescription> tables
  /** that was asked, as 16 hex digits. Absent of nodes of 0.6.0 and older */
  3: optional string node
}
struct DropTableRequest {
  1: string name
  /** as in CreateTableRequest */
  2: optional i32 timeout_ms
}
struct DropTableResponse {
  1: i32 status
  2: i32 id
}

/** What one member of the ring has of the data. */
struct OwnershipShare {
  /** 16 hex digits, and the configured name where it is known */
  1: string node
  2: string name
  /** host:port for clients */
  3: string address
  4: string datacentre
  5: string rack
  6: i32 capacity
  /** partitions that it claims */
  7: i32 partitions
  /** of all tokens, and so about of all keys, x 1,000,000: of which it is the first owner, and of which it is an owner */
  8: i32 claimed_ppm
  9: i32 held_ppm
}
struct OwnershipRequest {
  /** whose replication counts */
  1: string table = "default"
}
struct OwnershipResponse {
  1: i32 status
  2: i64 epoch
  3: string partitioner
  4: i32 partitions
  5: TableDescription table
  /** one for each member */
  6: list<OwnershipShare> shares
}

struct ConfigRequest {
}
struct ConfigEntry {
  /** dotted name, and the effective value as an operator would write it */
  1: string name
  2: string text
  /** "default", "file:line", "environment NAME", "command line" */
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
  /** whether this node runs it */
  6: bool loaded
  /** whether nodes that differ in it refuse each other; whether the simulator can run it */
  7: bool cluster_affecting
  8: bool deterministic
  /** why a module that was found cannot be loaded */
  9: optional string refusal
}
struct PluginsResponse {
  1: i32 status
  2: list<PluginCard> plugins
}

/** Asks one node for work that takes long; it is answered at once, and followed with `errands`. */
struct ScrubRequest {
}
struct RepairRequest {
  /** empty: all */
  1: optional string table
  /** tokens, 16 hex digits each, both ends included; absent: the end of the circle */
  2: optional string first
  3: optional string last
  /** only the replicas of this data centre, the node asked among them */
  4: optional string datacentre
  /** only partitions that this node is the first to compare: said to every member, each is compared once */
  5: optional bool as_first
  /** compare, and change nothing */
  6: optional bool dry_run
}
struct CancelErrandRequest {
  1: i64 errand
}
struct ErrandResponse {
  1: i32 status
  /** its number on this node, never used again there; never 0 */
  2: i64 errand
}

struct BadBlock {
  1: string file
  2: i64 offset
  3: string detail
  /** "refilled" (from replicas), "refilling"; "rewritten" (from what the node itself has elsewhere), "rewriting"; "kept"
      (nobody else has it, or something stands in the way: see the node's problem) */
  4: string healing
}
struct ScrubReport {
  1: i64 blocks
  2: i64 bytes
  /** an estimate of what there is to read */
  3: i64 bytes_in_all
  4: list<BadBlock> bad
}
/** What one other replica had otherwise than the node asked. */
struct ReplicaDifference {
  /** 16 hex digits, and the configured name where it is known */
  1: string node
  2: string name
  /** a lower bound: where a whole range is missing its keys are not compared one by one */
  3: i64 keys
  /** it did not answer for some partitions, or refused */
  4: bool silent
}
struct RepairReport {
  /** of a table, that this node compares */
  1: i64 partitions
  2: i64 partitions_done
  /** of those done */
  3: i64 partitions_equal
  /** of those done: somebody did not answer, or something could not be shipped */
  4: i64 partitions_failed
  /** of a table, in the range asked for, that are others' to compare */
  5: i64 partitions_elsewhere
  6: i64 ranges_compared
  7: i64 keys_differing
  8: i64 entries_given
  9: i64 bytes_given
  10: i64 entries_fetched
  11: i64 bytes_fetched
  /** that fit no message */
  12: i64 entries_too_large
  /** the other replicas that differed or were silent, by name */
  13: list<ReplicaDifference> replicas
  /** the last cause of a failed partition; empty: none */
  14: string problem
}
struct ErrandReport {
  1: i64 errand
  /** "scrub", "repair", "verify" (a repair's dry run) */
  2: string kind
  /** "running", "done", "failed", "cancelled" */
  3: string state
  /** why it failed */
  4: string detail
  5: i64 began_ms_ago
  6: i64 took_ms
  /** empty: all tables */
  7: string table
  8: string first
  9: string last
  10: string datacentre
  11: optional ScrubReport scrub
  12: optional RepairReport repair
}
struct ErrandsRequest {
  /** only this one; NOT_FOUND when the node has none of this number (any more) */
  1: optional i64 errand
}
struct ErrandsResponse {
  1: i32 status
  /** those under way and the last 32 that ended, by number */
  2: list<ErrandReport> errands
}

/** What a node knows of one actor's writes to a key: all up to `base`, and the `dots` above it. */
struct ClockPart {
  /** 16 hex digits, and the configured name where it is known */
  1: string node
  2: string name
  3: i32 incarnation
  4: i64 base
  5: list<i64> dots
}
/** A version without its value. */
struct ExplainedVersion {
  /** "value", "removed", "expired" */
  1: string what
  /** node (16 hex digits), incarnation and counter of the write */
  2: string dot
  /** name of the node that coordinated the write, where it is known */
  3: string writer
  /** microseconds since 1970 UTC by that node's clock */
  4: i64 written_us
  5: optional i64 expires_us
  6: i64 value_bytes
  /** 16 hex digits: XXH3 of the value; empty for a tombstone */
  7: string value_hash
}
struct ExplainedEntry {
  /** 0: nothing */
  1: i64 entry_bytes
  /** 16 hex digits: equal entries are equal bytes; empty: nothing */
  2: string entry_hash
  3: list<ExplainedVersion> versions
  4: list<ClockPart> clock
  /** the clock was pruned */
  5: bool truncated
}
/** One node of the preference list, and what it said. */
struct ExplainedReplica {
  1: string node
  2: string name
  3: string datacentre
  4: string rack
  /** "alive", "slow", "suspect", "down", as the node asked sees it */
  5: string state
  /** place in the preference list, from 1 */
  6: i32 rank
  7: bool owner
  /** name of the owner whose writes it would take now; empty: of none */
  8: string stands_in_for
  /** "entry", "nothing", "failed", "unreachable", "silent" */
  9: string said
  /** why it failed */
  10: string detail
  11: i64 epoch
  12: ExplainedEntry entry
  /** names of owners it keeps a hint of this key for */
  13: list<string> owes
  /** versions of the joined entry that it has not, and versions it has that were replaced */
  14: i32 lacks
  15: i32 outdated
  /** an owner with less than the joined entry: read repair would give it that */
  16: bool repaired
}
struct ExplainKeyRequest {
  1: string table
  2: binary key
  /** how long to wait for the nodes; absent: 2000 */
  3: optional i32 timeout_ms
}
struct ExplainKeyResponse {
  1: i32 status
  2: string table
  3: string resolver
  /** 16 hex digits each */
  4: string token
  5: string partition_first
  6: string partition_last
  7: i64 epoch
  /** the first so many replicas are owners */
  8: i32 owners
  /** the preference list, in order */
  9: list<ExplainedReplica> replicas
  /** what a read of all of them would find */
  10: ExplainedEntry joined
}

/**
 * A checkpoint is the node's data as it was at one moment, for a backup to read. It costs little space, and the node removes
 * it when nobody asked for 10 minutes, when its disk is nearly full, and when it restarts: NOT_FOUND from then on. There are
 * at most 4; another one takes the place of one that nobody asked for since 10 seconds.
 */
struct CheckpointRequest {
  /** absent: make one. The answer has its number at once; ask again until it is ready */
  1: optional i64 checkpoint
  /** tell only of files after this one; a response has at most 1000 */
  2: optional string files_after
  /** remove it after this answer */
  3: optional bool remove
  /** with remove: a backup has all of it. The node remembers when, for monitoring */
  4: optional bool complete
  /** when making one: also count its entries, which goes on in the background after it is ready */
  5: optional bool count
}
struct CheckpointTable {
  1: i32 id
  /** keys of this table in the checkpoint, including tombstones */
  2: i64 entries
}
struct CheckpointCount {
  /** false while the node is still counting */
  1: bool done
  /** empty until it is done; tables without entries are left out */
  2: list<CheckpointTable> tables
  /** blocks that the node could not read, and the error of the first; their entries are not counted */
  3: i64 damaged_blocks
  4: string damage
}
struct CheckpointFile {
  1: string name
  2: i64 bytes
  /** 16 hex digits. Files of this node with equal name, bytes and mark have equal content, also in other checkpoints */
  3: string mark
}
struct CheckpointResponse {
  1: i32 status
  2: i64 checkpoint
  3: bool ready
  /** "engine": files of the storage engine; "entries": docs/internals/disk.md, Backups */
  4: string form
  /** by name; none until it is ready */
  5: list<CheckpointFile> files
  6: bool more
  /** the storage engine of this node; absent before 0.8.0 */
  7: optional string engine
  /** present if the checkpoint was made with `count`; absent before 0.8.0 */
  8: optional CheckpointCount count
}
struct ReadCheckpointRequest {
  1: i64 checkpoint
  /** one of its files */
  2: string file
  3: i64 offset
  /** at most 1 MiB */
  4: i32 bytes
}
struct ReadCheckpointResponse {
  1: i32 status
  /** shorter than asked for only at the end of the file */
  2: binary content
  /** 16 hex digits: XXH3 of the content */
  3: string checksum
}

/** A link to the console (docs/operations.md), which a browser opens. */
struct OpenConsoleRequest {
}
struct OpenConsoleResponse {
  1: i32 status
  /** host:port of listen.http */
  2: string address
  /** for 12 hours: whoever sends it as "Authorization: Bearer" has the rights of the user who asked for it */
  3: string ticket
  /** https, and a client's certificate in the browser */
  4: bool needs_tls
}

service AshlarAdmin {
  StatusResponse status(1: StatusRequest request) throws (1: ashlar.StoreError failure)
  CreateTableResponse create_table(1: CreateTableRequest request) throws (1: ashlar.StoreError failure)
  /** Changes what is given of levels, ttl_s and replicas; other replicas begin to move the data. */
  CreateTableResponse alter_table(1: CreateTableRequest request) throws (1: ashlar.StoreError failure)
  /** Nodes of 0.6.0 and older have none of the next five. */
  CreateTableResponse set_table(1: SetTableRequest request) throws (1: ashlar.StoreError failure)
  ClusterResponse set_cluster(1: SetClusterRequest request) throws (1: ashlar.StoreError failure)
  ClusterResponse describe_cluster(1: DescribeClusterRequest request) throws (1: ashlar.StoreError failure)
  HistoryResponse history(1: HistoryRequest request) throws (1: ashlar.StoreError failure)
  /** Asks all members. */
  UnnamedUsesResponse unnamed_uses(1: UnnamedUsesRequest request) throws (1: ashlar.StoreError failure)
  /** Nodes join, leave and are replaced; see ChangeRingRequest. */
  ChangeRingResponse change_ring(1: ChangeRingRequest request) throws (1: ashlar.StoreError failure)
  DescribeTablesResponse describe_tables(1: DescribeTablesRequest request) throws (1: ashlar.StoreError failure)
  DropTableResponse drop_table(1: DropTableRequest request) throws (1: ashlar.StoreError failure)
  OwnershipResponse ownership(1: OwnershipRequest request) throws (1: ashlar.StoreError failure)
  ConfigResponse config(1: ConfigRequest request) throws (1: ashlar.StoreError failure)
  PluginsResponse plugins(1: PluginsRequest request) throws (1: ashlar.StoreError failure)
  /** Reads every block on this node's disk; what is bad is refilled from the replicas. */
  ErrandResponse scrub(1: ScrubRequest request) throws (1: ashlar.StoreError failure)
  /** Compares what this node owns with the other owners at once, and heals what differs. */
  ErrandResponse repair(1: RepairRequest request) throws (1: ashlar.StoreError failure)
  ErrandsResponse errands(1: ErrandsRequest request) throws (1: ashlar.StoreError failure)
  /** A scrub runs to its end; a repair ends with the partition it is at. */
  ErrandResponse cancel_errand(1: CancelErrandRequest request) throws (1: ashlar.StoreError failure)
  /** Asks every node of the key's preference list what it holds. Changes nothing. */
  ExplainKeyResponse explain_key(1: ExplainKeyRequest request) throws (1: ashlar.StoreError failure)
  /** Since 0.6.0 */
  OpenConsoleResponse open_console(1: OpenConsoleRequest request) throws (1: ashlar.StoreError failure)
  /** Makes a checkpoint of this node's data, tells of one, or removes it. */
  CheckpointResponse checkpoint(1: CheckpointRequest request) throws (1: ashlar.StoreError failure)
  ReadCheckpointResponse read_checkpoint(1: ReadCheckpointRequest request) throws (1: ashlar.StoreError failure)
}
