// The state of one client request for one key, or of one page or segment of a scan, from its arrival to its end.
//
// All stages share four parts: what the client asked for (KeyRequest), how it is to be served (Handling), the current
// round of requests to other nodes (Round), and what the reply will report (Outcome). Each member of StageStates
// belongs to one directory, and tests/house/stage_state.py keeps the others away from it.
//
// An operation lives in a slot that later requests reuse. They inherit the memory of its buffers and nothing else.
#pragma once

#include <memory>
#include <optional>

#include "base/slab.h"
#include "kit/invariant.h"
#include "request/coordinator/operation/reply_target.h"
#include "request/coordinator/operation/round.h"
#include "request/coordinator/operation/stage.h"
#include "request/coordinator/rules/key_request.h"
#include "request/memory_pools.h"
#include "request/slow/request_trace.h"
#include "ring/placement.h"
#include "wire/message.h"

namespace ashlar::request {

/// Who waits for the request, until when, and from how many replicas.
struct Handling {
    base::SlotId id;
    port::Ticket ticket;
    ReplyTarget* target = nullptr;  ///< Null only for a segment of a scan, whose page collects its result.
    base::SlotId batch;             ///< Set if the request is an item of a multi_get or multi_put.
    std::uint32_t place = 0;        ///< The position of the item in its batch.
    Instant began;
    Instant deadline;
    Instant caught_up_at{0};  ///< When this write, or an earlier holder of its key's lock, last began to catch up.
    Consistency read_level;
    Consistency write_level;
    std::shared_ptr<const ring::Needs> write_needs;
    Duration touch{0};  ///< A get extends the TTL of the values that it finds to at least this.
    Sync sync = Sync::always;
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

/// What the reply will report, besides the counts of the quorum.
struct Outcome {
    Dot made;                         ///< The dot of the write's version, or of one that stands in its place.
    std::optional<std::int64_t> sum;  ///< The value of the counter after an increment.
    bool found = false;               ///< The key had a value before the write.
    bool knows_key = false;           ///< The write looked the key up on this node, which has complete data for it.
    bool may_be_applied = false;      ///< The write may take effect even if the request fails.
    bool is_degraded = false;         ///< The read succeeded with too few replicas.
};

/// The bytes that one stage produces for the next.
struct Buffers {
    Bytes gathered;           ///< The merge of the entries that a read has received.
    Bytes entry;              ///< The entry that the other replicas are asked to store.
    Bytes reply_context;      ///< The causal context of the finished write.
    Reservation large_claim;  ///< Covers `entry` and `gathered` if they are large.
    Reservation value_claim;  ///< Covers the request's value if it is large.
};

/// What was true of this node's data when a write began to look up its key. It may change before the lookup ends.
struct LookupState {
    std::uint64_t complete_through = 0;  ///< See Change::complete_through.
    std::optional<std::uint64_t> past;   ///< PastActors::proven(): which old writer IDs may be dropped.
    Sequence seen_at = 0;                ///< The entry reflects all writes up to this one; 0 if that is unknown.
    bool is_for_rules = false;           ///< plan_write() has asked to see the entry.
};

/// The state that only one stage uses.
struct StageStates {
    struct {
        std::uint64_t gathered_hash = 0;
        bool has_substitutes = false;  ///< A node has responded that counts only for a degraded result.
    } reading;
    LookupState planning;
    struct {
        Sequence built_on = 0;  ///< See LocalWrite::seen.
    } writing;
    /// The slot of Forwarder's state, on both the sending and the receiving node.
    base::SlotId forwarding;
    /// The slots of ScanCoordinator's state for a page or for a segment. At most one of the two is set.
    struct {
        base::SlotId page;
        base::SlotId segment;
    } scanning;
    struct {
        ReplyTarget* client = nullptr;  ///< The operation's own target, while Touch stands in for it.
        WallTime read_at{0};
    } touching;
    /// The arguments that only serial tables take.
    struct {
        bool repeated = false;  ///< An earlier attempt may have been applied.
        wire::Increment increment = {};
        WallTime copied_until{0};
    } serial;
};

struct Operation : KeyRequest, Handling, Round, Buffers, StageStates, RequestTrace {
    Outcome outcome;

    bool is_writing() const { return stage() == Stage::writing || stage() == Stage::completing; }
    /// Whether fallback nodes count towards the quorum of a write.
    bool counts_fallback_nodes() const { return !strict || write_level.level == Level::any; }
    /// Whether the write may proceed although its initial read reached too few replicas. A new write then leaves a
    /// sibling at worst. A retry can miss its first attempt, which docs/consistency.md gives as a limit of sloppy
    /// quorums.
    bool tolerates_partial_read() const {
        return catches_up || (writes() && call != port::Call::put_if && !is_context_doubted && counts_fallback_nodes());
    }
    /// Whether this strict write may proceed once its initial read has reached as many replicas as the write needs. A
    /// retry may not, because it could miss its first attempt.
    bool reads_at_least_write_quorum() const {
        return strict && replaces_found() && call != port::Call::put_if && !retry.awaits_verdict();
    }

    /// Resets every field, so that nothing of one client's request reaches the next.
    void clear() {
        // Keeps enough memory for a typical entry, but not for the largest that the slot has ever held.
        constexpr std::size_t keep = 4096;
        for (Bytes* bytes : {&key, &value, &seen, &gathered, &entry, &reply_context}) {
            if (bytes->capacity() > keep) Bytes().swap(*bytes);
            bytes->clear();
        }
        large_claim.reset();
        value_claim.reset();
        quorum.clear();
        asks.clear();
        candidates.clear();
        static_cast<KeyRequestFields&>(*this) = {};
        static_cast<Handling&>(*this) = Handling{};
        static_cast<RoundFields&>(*this) = {};
        static_cast<StageStates&>(*this) = {};
        static_cast<RequestTrace&>(*this) = {};
        outcome = {};
    }
};
static_assert(sizeof(Operation) <= sizeof(KeyRequestFields) + sizeof(Handling) + sizeof(RoundFields) +
                                       sizeof(StageStates) + sizeof(RequestTrace) + sizeof(Outcome) + sizeof(Quorum) +
                                       6 * sizeof(Bytes) + 2 * sizeof(Reservation) + 2 * sizeof(Round::asks),
              "clear() would miss a new member");

}  // namespace ashlar::request
