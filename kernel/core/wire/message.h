// What one node says to another, as values.
//
// Views borrow from the frame they were read from (or from whoever sends); a module copies what must last. Numbers
// that stand in bytes are fixed in codec.h. A request has a Ref of its sender; the answer brings it back.
// Two transports: the peer link (framed TCP on the loop) for what a client waits for, ZeroMQ for the rest.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "ashlar/result.h"
#include "ashlar/ring.h"
#include "ashlar/types.h"
#include "wire/feed_messages.h"
#include "wire/ref.h"
#include "wire/repair_messages.h"
#include "wire/roster_entry.h"
#include "wire/scan_line.h"
#include "wire/serial_messages.h"
#include "wire/slow_log_messages.h"
#include "wire/wait.h"

namespace ashlar::wire {

/// The first message on a link, in both directions: what frames do not say. Nothing else is read before it.
struct Greeting {
    std::string cluster;  ///< cluster.name, for a message that names both
    std::string name;     ///< node.name
    std::uint8_t protocol_min = wire::protocol_min;
    std::uint8_t protocol_max = wire::protocol_max;
    std::string parts;  ///< as RosterEntry::parts
};

// ---- replica requests (link) ----

struct ReadRequest {
    Ref ref;
    Epoch epoch;
    EntryKey key;
    bool digest = false;  ///< only the hash of the entry is wanted
    Duration left{0};     ///< until the asker's deadline: later work is for nobody
};
struct ReadResponse {
    Ref ref;
    Fault fault;
    View entry;                ///< empty: nothing is held, or a digest was asked
    std::uint64_t digest = 0;  ///< kit::hash64 of the entry; 0 when nothing is held
    bool complete = true;      ///< an owner that holds all of the range: its "nothing" counts
    bool returned = false;     ///< but others may still hold hints for it (handoff/awaited_hints.h)
    Waited waited = {};
};
struct WriteRequest {
    Ref ref;
    Epoch epoch;
    EntryKey key;
    View entry;
    Sync sync = Sync::always;  ///< never table_default
    NodeId absent;             ///< given: keep it as a hint for this owner
    Duration left{0};
};
struct WriteResponse {
    Ref ref;
    Fault fault;
    bool synced = false;
    Waited waited = {};
};
/// Entries of one partition, in the engine's order.
struct ScanRequest {
    Ref ref;
    Epoch epoch;
    TableId table;
    TokenRange tokens;
    bool reverse = false;
    bool resume = false;  ///< strictly behind (after_token, after_key)
    Token after_token = 0;
    View after_key;
    std::uint32_t entries_max = 0;
    std::uint32_t bytes_max = 0;
    Duration left{0};
    // Since protocol 11.
    bool list = false;    ///< the keys of these tokens are in order, and few may be wanted
    View stop = {};       ///< of a list: it ends at this key, in reverse below it; empty: with the tokens
    bool digest = false;  ///< of a list: only the hash of the lines is wanted
};
struct ScanResponse {
    Ref ref;
    Fault fault;
    std::vector<ScanLine> lines;
    bool more = false;      ///< the bounds ended it, not the range
    bool complete = true;   ///< as ReadResponse::complete
    bool returned = false;  ///< as ReadResponse::returned
    // Since protocol 11.
    std::uint64_t digest = 0;  ///< given: in the place of the lines (request/scan/range_read.h)
    Waited waited = {};
};
/// What is known of a write that failed.
enum class Landed : std::uint8_t {
    unsaid,  ///< it did not fail, or was refused before it began
    no,      ///< nothing was written, nor will be
    maybe,   ///< it may be there, or come yet
};
/// One key of a client's order, passed on by a node that is no replica of it.
struct ForwardRequest {
    Ref ref;
    Epoch epoch;
    std::uint8_t call = 0;  ///< port::Call of a single key
    EntryKey key;
    View value;
    View seen;           ///< causal context, admitted as far as a stranger to the key can
    WallTime stamp{0};   ///< where stamps decide: later than all it has seen; it gets this one or a later
    bool again = false;  ///< another was told to make it: what is held of it is seen through, and nothing is made
    bool has_context = false;
    bool overwrite = false;
    bool strict = false;
    Duration ttl{0};
    Sync sync = Sync::always;
    RequestId request;
    bool drawn = false;  ///< the client gave no request id: this one is the sender's, should it pass it on again
    Consistency read;
    Consistency write;
    Duration left{0};
    WallTime unused{0};   ///< always 0
    bool waits = false;   ///< answer with ForwardReady, and make nothing before ForwardStart
    WallTime expires{0};  ///< given: exactly then, whatever is left of `ttl`
    WallTime written{0};  ///< given: the value is as old as that
};
struct OrderValue {
    View value;
    WallTime wall;
    WallTime expires{0};
    Dot dot;
};
struct ForwardResponse {
    Ref ref;
    Fault fault;
    bool retry_safe = true;
    bool found = false;
    bool stored = false;
    std::vector<OrderValue> values;
    View context;  ///< as the client shall give it back
    // port::Achieved
    std::uint32_t answered = 0;
    std::uint32_t owners = 0;
    std::uint32_t synced = 0;
    std::uint32_t hints = 0;
    std::uint32_t needed = 0;
    std::uint32_t replicas = 0;
    Epoch epoch;
    bool merged = false;
    Landed landed = Landed::unsaid;  ///< of a write with a fault
    Waited waited = {};
};

/// A write for several nodes of one data centre, sent there once: whoever gets it takes it too and hands it onward.
/// Each answers the coordinator with a WriteResponse.
struct Onward {
    NodeId node;
    NodeId absent;  ///< as WriteRequest::absent
};
struct RelayRequest {
    WriteRequest write;
    NodeId origin;  ///< given: it was handed onward, and this is the coordinator
    std::vector<Onward> onward;
};

// ---- liveness (background) ----

struct GossipDigest {
    std::vector<RosterMark> marks;
    std::vector<HeartbeatMark> heartbeats{};  ///< in large clusters, instead of `marks`; sorted by node
};
struct GossipDelta {
    std::vector<RosterEntry> entries;         ///< newer than the digest said
    std::vector<RosterMark> wanted;           ///< the digest knew newer: send these
    std::vector<HeartbeatMark> heartbeats{};  ///< higher than those of the digest; sorted by node
};
struct Probe {
    Ref ref;
    NodeId target;     ///< whoever gets it, or somebody to be probed for the asker
    Duration wait{0};  ///< the asker's; a helper says "no answer" at three quarters of it
};
struct ProbeResponse {
    Ref ref;
    NodeId target;
    bool alive = true;
};

// ---- agreement on the next epoch (background; kernel/core/consensus) ----

struct Ballot {
    std::uint64_t round = 0;
    NodeId node;
    auto operator<=>(const Ballot&) const = default;
};
struct Prepare {
    Epoch epoch;  ///< the one to be decided
    Ballot ballot;
    std::uint64_t voters = 0;  ///< hash of who votes: another list is refused
    // Since protocol 13.
    Ballot known{};              ///< the proposer has the value of this ballot, and needs none that is not newer
    std::vector<NodeId> lost{};  ///< of a recovery: the nodes that it force-removes, sorted
};
struct Promise {
    Epoch epoch;
    Ballot ballot;
    bool granted = false;
    Ballot promised;  ///< when refused: by what
    Ballot accepted;  ///< round 0: nothing accepted yet
    View value;       ///< empty unless `accepted` is above Prepare::known
};
struct Accept {
    Epoch epoch;
    Ballot ballot;
    std::uint64_t voters = 0;
    View value;
};
struct Accepted {
    Epoch epoch;
    Ballot ballot;
    bool granted = false;
    Ballot promised;
};
inline constexpr std::uint8_t protocol_of_decisions = 13;
/// The value of this ballot's Accept was decided. A node that lacks the value sends a StateRequest.
struct Decided {
    Epoch epoch;
    Ballot ballot;
};
/// Who holds an older state asks; who learns or is asked gives the decided one.
struct StateRequest {
    Epoch have;
};
struct PushState {
    Epoch epoch;
    View state;
};

// ---- hints (background) ----

struct PushHint {
    Ref ref;
    EntryKey key;
    View entry;
};
struct HintAck {
    Ref ref;
    Fault fault;
    std::uint32_t load_milli = 0;  ///< of the owner, which paces what comes next
};

// ---- a write that is passed on in two steps (link) ----

/// Whoever was asked to coordinate would, and has made nothing yet.
struct ForwardReady {
    Ref ref;    ///< of the ForwardRequest
    Ref there;  ///< names the order to the one that is ready
    Waited waited = {};
};
/// Said to one node only, once.
struct ForwardStart {
    Ref ref;
    Ref there;
};

// ---- an operator's question (link) ----

/// All that a node holds of a key, whatever its epoch, and for which of these owners it keeps a hint of it.
struct ExplainRequest {
    Ref ref;
    EntryKey key;
    std::vector<NodeId> owners;
    Duration left{0};
};
struct ExplainResponse {
    Ref ref;
    Fault fault;
    Epoch epoch;               ///< of the ring it serves by
    View entry;                ///< empty: nothing is held
    std::vector<NodeId> owes;  ///< of the owners asked about
};

/// What the partitions cost this node, for a plan that moves load.
struct LoadRequest {
    Ref ref;
};
/// Requests that a node has served as a replica, and data that it has, in the partition that begins with this token.
struct PartitionLoad {
    Token first = 0;
    std::uint32_t reads = 0;
    std::uint32_t writes = 0;
    std::uint64_t written_bytes = 0;
    std::uint64_t held_bytes = 0;
};
/// Of one table, everything that a node has: about as much as it would send.
struct TableBytes {
    TableId table;
    std::uint64_t bytes = 0;
};
struct LoadResponse {
    Ref ref;
    Duration counted{0};  ///< in so much time
    std::vector<PartitionLoad> partitions;
    std::vector<TableBytes> tables;        ///< none: its storage engine cannot tell
    std::vector<std::string> replicators;  ///< all that it has loaded (ring/replicators.h)
};

// ---- rights (link); since protocol 10 ----

/// Asks who uses the receiver, or only which state it obeys.
struct RightsRequest {
    Ref ref;
    Epoch epoch;  ///< of the sender: a receiver that is behind catches up
    bool with_users = false;
};
/// What a user has done at one node without having been granted it.
struct CountedUse {
    std::string user;
    TableId table;           ///< 0: the cluster
    std::uint8_t right = 0;  ///< kit::Rights
    std::uint64_t times = 0;
    Duration ago{0};      ///< the last time,
    std::string address;  ///< and from where
};
/// Most uses, and most users, that a node remembers.
inline constexpr std::size_t counted_uses_max = 1024;
struct RightsResponse {
    Ref ref;
    Epoch epoch;  ///< whose rights and revocations it obeys
    bool requires_tls = false;
    std::string name, serial, issuer;  ///< of its certificate
    std::vector<CountedUse> uses;
    std::vector<std::string> users;  ///< who have connected since it started
};

// ---- a node that has returned (background) ----

/// Asks whether the receiver still holds hints for the sender.
struct HintsRequest {
    Ref ref;
};
struct HintsResponse {
    Ref ref;
    bool none = false;  ///< and the sender finds the other one up, so it takes no more for it
};

// ---- quotas (background); since protocol 13 ----

/// The size of a table on some nodes.
struct MeasuredTable {
    TableId table;
    std::uint64_t bytes = 0;
    std::uint64_t coverage = 0;  ///< The sum of the token ranges that were measured. The whole ring is 2^32.
};
/// The sums of a node and its descendants, which it sends to its parent (server/quota/usage_exchange.h).
struct UsageReport {
    std::vector<MeasuredTable> tables;
    bool urgent = false;  ///< A table may be about to reach its quota.
};
/// The usage of the tables in the whole cluster, which a node passes on to its children.
struct UsageTotals {
    std::vector<TableBytes> tables;
};

// ---- safe restarts (link); since protocol 13 ----

/// Asks a member whether it can be relied on while another node is stopped.
struct ConditionRequest {
    Ref ref;
};
struct ConditionResponse {
    Ref ref;
    Epoch epoch;
    std::uint32_t incarnation = 0;
    bool rebuilding = false;
    bool rejects_writes = false;
    bool awaits_hints = false;
    bool stores_hints = false;
    bool damaged = false;               ///< it has a corrupt block that it cannot repair
    bool is_volatile = false;           ///< its storage engine loses all data when the node stops
    std::vector<NodeId> behind = {};    ///< nodes that it knows to have missed writes
    std::vector<NodeId> suspects = {};  ///< members that it considers suspect or down
    bool disk_hangs = false;            ///< a sync that it made for this check has not completed; since protocol 15
};

/// The order is the number on the wire (codec.h): only ever append.
using Message =
    std::variant<Greeting, ReadRequest, ReadResponse, WriteRequest, WriteResponse, ScanRequest, ScanResponse,
                 ForwardRequest, ForwardResponse, GossipDigest, GossipDelta, Probe, ProbeResponse, Prepare, Promise,
                 Accept, Accepted, StateRequest, PushState, PushHint, HintAck, ExplainRequest, ExplainResponse,
                 RelayRequest, HashRequest, HashResponse, FetchRequest, FetchResponse, PushEntries, EntriesAck,
                 SyncResult, ForwardReady, ForwardStart, LoadRequest, LoadResponse, GroupRequest, GroupResponse,
                 GroupResult, HintsRequest, HintsResponse, RightsRequest, RightsResponse, SerialRequest, SerialResponse,
                 SerialRead, SerialWrite, SerialVote, Decided, UsageReport, UsageTotals, ConditionRequest,
                 ConditionResponse, ClearRequest, ClearResponse, SlowLogRequest, SlowLogResponse, LogRequest,
                 LogResponse, WatchRequest, WatchResponse, WriteNotice>;

/// Whose words a frame carries.
struct Sender {
    NodeId node;
    std::uint32_t incarnation = 0;
    auto operator<=>(const Sender&) const = default;
};

}  // namespace ashlar::wire
