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
#include "kit/text.h"
#include "port/works.h"
#include "repair/hash_tree/range_hashes.h"
#include "repair/repair_request.h"
#include "repair/session/pending_requests.h"
#include "repair/session/transfer_pace.h"
#include "tables/entry_check.h"
#include "tables/epoch_fence.h"
#include "tables/group_commit.h"
#include "tables/missed_writes.h"

namespace ashlar::repair {

/// Shared by all rounds of a node.
struct RoundTools {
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
    TransferPace transfers;
    std::uint32_t keys_fetched_whole;  ///< Limits::keys_fetched_whole
    WallTime told{0};                  ///< the latest clock that this node reported in a proof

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
