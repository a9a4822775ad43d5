// The state of one client request for one key, or of one page or segment of a scan, from its arrival to its end.
//
// An operation lives in a slot that later requests reuse. They inherit the memory of its buffers and nothing else.
#pragma once

#include <algorithm>
#include <memory>
#include <optional>
#include <vector>

#include "base/slab.h"
#include "kit/invariant.h"
#include "port/request.h"
#include "port/turn.h"
#include "request/coordinator/operation/quorum.h"
#include "request/coordinator/operation/reply_target.h"
#include "request/coordinator/operation/stage.h"
#include "request/replica/large_entries.h"
#include "request/replica/waits.h"
#include "ring/placement.h"
#include "tables/replica_selection.h"
#include "wire/message.h"

namespace ashlar::request {

/// Ends the error message of every write that may have been applied. Nodes before protocol 18 look for these words.
inline constexpr View may_still_land = "; the write may still land";
inline constexpr View was_away_words = "this node was paused, so the request may have timed out; try again";

/// After this time without a response, a replica is reported as silent and the request continues without it if it can.
/// The value is well above a round trip between continents.
inline constexpr Duration silent_after = milliseconds(500);

/// Whether a single-key call is a write.
inline bool writes(port::Call call) {
    return call == port::Call::put || call == port::Call::remove || call == port::Call::put_if ||
           call == port::Call::settle || call == port::Call::increment;
}

/// A request that was sent to one replica, and its outcome.
struct ReplicaRequest {
    /// `lacks` means that the node answered a read but may be missing data, so its response does not count. A client's
    /// read may still use it for a degraded result (degraded_read.h).
    enum class State : std::uint8_t { waiting, yes, lacks, no };
    tables::Target target;
    Instant sent;
    State state = State::waiting;
    bool digest = false;      ///< The read asked only for the hash of the entry.
    bool is_covered = false;  ///< A substitute for this slow replica has been asked, or none is left.
    bool is_late = false;     ///< The request has been unanswered for `late_after` (silence.h).
    bool is_silent = false;   ///< The node has been silent for so long that the operation may go on without it.
    std::uint64_t hash = 0;   ///< The hash of the replica's entry, or 0 if it has none.
    NodeId relay = {};        ///< If set, the write was sent through this node and not yet directly.
    bool returned = false;    ///< The replica was recently down, so it counts only if too few others respond.
    bool finishes = false;    ///< The node may only replicate its copy of a forwarded write, not create it.
    bool is_unsent = false;   ///< The write waits for room in the send queue.
    Instant heard{0};         ///< When the replica last responded. It may send a hash first, then the entry.
    ring::Sides sides = ring::both_sides;  ///< With ReadOptions::both_rings, the rings in which the replica counts.
};

/// The parts of an operation whose memory the next request in the slot reuses.
struct Buffers {
    Bytes key;
    Bytes value;
    Bytes seen;                       ///< The causal context on which the write builds.
    Bytes entry;                      ///< The entry that the other replicas are asked to store.
    Bytes gathered;                   ///< The merge of the entries that a read has received.
    Bytes written;                    ///< The causal context of the finished write.
    LargeEntries::Claim large_claim;  ///< Covers `entry` and `gathered` if they are large.
    LargeEntries::Claim value_claim;  ///< Covers `value` if it is large.
    Quorum quorum;
    std::vector<ReplicaRequest> asks;        ///< The requests of the current read or write.
    std::vector<tables::Target> candidates;  ///< The nodes that have not been asked yet, best first.

