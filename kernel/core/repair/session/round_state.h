// The state of one anti-entropy comparison (a round), which its steps share, and the components that they use.
//
// Event loop only. A Task outlives its round while an operation that was started for it is in progress, so every
// callback checks `stopped` first.
#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "ashlar/host.h"
#include "ashlar/storage_engine.h"
#include "kit/text.h"
#include "port/limits.h"
#include "port/works.h"
#include "repair/hash_tree/range_hashes.h"
#include "repair/repair_request.h"
#include "repair/session/load_limits.h"
#include "repair/session/pending_requests.h"
#include "repair/session/transfer_pace.h"
#include "tables/entry_check.h"
#include "tables/epoch_fence.h"
#include "tables/group_commit.h"
#include "tables/missed_writes.h"
#include "tables/past_actors.h"

namespace ashlar::repair {

/// The components that anti-entropy uses, all of which must outlive it.
struct Dependencies {
    HashTrees& forest;
    RangeHashes& sums;
    StorageEngine& engine;  ///< A WriteTrackingEngine, so that repairs update the Merkle trees too.
    const Joiner& joiner;
    port::Works& works;
    member::Members& members;
    tables::Catalogue& catalogue;
    const tables::EpochFence& fence;
    tables::EntryCheck& entries;
    tables::GroupCommit& commits;
    tables::MissedWrites& missed;    ///< Writes that other replicas missed.
    tables::MissingRanges& missing;  ///< Ranges that this node is missing.
    tables::PastActors& past;        ///< Decides when old writer IDs can be removed from vector clocks.
    base::BackgroundPace& pace;
    const port::Limits& limits;
    Log& log;
    Meter& meter;
};

/// The components that all comparisons of a node share.
struct RoundTools : Dependencies {
    PendingRequests& requests;
    TransferPace transfers;
    Meter::Counter& loaded_bytes;  ///< Counts the fetched bytes that went into bulk loads.
    LoadLimits loads{};
    WallTime reported_wall{0};  ///< The latest clock reading that this node has reported for tombstone purging.

    /// The node's name, for log lines and errors.
    std::string name(NodeId node) const {
        const wire::RosterEntry* entry = members.entry(node);
        return entry == nullptr ? kit::hex16(node.value) : entry->name;
    }
};

struct Task {
    TableId table;
    Epoch epoch;
    Keep keep{};
    bool dry_run = false;
    bool spares_filling = false;   ///< RoundRequest::spares_filling.
    std::optional<NodeId> spared;  ///< A replica that was left to fetch a range by itself, and so still differs.
    std::optional<TokenRange> committing;  ///< The tokens of a bulk load whose commit is running.
    std::vector<TokenRange> pieces;  ///< The ranges into which the round's tokens were split for the first comparison.
    /// For each range in `pieces`, the value of `visit` when entries in it were last fetched, or 0.
    std::vector<std::uint32_t> learned;
    std::uint32_t visit = 0;    ///< The number of the current exchange with a peer, counted from 1.
    WallTime newer_permit{0};   ///< A peer's newer tombstone purge cutoff, which invalidates this round's hashes.
    Sequence last_fetched = 0;  ///< The engine's sequence number for the last page that the round has fetched.
    bool stopped = false;
    RepairReport tally{};

    void differ(NodeId peer, std::uint64_t keys) {
        tally.keys_differing += keys;
        if (keys != 0) tally.differing[peer] += keys;
    }
    void learn(const TokenRange& tokens) {
        auto piece = std::ranges::lower_bound(pieces, tokens.first, {}, &TokenRange::last);
        for (; piece != pieces.end() && piece->first <= tokens.last; ++piece)
            learned[static_cast<std::size_t>(piece - pieces.begin())] = visit;
    }
};

/// The callback with which a step of a comparison reports its outcome.
using Done = std::function<void(const port::Turn&, const Result<void>&)>;

/// Extracts the response from a message that PendingRequests has delivered. Fails if there is none or it reports an
/// error.
template <class Response>
Result<const Response*> response_in(const wire::Message* message, bool is_down = false) {
    const auto* response = std::get_if<Response>(message);
    if (response == nullptr) return fail(Code::timed_out, is_down ? "a replica is down" : "a replica did not respond");
    if (!response->fault.none()) return response->fault.error();
    return response;
}

/// A step of a comparison that deals with one peer, and reports its outcome once.
class PeerStep {
public:
    static Error stopped() { return fail(Code::closed, "the comparison was stopped"); }

protected:
    PeerStep(RoundTools& tools, std::shared_ptr<Task> task, NodeId peer, Done done)
        : tools_(tools), task_(std::move(task)), peer_(peer), done_(std::move(done)) {}
    /// Creates a sub-step of `parent`, with the same task and peer.
    PeerStep(const PeerStep& parent, Done done)
        : PeerStep(parent.tools_, parent.task_, parent.peer_, std::move(done)) {}

    void end(const port::Turn& turn, const Result<void>& outcome) { std::exchange(done_, nullptr)(turn, outcome); }
    /// Whether the peer gossips that it is being rebuilt or is receiving partitions, and the round may leave that to
    /// it. A peer whose gossip has no ring yet is so new that it has not been able to say so.
    bool may_spare_peer() const {
        const wire::RosterEntry* entry = tools_.members.entry(peer_);
        return task_->spares_filling && entry != nullptr &&
               (entry->filling_milli != 0 || entry->refilling_milli != 0 || entry->epoch.value == 0);
    }

    RoundTools& tools_;
    std::shared_ptr<Task> task_;
    NodeId peer_;

private:
    Done done_;
};

}  // namespace ashlar::repair
