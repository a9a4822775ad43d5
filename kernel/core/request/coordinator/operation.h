// One client request on one key (or one scan), from arrival to reply: what was asked and where it stands.
//
// Lives in a slab slot that later requests use again. They inherit the memory of its buffers, and nothing else.
#pragma once

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/slab.h"
#include "port/request.h"
#include "port/turn.h"
#include "request/coordinator/quorum.h"
#include "ring/placement.h"
#include "tables/replica_selection.h"
#include "wire/message.h"

namespace ashlar::request {

/// Ends every refusal of a write that may have been made.
inline constexpr View may_still_land = "; the write may still land";

/// A replica that has not answered for so long is reported as silent, and the request goes on without it if it can.
/// Well above a round trip between continents.
inline constexpr Duration silent_after = milliseconds(500);

/// Refusal of a request of which nothing was done.
inline constexpr View was_away_words = "this node was paused, so the request may have timed out; try again";

/// Where a request stands, and what moves it on:
///
///   stage            moved on by
///   queued           Coordinator::pump, when its key is free, the other members are known, or a scan has its memory
///   reading          Coordinator::take_read, with each replica's answer
///   looking_up       Coordinator::take_held, when the engine has read the entry
///   writing          Coordinator::take_write, with each replica's answer
///   reading_segment  ScanCoordinator::take_part, with each replica's answer, then end_segment
///   filling_page     Coordinator::pump and ScanCoordinator::advance_page, when a segment has ended
///   forwarded        Forwarder::hear, with what the other node says
///   awaiting_start   Forwarder::hear, when the node that passed the write on says so
///   with_leader      SerialRouter::hear, with what the leader of a serial table's key says
///
/// Coordinator::pump also looks at requests that have waited too long: it asks another replica, or ends them.
enum class Stage : std::uint8_t {
    queued,           ///< waits for its turn
    reading,          ///< asked replicas to read
    looking_up,       ///< this node reads the entry that the write replaces
    writing,          ///< asked replicas to write
    reading_segment,  ///< asked replicas for a segment of a page
    filling_page,     ///< a page that waits for its segments
    forwarded,        ///< another node coordinates it
    awaiting_start,   ///< came from another node, which may still choose a third one
    with_leader,      ///< of a serial table: the key's leader has it, or will after a pause
};

/// Of a call on a single key.
inline bool writes(port::Call call) {
    return call == port::Call::put || call == port::Call::remove || call == port::Call::put_if ||
           call == port::Call::settle || call == port::Call::increment;
}

/// One replica that was asked, and what it said.
struct ReplicaRequest {
    enum class State : std::uint8_t {
        waiting,
        yes,
        lacks,  ///< of a read: it answered, but may lack data
        no,
    };
    tables::Target target;
    Instant sent;
    State state = State::waiting;
    bool digest = false;     ///< of a read: only the hash was asked
    bool settled = false;    ///< another was asked in its place, or there is none
    std::uint64_t hash = 0;  ///< of a read: of what it holds; 0: nothing
    NodeId relay = {};       ///< of a write, if given: asked through this node, not yet directly
    bool returned = false;   ///< of a read: an answer that counts only if there are not enough others
    bool finishes = false;   ///< of a forwarded write: asked to finish what it holds, not to make it
};

/// The parts of an operation whose memory the next request in its slot uses again.
struct Buffers {
    Bytes key;
    Bytes value;
    Bytes seen;      ///< causal context the write builds on
    Bytes entry;     ///< what other replicas are asked to keep
    Bytes gathered;  ///< join of the answers of a read
    Bytes written;   ///< causal context of the finished write
    Quorum quorum;
    std::vector<ReplicaRequest> asks;        ///< of the read or the write under way
    std::vector<tables::Target> candidates;  ///< nodes that were not asked yet

