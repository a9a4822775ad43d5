// The core's messages between nodes, as plain values. Modules add their own (module_message.h).
//
// Views point into the frame that was decoded, or into the sender's memory, so a receiver copies what it needs for
// longer. codec.h defines the encoding. A request carries a Ref chosen by its sender, and the response repeats it.
// Messages for which a client waits use the peer link (framed TCP on the event loop), and all others use ZeroMQ.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "ashlar/result.h"
#include "ashlar/ring.h"
#include "ashlar/types.h"
#include "wire/module_message.h"
#include "wire/ref.h"
#include "wire/repair_messages.h"
#include "wire/roster_entry.h"
#include "wire/scan_line.h"
#include "wire/wait.h"

namespace ashlar::wire {

/// The first message in each direction of a connection between nodes. It identifies the cluster and the protocols.
struct Greeting {
    std::string cluster;  ///< The setting cluster.name, so that an error can name both clusters.
    std::string name;     ///< The setting node.name.
    std::uint8_t protocol_min = wire::protocol_min;
    std::uint8_t protocol_max = wire::protocol_max;
    std::string parts;  ///< See RosterEntry::parts.
};

// Requests to replicas, on the peer link.

struct ReadRequest {
    Ref ref;
    Epoch epoch;
    EntryKey key;
    bool digest = false;  ///< Only the hash of the entry is wanted.
    Duration left{0};     ///< The time until the sender's deadline, after which the work is skipped.
    // Since protocol 18.
    bool checks_retry = false;  ///< The read precedes a write that may be a retry, which the next fields describe.
    RequestId request = {};
    Duration request_age{0};  ///< The time since the request ID was created, by the sender's clock.
};
struct ReadResponse {
    Ref ref;
    Fault fault;
    View entry;                ///< Empty if the key has no entry, or if only a digest was requested.
    std::uint64_t digest = 0;  ///< The hash of the entry, or 0 if there is none.
    bool complete = true;      ///< The sender is a replica with complete data, so even "not found" counts.
    bool returned = false;     ///< The sender was down recently, and may await hints (handoff/awaited_hints.h).
    Waited waited = {};
    /// Since protocol 18: the sender remembers ReadRequest::request, or may have forgotten it.
    bool may_have_seen = false;
};
struct WriteRequest {
    Ref ref;
    Epoch epoch;
    EntryKey key;
    View entry;
    Sync sync = Sync::always;  ///< Never Sync::table_default.
    NodeId absent;             ///< If set, the receiver stores the entry as a hint for this replica.
    Duration left{0};
    /// Since protocol 19: the receiver is a future replica of the key, and does not respond.
    bool is_early_copy = false;
};
struct WriteResponse {
    Ref ref;
    Fault fault;
    bool synced = false;
    Waited waited = {};
};
/// Asks for the entries of a token range, in the engine's order.
struct ScanRequest {
    Ref ref;
    Epoch epoch;
    TableId table;
    TokenRange tokens;
    bool reverse = false;
    bool resume = false;  ///< The scan starts strictly after (after_token, after_key).
    Token after_token = 0;
    View after_key;
    std::uint32_t entries_max = 0;
    std::uint32_t bytes_max = 0;
    Duration left{0};
    bool list = false;    ///< The scan reads only contiguous keys (request/scan/key_window.h).
    View stop = {};       ///< If not empty, such a scan ends before this key or, in reverse, after it.
    bool digest = false;  ///< Only the hash of the entries of such a scan is wanted.
};
struct ScanResponse {
    Ref ref;
    Fault fault;
    std::vector<ScanLine> lines;
    bool more = false;         ///< A limit ended the scan before the end of the range.
    bool complete = true;      ///< See ReadResponse::complete.
    bool returned = false;     ///< See ReadResponse::returned.
    std::uint64_t digest = 0;  ///< If not 0, the hash of the entries, which is sent instead of them.
    Waited waited = {};
};
/// Whether a failed write may have been applied.
enum class Landed : std::uint8_t {
    unsaid,  ///< The write did not fail, or was rejected before it began.
    no,      ///< The write was not applied and never will be.
    maybe,   ///< The write may have been applied, or may still be.
};
/// A client's request for one key, forwarded by a node that cannot coordinate it.
struct ForwardRequest {
    Ref ref;
    Epoch epoch;
    std::uint8_t call = 0;  ///< A single-key port::Call.
    EntryKey key;
    View value;
    View seen;           ///< The causal context, validated as far as is possible without the stored entry.
    WallTime stamp{0};   ///< Under last-write-wins, the minimum timestamp of the write.
    bool again = false;  ///< Another node coordinates the write. The receiver must not create a new version.
    bool has_context = false;
    bool overwrite = false;
    bool strict = false;
    Duration ttl{0};
    Sync sync = Sync::always;
    RequestId request;
    bool drawn = false;  ///< The client gave no request ID, and the sender generated `request`.
    Consistency read;
    Consistency write;
    Duration left{0};
    WallTime unused{0};       ///< Always 0.
    bool waits = false;       ///< The receiver responds with ForwardReady, and waits for ForwardStart.
    WallTime expires{0};      ///< If set, the exact expiry time, which overrides `ttl`.
    WallTime written{0};      ///< If set, the original write time of a restored value.
    bool may_repeat = false;  ///< Since protocol 18: the client may have sent this write before.
    /// Since protocol 18: the sender has handled an earlier attempt of this CRDT operation, or cannot rule that out.
    bool may_be_handled = false;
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
    View context;  ///< The causal context, in the form in which the client passes it back.
    // The fields of port::Achieved.
    std::uint32_t answered = 0;
    std::uint32_t owners = 0;
    std::uint32_t synced = 0;
    std::uint32_t hints = 0;
    std::uint32_t needed = 0;
    std::uint32_t replicas = 0;
    Epoch epoch;
    bool merged = false;
    Landed landed = Landed::unsaid;  ///< Set for a write that has failed.
    Waited waited = {};
};

/// A RelayRequest carries one write for several nodes of a remote data centre. Its receiver stores the write and passes
/// it to each Onward node. Every node sends its WriteResponse directly to the coordinator.
struct Onward {
    NodeId node;
    NodeId absent;  ///< See WriteRequest::absent.
};
struct RelayRequest {
    WriteRequest write;
    NodeId origin;  ///< Set once the write has been relayed: the coordinator, which gets the response.
    std::vector<Onward> onward;
};

// Gossip and probes, on the background channel.

struct GossipDigest {
    std::vector<RosterMark> marks;
    std::vector<HeartbeatMark> heartbeats{};  ///< Replaces `marks` in large clusters. Sorted by node.
};
struct GossipDelta {
    std::vector<RosterEntry> entries;         ///< The entries that are newer than those in the digest.
    std::vector<RosterMark> wanted;           ///< The entries to send back, because the digest shows newer ones.
    std::vector<HeartbeatMark> heartbeats{};  ///< The heartbeats that exceed the digest's, sorted by node.
};
struct Probe {
    Ref ref;
    NodeId target;     ///< The receiver itself, or a node that the receiver probes on the sender's behalf.
    Duration wait{0};  ///< The sender's timeout. An indirect probe reports failure after three quarters of it.
};
struct ProbeResponse {
    Ref ref;
    NodeId target;
    bool alive = true;
};

// Paxos for the next epoch, on the background channel (kernel/core/consensus).

struct Ballot {
    std::uint64_t round = 0;
    NodeId node;
    auto operator<=>(const Ballot&) const = default;
};
struct Prepare {
    Epoch epoch;  ///< The epoch to be decided.
    Ballot ballot;
    std::uint64_t voters = 0;    ///< A hash of the voters. An acceptor with a different list refuses.
    Ballot known{};              ///< The proposer has this ballot's value, so the acceptor sends only a newer one.
    std::vector<NodeId> lost{};  ///< For a recovery from a lost majority, the nodes to remove, sorted.
};
struct Promise {
    Epoch epoch;
    Ballot ballot;
    bool granted = false;
    Ballot promised;  ///< If not granted, the ballot that the acceptor has promised instead.
    Ballot accepted;  ///< The last accepted ballot. Its round is 0 if there is none.
    View value;       ///< Empty unless `accepted` is above Prepare::known.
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
/// Announces that the value proposed under this ballot was chosen. A node that lacks the value sends a StateRequest.
struct Decided {
    Epoch epoch;
    Ballot ballot;
};
/// Asks for cluster metadata that is newer than the epoch `have`. The response is a PushState.
struct StateRequest {
    Epoch have;
};
struct PushState {
    Epoch epoch;
    View state;
};

// Hinted handoff, on the background channel.

struct PushHint {
    Ref ref;
    EntryKey key;
    View entry;
};
struct HintAck {
    Ref ref;
    Fault fault;
    std::uint32_t load_milli = 0;  ///< The replica's load, by which the sender paces further hints.
};

// The two steps that start a forwarded write, on the peer link.

/// Says that the receiver of a ForwardRequest is ready to coordinate the write, and has not applied it yet.
struct ForwardReady {
    Ref ref;    ///< The reference of the ForwardRequest.
    Ref there;  ///< The write's reference on the node that is ready.
    Waited waited = {};
};
/// Tells a ready node to apply the write. It is sent once, and to only one node.
struct ForwardStart {
    Ref ref;
    Ref there;
};

// Balancing, on the peer link.

/// Asks for the load of each partition on the receiver, for a balancing plan.
struct LoadRequest {
    Ref ref;
};
/// The requests that a replica has served, and the data that it holds, in the partition that begins at `first`.
struct PartitionLoad {
    Token first = 0;
    std::uint32_t reads = 0;
    std::uint32_t writes = 0;
    std::uint64_t written_bytes = 0;
    std::uint64_t held_bytes = 0;
};
/// The size of a table. In a LoadResponse, it is about what the node would send if it handed over the whole table.
struct TableBytes {
    TableId table;
    std::uint64_t bytes = 0;
};
struct LoadResponse {
    Ref ref;
    Duration counted{0};  ///< The period over which the requests were counted.
    std::vector<PartitionLoad> partitions;
    std::vector<TableBytes> tables;        ///< Empty if the storage engine cannot report table sizes.
    std::vector<std::string> replicators;  ///< All replicators that the node has loaded (ring/replicators.h).
};

// Permissions, on the peer link.

/// Asks which epoch's permissions the receiver enforces and, with `with_users`, which users it has seen.
struct RightsRequest {
    Ref ref;
    Epoch epoch;  ///< The sender's epoch. A receiver that is behind catches up first.
    bool with_users = false;
};
/// The requests that one user has made at one node without a grant.
struct CountedUse {
    std::string user;
    TableId table;           ///< 0 for a cluster permission.
    std::uint8_t right = 0;  ///< A kit::Rights value.
    std::uint64_t times = 0;
    Duration ago{0};      ///< The time since the last such request.
    std::string address;  ///< The client address of the last such request.
};
/// The maximum number of CountedUse records, and of user names, that a node remembers.
inline constexpr std::size_t counted_uses_max = 1024;
struct RightsResponse {
    Ref ref;
    Epoch epoch;  ///< The epoch whose permissions and revocations the sender enforces.
    bool requires_tls = false;
    std::string name, serial, issuer;  ///< These identify the sender's certificate.
    std::vector<CountedUse> uses;
    std::vector<std::string> users;  ///< The users that have connected since the sender started.
};

// The messages with which a node that was down finds out whether hints for it remain, on the background channel.

/// Asks whether the receiver still holds hints for the sender.
struct HintsRequest {
    Ref ref;
};
struct HintsResponse {
    Ref ref;
    bool none = false;  ///< The responder has no hints for the asker, and sees it as up, so will add none.
};

/// codec.cc lists the numbers and names of the core's messages in the same order.
using Message =
    std::variant<Greeting, ReadRequest, ReadResponse, WriteRequest, WriteResponse, ScanRequest, ScanResponse,
                 ForwardRequest, ForwardResponse, GossipDigest, GossipDelta, Probe, ProbeResponse, Prepare, Promise,
                 Accept, Accepted, StateRequest, PushState, PushHint, HintAck, RelayRequest, HashRequest, HashResponse,
                 FetchRequest, FetchResponse, PushEntries, EntriesAck, SyncResult, ForwardReady, ForwardStart,
                 LoadRequest, LoadResponse, GroupRequest, GroupResponse, GroupResult, HintsRequest, HintsResponse,
                 RightsRequest, RightsResponse, Decided, ClearRequest, ClearResponse, ModuleMessage>;

/// Works like std::get_if, but also for the messages of modules.
template <class M, class MaybeConstMessage>
auto* get_if(MaybeConstMessage& message) {
    if constexpr (IsModuleMessage<M>) {
        auto* outer = std::get_if<ModuleMessage>(&message);
        return outer != nullptr && outer->type_of_body == &M::type ? std::any_cast<M>(&outer->body) : nullptr;
    } else {
        return std::get_if<M>(&message);
    }
}

template <class... M>
bool holds_one_of(const Message& message) {
    return ((wire::get_if<M>(message) != nullptr) || ...);
}

/// The node that sent a frame.
struct Sender {
    NodeId node;
    std::uint32_t incarnation = 0;
    auto operator<=>(const Sender&) const = default;
};

}  // namespace ashlar::wire
