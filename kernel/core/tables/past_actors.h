// Which actors are over for good, so that contexts need not name them
// (docs/internals/decisions/039-contexts-forget-past-actors.md).
//
// Each node that comes or goes, and each crash, leaves actors that name no version any more. A context that names many
// has to lose them:
//
//   1. The nodes agree on an epoch (ledger::Agreed::named_from) from which on all name versions with it.
//   2. Once every member has learned of it, actors of earlier epochs are over. A grace period later their last writes
//   have
//      ended, too.
//   3. This node compares the partition with all its owners, and asks all other members. If nobody can bring anything
//   that
//      an owner lacks, the owners have every version that those actors ever made there.
//   4. Then the next write of a key may say in one number that it has seen them all (Change::past).
//
// No clock takes part, and nothing has to be remembered: after a restart the last two steps are repeated. Only keys
// that are written are looked at. Loop only.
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
    /// A partition by its first token.
    using Place = std::pair<TableId, Token>;

    PastActors(const ledger::Changes& changes, const member::Members& members, const port::Limits& limits)
        : changes_(changes), members_(members), limits_(limits) {}

    /// What a write may give as Change::past if it reads what this node holds from now on, and the node lacks nothing
    /// of the partition; 0: nothing yet.
    std::uint64_t proven(Instant now, const Place& partition) const;
    /// Whether the entry names so many actors that this is worth it. If so, and nothing is proven yet, that is seen to.
    bool names_many(const Place& partition, View entry);

    /// Partitions to compare now, for step 3.
    std::vector<Place> take_due(Instant now);
    /// Whether the comparison that begins now shall ask the members that own nothing there.
    bool wants_proof(const Place& partition) const {
        const auto wanted = wanted_.find(partition);
        return wanted != wanted_.end() && !wanted->second.is_proven;
    }
    /// A comparison that began then has found that no member can bring anything that an owner lacks.
    void note_proof(const Place& partition, Instant began);

    /// Whether the nodes should agree on a later epoch now, for step 1. True once, then not for a while.
    bool takes_cut(const port::Turn& turn);
    /// Steps 1 and 2. Call at the end of a turn.
    void pump(const port::Turn& turn);

private:
    struct Wanted {
        Instant next{0};  ///< when it may be compared again
        bool is_proven = false;
    };
    /// Each takes some 80 bytes.
    static constexpr std::size_t wanted_most = 65'536;

    bool ended_before(Instant moment) const;
    bool all_follow() const;

    const ledger::Changes& changes_;
    const member::Members& members_;
    const port::Limits& limits_;
    Epoch epoch_;                    ///< of the ring whose partitions are wanted
    Epoch named_from_;               ///< that the rest is about
    Instant followed_{port::never};  ///< when every member was seen to have learned of it
    Instant look_at_{0};
    Instant cut_at_{0};
    bool wants_cut_ = false;
    std::map<Place, Wanted> wanted_;
};

}  // namespace ashlar::tables