    /// Keeps the memory of usual entries, not that of the largest ever seen.
    void clear() {
        constexpr std::size_t keep = 4096;
        for (Bytes* bytes : {&key, &value, &seen, &entry, &gathered, &written}) {
            if (bytes->capacity() > keep) Bytes().swap(*bytes);
            bytes->clear();
        }
        quorum.clear();
        asks.clear();
        candidates.clear();
    }
};

/// What every request has: who asked for what, and where it stands.
struct OperationHead {
    base::SlotId id;  ///< of its slot
    port::Ticket ticket;
    base::SlotId batch;       ///< of a multi_*: the batch with the answers
    std::uint32_t place = 0;  ///< its position there
    TableId table;
    Token token = 0;
    Consistency read_level;
    std::shared_ptr<const ring::Needs> read_needs;
    Instant began;
    Instant deadline;
    Epoch term;     ///< of the key's partition when its replicas were asked (tables/epoch_fence.h)
    Error trouble;  ///< of the last replica that failed
    port::Call call = port::Call::get;
    Stage stage = Stage::reading;
    bool strict = false;          ///< only owners count
    bool without_values = false;  ///< get: only the context is wanted
    bool answered = false;        ///< the client has its reply; the last replicas are still waited for
    bool holds_lock = false;
};

/// What the client of a write asked for.
struct WriteOptions {
    RequestId request;
    WallTime stamp{0};       ///< the latest it builds on, then its own; where stamps decide
    Duration ttl{0};         ///< 0: never expires
    Duration touch{0};       ///< of a get: what it finds shall live at least so much longer
    WallTime touched_at{0};  ///< given: it has read then, and writes `value`, which is `gathered` with later expiries
    WallTime expires{0};     ///< given: the client said when, and `ttl` is what was left of it
    WallTime written_at{0};  ///< given: the value is as old as that; else it is new
    Consistency write_level;
    std::shared_ptr<const ring::Needs> write_needs;
    Sync sync = Sync::always;
    bool drawn = false;        ///< a node drew `request` to pass the write on; the client gave none
    bool has_context = false;  ///< the client gave it (or a read made first has)
    bool doubted = false;      ///< its context claims more than this node has heard of: the key is read before all else
    bool overwrite = false;
    bool replaces_found = false;  ///< replaces whatever is stored: repeated, it could replace a newer write
};

/// What each stage keeps. They stand side by side, since a write passes through several, each of which uses what those
/// before have found, and it may begin again.
struct StageParts {
    /// Stage::reading and reading_segment.
    struct {
        std::uint64_t gathered_hash = 0;
        Instant count_returned_at = port::never;  ///< it waits for others: count owners that have just returned then
        bool counts_returned = false;             ///< they count already
        bool done = false;
    } reading;
    /// Stage::looking_up: what is known of the entry that this node holds.
    struct {
        std::uint64_t complete_through = 0;  ///< Change::complete_through
        Sequence seen_at = 0;  ///< the entry has all that the engine held of the key after so many writes; 0: not known
        /// PastActors::proven() at that moment; none: this node lacked something of the partition.
        std::optional<std::uint64_t> past;
    } lookup;
    /// Stage::writing, and what the client is told of it.
    struct {
        Dot made;                         ///< of the version that this write is
        std::optional<std::int64_t> sum;  ///< of the counter that it incremented
        bool found = false;               ///< the key had a value
        bool applied = false;             ///< the write may have been made, whatever the answer says
        bool again = false;               ///< a retry of a write that was made: send the stored entry again
    } writing;
    /// Stage::forwarded and awaiting_start, and all stages of a write that another node passed on.
    struct {
        base::SlotId state;          ///< what Forwarder keeps for it
        bool only_finishes = false;  ///< another node was told to make it: only send on what is stored of it
    } forwarding;
    /// Stage::filling_page and reading_segment: what ScanCoordinator keeps for the page, or for the segment.
    struct {
        base::SlotId page;
        base::SlotId segment;
    } scanning;
    /// Stage::with_leader.
    struct {
        bool is = false;        ///< the table is serial
        bool repeated = false;  ///< an earlier try may have been made
        wire::Increment increment = {};
    } serial;
    /// Any stage, after a replica knew another epoch; and while a leader is waited for.
    struct {
        Instant until = port::never;  ///< all are asked again then
        Duration pause{0};            ///< the last one
    } epoch_wait;
};

/// Has no fields of its own: clear() resets those of its parts.
struct Operation : Buffers, OperationHead, WriteOptions, StageParts {
    bool writes() const { return request::writes(call); }
    /// Whether it is a get that has come to its write (touch.cc).
    bool is_touching() const { return touched_at.us != 0; }
    /// The request to this replica that waits for an answer; nullptr: there is none.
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
    bool reads_first() const {
        if (reading.done) return false;
        if (call == port::Call::put) return overwrite && !has_context;
        if (call == port::Call::remove) return !has_context;
        return true;
    }
    /// Whether a write may go on if too few replicas answer its read: at worst it leaves a sibling.
    bool makes_do() const {
        return replaces_found && call != port::Call::put_if && (!strict || write_level.level == Level::any);
    }
    /// Whether a write with its request id may have been made already.
    bool may_be_made() const { return request.given() && (!drawn || forwarding.only_finishes); }
    /// Whether the client gave a context.
    void note_context(bool given) {
        has_context = given;
        replaces_found = !given && (overwrite || call == port::Call::remove || call == port::Call::put_if);
    }
    /// Resets every field, so that nothing of one client's request reaches the next. Only buffers keep their memory.
    void clear() {
        Buffers::clear();
        static_cast<OperationHead&>(*this) = OperationHead{};
        static_cast<WriteOptions&>(*this) = WriteOptions{};
        static_cast<StageParts&>(*this) = StageParts{};
    }
};
static_assert(sizeof(Operation) == sizeof(Buffers) + sizeof(OperationHead) + sizeof(WriteOptions) + sizeof(StageParts),
              "a new field belongs to one of the parts");

}  // namespace ashlar::request
