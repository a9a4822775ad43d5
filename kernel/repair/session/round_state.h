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
    static constexpr std::size_t page_entries = 256;  ///< about those of a usual page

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
    std::uint32_t keys_fetched_whole;  ///< Limits::keys_fetched_whole
    std::map<NodeId, base::Pace> paces{};
    WallTime told{0};  ///< the latest clock that this node reported in a proof

    /// The node's name, for log lines and errors.
    std::string name(NodeId node) const {
        const wire::RosterEntry* entry = members.entry(node);
        return entry == nullptr ? kit::hex16(node.value) : entry->name;
    }
    /// How many entries may be in flight at once between this node and the peer.
    std::size_t window(NodeId peer) { return paces[peer].window(); }
    /// A message with so many entries was processed; returns how long to wait before the next one.
    Duration answered(NodeId peer, std::size_t entries, std::uint32_t load_milli) {
        // This node has clients, too, so its own load counts as well.
        const std::uint32_t load = std::max(load_milli, members.self().load_milli);
        for (std::size_t i = 0; i < std::max<std::size_t>(entries, 1); ++i) paces[peer].answered(load);
        if (load > base::Pace::busy_milli) return busy_pause;
        // None without clients. The longer they wait, and the more there was to do, the longer.
        const auto done = static_cast<std::int64_t>(std::min(entries, page_entries));
        return Duration{busy_pause.us * load / base::Pace::busy_milli * done / std::int64_t{page_entries}};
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