    /// Keeps enough memory for a typical entry, but not for the largest that the slot has ever held.
    void clear() {
        constexpr std::size_t keep = 4096;
        for (Bytes* bytes : {&key, &value, &seen, &entry, &gathered, &written}) {
            if (bytes->capacity() > keep) Bytes().swap(*bytes);
            bytes->clear();
        }
        large_claim.reset();
        value_claim.reset();
        quorum.clear();
        asks.clear();
        candidates.clear();
    }
};

/// The fields that every kind of request has.
struct OperationHead {
    base::SlotId id;
    port::Ticket ticket;
    ReplyTarget* target = nullptr;  ///< Null only for a segment of a scan, whose page collects its result.
    base::SlotId batch;             ///< Set if the request is an item of a multi_get or multi_put.
    std::uint32_t place = 0;        ///< The position of the item in its batch.
    TableId table;
    Token token = 0;
    Consistency read_level;
    std::shared_ptr<const ring::Needs> read_needs;
    Instant began;
    Instant deadline;
    Epoch term;     ///< The epoch of the last change of the key's replicas, sent with each request (epoch_fence.h).
    Error trouble;  ///< The error of the last replica that failed.
    port::Call call = port::Call::get;
    bool strict = false;           ///< Fallback nodes do not count towards the quorum.
    bool avoids_degraded = false;  ///< See port::Request::avoids_degraded.
    bool without_values = false;   ///< The reply carries only the causal context.
    bool shows_removal = false;    ///< The reply distinguishes a removed key from one that was never written.
    bool holds_lock = false;       ///< The operation holds its key's lock (key_locks.h).
    ReadOptions read_options;

