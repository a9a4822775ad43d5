// The state of one round, shared by the parts that carry it out, and the tools that they use.
//
// Plain values; loop only. A task outlives its round while an operation that was started for it is in progress, so
// every callback checks `stopped` first.
#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <vector>

#include "ashlar/host.h"
#include "ashlar/storage_engine.h"
#include "base/background_pace.h"
#include "base/pace.h"
#include "kit/text.h"
#include "port/works.h"
#include "repair/hash_tree/range_hashes.h"
#include "repair/repair_request.h"
#include "repair/session/pending_requests.h"
#include "tables/entry_check.h"
#include "tables/epoch_fence.h"
#include "tables/group_commit.h"
#include "tables/missed_writes.h"

namespace ashlar::repair {

/// Shared by all rounds of a node.
struct RoundTools {
    static constexpr Duration busy_pause = milliseconds(100);
    static constexpr Duration pressure_lasts = seconds(2);
    static constexpr std::uint64_t round_cost = 256 << 10;
    /// The size of a page while either node has clients: applying it delays them by a fraction of a millisecond.
    static constexpr std::size_t short_page_entries = 128;

    HashTrees& forest;
    RangeHashes& sums;
    StorageEngine& engine;
    const Joiner& joiner;
    port::Works& works;
    member::Members& members;
    tables::Catalogue& catalogue;
    const tables::EpochFence& fence;
    tables::EntryCheck& entries;
    tables::GroupCommit& commits;
    tables::MissedWrites& missed;
    PendingRequests& requests;
    base::BackgroundPace& pace;
    std::uint32_t keys_fetched_whole;  ///< Limits::keys_fetched_whole
    struct PeerPace {
        base::Pace window;
        base::Throttle throttle;
        std::uint32_t pressure_milli = 0;  ///< as the peer last reported it
        Instant heard_at{0};
    };
    std::map<NodeId, PeerPace> paces{};
    base::Throttle throttle{};  ///< of all transfers that this node drives
    WallTime told{0};           ///< the latest clock that this node reported in a proof

    /// The node's name, for log lines and errors.
    std::string name(NodeId node) const {
        const wire::RosterEntry* entry = members.entry(node);
        return entry == nullptr ? kit::hex16(node.value) : entry->name;
    }
    /// How many entries may be in flight at once between this node and the peer.
    std::size_t window(NodeId peer) {
        const PeerPace& of = paces[peer];
        const bool has_clients = of.pressure_milli != 0 || pace.pressure_milli() != 0;
        return has_clients ? std::min<std::size_t>(of.window.window(), short_page_entries) : of.window.window();
    }
    /// The cost of transferring a page, for base::Throttle. Each entry costs about as much as 300 bytes do.
    static std::uint64_t cost_of(std::size_t entries, std::size_t bytes) { return entries * 300 + bytes; }
    /// A peer has responded to a request for so many entries, and has reported its pressure.
    void answered(Instant now, NodeId peer, std::size_t entries, std::uint32_t pressure_milli) {
        PeerPace& of = paces[peer];
        of.pressure_milli = pressure_milli;
        of.heard_at = now;
        // This node has clients, too, so its own pressure counts as well.
        const std::uint32_t both = std::max(pressure_milli, pace.pressure_milli());
        for (std::size_t i = 0; i < std::max<std::size_t>(entries, 1); ++i) of.window.answered(both);
    }
    /// A priority round has begun. Returns how long to wait before the next one. Even a round that transfers little
    /// costs every replica some messages and a sync.
    Duration pause_after_round(Instant now) {
        std::uint32_t highest = pace.pressure_milli();
        for (const auto& [peer, of] : paces)
            if (now < of.heard_at + pressure_lasts) highest = std::max(highest, of.pressure_milli);
        pace.worked(round_cost);
        return base::Throttle().pause_after(now, round_cost, highest);
    }
    /// A page was transferred. Returns how long to wait before the next one.
    Duration pause_after(Instant now, NodeId peer, std::size_t entries, std::size_t bytes) {
        PeerPace& of = paces[peer];
        const std::uint64_t cost = cost_of(entries, bytes);
        pace.worked(cost);
        if (std::max(of.pressure_milli, pace.pressure_milli()) > base::Pace::busy_milli) return busy_pause;
        return std::max(of.throttle.pause_after(now, cost, of.pressure_milli),
                        throttle.pause_after(now, cost, pace.pressure_milli()));
    }
};

struct Task {
    TableId table;
    Epoch epoch;
    Keep keep{};
    bool dry_run = false;
    std::vector<TokenRange> pieces;      ///< all tokens, as they were split for the first comparison
    std::vector<std::uint32_t> learned;  ///< for each piece: the last visit that fetched something of it; 0: none
    std::uint32_t visit = 0;             ///< number of the current visit to a peer, from 1
    WallTime newer_permit{0};  ///< known to a peer; hashes made with this round's older permit are useless then
    bool stopped = false;
    RepairReport tally{};

    void differ(NodeId peer, std::uint64_t keys) {
        tally.keys_differing += keys;
        if (keys != 0) tally.differing[peer] += keys;
    }
    void learn(Token token) {
        auto after = std::upper_bound(pieces.begin(), pieces.end(), token,
                                      [](Token t, const TokenRange& piece) { return t < piece.first; });
        if (after != pieces.begin()) learned[static_cast<std::size_t>(after - pieces.begin()) - 1] = visit;
    }
};

/// How a part of a round reports that it is done.
using Done = std::function<void(const port::Turn&, const Result<void>&)>;

}  // namespace ashlar::repair
