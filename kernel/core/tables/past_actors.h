// Determines which actors, the writer IDs in vector clocks, will never write again, so that causal contexts can drop
// them (docs/internals/decisions/039-contexts-forget-past-actors.md).
//
// Every crash, join and removal leaves behind actors that create no more versions. They are dropped in four steps:
//
// 1. The nodes agree on an epoch (ledger::Agreed::named_from) from which all of them use new actors.
// 2. Once every member knows that epoch, the earlier actors have ended, and a grace period later so have their writes.
// 3. This node compares the partition with all its replicas and polls the other members. If no member has anything
//    that a replica lacks, the replicas hold every version that those actors ever created there.
// 4. The next write of a key can then say with one number that it has seen all of them (Change::past).
//
// No wall clock is involved and nothing is stored, so the last two steps are repeated after a restart. Only keys that
// are written are examined. Event loop only.
#pragma once

#include <map>
#include <utility>
#include <vector>

#include "ashlar/types.h"
#include "ledger/changes.h"
#include "member/members.h"
#include "port/limits.h"
#include "port/turn.h"

namespace ashlar::tables {

class PastActors {
public:
    /// Identifies a partition by its table and first token.
    using Place = std::pair<TableId, Token>;

    PastActors(const ledger::Changes& changes, const member::Members& members, const port::Limits& limits)
        : changes_(changes), members_(members), limits_(limits) {}

    /// Returns the epoch before which writer IDs can be dropped from this partition's vector clocks, or 0 if none can.
    /// The result holds for entries read after this call, provided that this node has all data of the partition.
    std::uint64_t proven(Instant now, const Place& partition) const;
    /// Whether the entry's vector clock is worth shortening. If so, a comparison of the replicas may be scheduled.
    bool has_many_actors(const Place& partition, View entry);

    /// Returns the partitions whose replicas should be compared now, so that old writer IDs can be dropped there.
    std::vector<Place> pick_due(Instant now);
    /// Whether a comparison of this partition should also poll the members that are not its replicas.
    bool wants_proof(const Place& partition) const {
        const auto wanted = wanted_.find(partition);
        return wanted != wanted_.end() && !wanted->second.is_proven;
    }
    /// Records that the comparison that started at `began` found no member with anything that a replica lacks.
    void note_proof(const Place& partition, Instant began);

    /// Whether to propose that all nodes switch to new writer IDs. This is true at most once in several grace periods.
    bool should_propose_epoch(const port::Turn& turn);
    /// Checks whether all members have switched to the new writer IDs. Call this at the end of a turn.
    void pump(const port::Turn& turn);

private:
    struct Wanted {
        Instant next{0};  ///< When the partition may be compared again.
        bool is_proven = false;
    };
    /// The most partitions that are tracked in `wanted_`. Each takes about 80 bytes.
    static constexpr std::size_t wanted_most = 65'536;

    bool ended_before(Instant moment) const;
    bool all_follow() const;

    const ledger::Changes& changes_;
    const member::Members& members_;
    const port::Limits& limits_;
    Epoch epoch_;                    ///< The epoch of the ring to which `wanted_` refers.
    Epoch named_from_;               ///< The Agreed::named_from to which the following fields refer.
    Instant followed_{port::never};  ///< When every member was first seen to know `named_from_`.
    Instant look_at_{0};
    Instant cut_at_{0};
    bool wants_cut_ = false;
    std::map<Place, Wanted> wanted_;
};

}  // namespace ashlar::tables