    Stage stage() const { return stage_; }
    [[gnu::always_inline]] void enter(Stage next, kit::SourceLine where = kit::SourceLine::here()) {
        kit::invariant(may_follow(stage_, next), "an operation passes through its stages in order", where);
        stage_ = next;
    }

private:
    Stage stage_ = Stage::admitted;
};

/// Where the causal context of a write came from.
enum class ContextSource : std::uint8_t { none, client, read };

/// What the client of a write or a touch asked for.
struct WriteOptions {
    RequestId request;
    WallTime stamp{0};       ///< For last-write-wins: the latest timestamp seen, and later the write's own.
    Duration ttl{0};         ///< Zero means that the value never expires.
    Duration touch{0};       ///< A get extends the TTL of the values that it finds to at least this.
    WallTime touched_at{0};  ///< If set, the time of the read whose values a get is rewriting with a new TTL.
    WallTime expires{0};     ///< If set, the client chose this expiry time, and `ttl` is the time that remained.
    WallTime written_at{0};  ///< If set, the value is being restored and was first written at this time.
    Consistency write_level;
    std::shared_ptr<const ring::Needs> write_needs;
    Sync sync = Sync::always;
    ContextSource context = ContextSource::none;
    bool overwrite = false;
    bool drawn = false;       ///< The client gave no request ID, and a node generated one to forward the write.
    bool doubted = false;     ///< The context names versions unknown to this node, so a read must confirm them.
    bool may_repeat = false;  ///< The client may have sent this write before, and Retries has yet to judge that.
    /// The node that the client called has handled an earlier attempt of this CRDT operation, or cannot rule that out.
    bool may_be_handled = false;
};

/// The state of each stage of an operation. It is not a union, because later stages use the results of earlier ones.
struct StageParts {
    struct {
        std::uint64_t gathered_hash = 0;
        Instant count_returned_at = port::never;  ///< When responses of recently restarted replicas start to count.
        bool counts_returned = false;
        bool has_substitutes = false;  ///< A node has responded that counts only for a degraded result.
        bool is_degraded = false;
    } reading;
    /// Facts recorded when a write looked up the key's current entry on this node.
    struct {
        std::uint64_t complete_through = 0;  ///< See Change::complete_through.
        Sequence seen_at = 0;                ///< The entry reflects all writes up to this one; 0 if that is unknown.
        std::optional<std::uint64_t> past;   ///< PastActors::proven(): which old writer IDs may be dropped.
        bool is_complete = false;            ///< This node is a replica with complete data for the key.
    } lookup;
    struct {
        Dot made;                         ///< The dot of the new version.
        std::optional<std::int64_t> sum;  ///< The value of the counter after an increment.
        Instant send_at = port::never;    ///< When the unsent requests are tried again.
        bool found = false;               ///< The key had a value.
        bool applied = false;             ///< The write may have been applied, even if the request fails.
    } writing;
    struct {
        base::SlotId state;          ///< Forwarder's state, on both the sending and the receiving node.
        bool only_finishes = false;  ///< Another node coordinates the write. This node may only replicate it.
    } forwarding;
    /// The slots of ScanCoordinator's state for a page or for a segment. At most one of the two is set.
    struct {
        base::SlotId page;
        base::SlotId segment;
    } scanning;
    struct {
        bool repeated = false;  ///< An earlier attempt may have been applied.
        wire::Increment increment = {};
        WallTime copied_until{0};
    } serial;
    struct {
        bool needs_read = false;     ///< The write has a context, but reads first so that the replicas can be asked.
        bool may_have_seen = false;  ///< A replica remembers the request ID, or may have forgotten it.
    } retry;
    /// A pause after a replica reported another epoch, or the wait for a serial table's leader.
    struct {
        Instant until = port::never;  ///< When the current stage starts over.
        Duration pause{0};            ///< The length of the last pause.
    } epoch_wait;
};

/// What the slow log needs to know of a client's request. Forwarded writes and the segments of a scan leave it empty.
struct Requester {
    wire::TraceId trace;
    Instant slow_after = port::never;   ///< The arrival time plus the table's `slow-ms` setting.
    std::uint32_t client = 0;           ///< See ClientNames.
    port::Call call = port::Call::get;  ///< For an item of a batch, the call of the batch.
    bool is_sampled = false;
};

/// Who sent the request, and where its time has gone.
struct RequestTrace {
    Requester requester;
    Waits waits;
};

struct Operation : Buffers, OperationHead, WriteOptions, StageParts, RequestTrace {
    bool writes() const { return request::writes(call); }
    bool is_writing() const { return stage() == Stage::writing || stage() == Stage::completing; }
    bool is_touching() const { return touched_at.us != 0; }
    bool has_context() const { return context != ContextSource::none; }
    bool has_client_id() const { return request.given() && !drawn; }
    /// Returns the unanswered request to this replica, or nullptr if there is none.
    ReplicaRequest* awaited(NodeId node) {
        const auto at = std::find_if(asks.begin(), asks.end(), [node](const ReplicaRequest& ask) {
            return ask.target.node == node && ask.state == ReplicaRequest::State::waiting;
        });
        return at == asks.end() ? nullptr : &*at;
    }
    bool awaits_replicas() const {
        return std::any_of(asks.begin(), asks.end(),
                           [](const ReplicaRequest& ask) { return ask.state == ReplicaRequest::State::waiting; });
    }
    /// Whether the request begins with a quorum read.
    bool reads_first() const {
        if (retry.needs_read) return true;
        if (call == port::Call::put) return overwrite && !has_context();
        return call != port::Call::remove || !has_context();
    }
    /// Whether the write replaces whatever is stored, so that a retry could replace a newer write.
    bool replaces_found() const {
        if (context == ContextSource::client) return false;
        return call == port::Call::remove || call == port::Call::put_if || (overwrite && writes());
    }
    /// Whether the write may proceed although its initial read reached too few replicas. At worst it leaves a sibling.
    bool tolerates_partial_read() const {
        return (replaces_found() || retry.needs_read) && call != port::Call::put_if &&
               (!strict || write_level.level == Level::any);
    }
    /// Whether this strict write may proceed once its initial read has reached as many replicas as the write needs. A
    /// retry may not, because it could miss its first attempt.
    bool reads_at_least_write_quorum() const {
        return strict && replaces_found() && call != port::Call::put_if && !may_repeat;
    }
    /// Whether a write with the same request ID may already have been applied.
    bool may_be_made() const { return request.given() && (!drawn || forwarding.only_finishes); }
    /// Resets every field, so that nothing of one client's request reaches the next.
    void clear() {
        Buffers::clear();
        static_cast<OperationHead&>(*this) = OperationHead{};
        static_cast<WriteOptions&>(*this) = WriteOptions{};
        static_cast<StageParts&>(*this) = StageParts{};
        static_cast<RequestTrace&>(*this) = RequestTrace{};
    }
};
static_assert(sizeof(Operation) == sizeof(Buffers) + sizeof(OperationHead) + sizeof(WriteOptions) + sizeof(StageParts) +
                                       sizeof(RequestTrace),
              "a new field must belong to one of the parts, or clear() would miss it");

}  // namespace ashlar::request
