// Which writes other owners lack as far as this node knows: hints not delivered yet, and partitions whose hints found
// no space or were lost. Implemented by kernel/core/handoff, used by anti-entropy and the repair of bad blocks. Loop
// only.
#pragma once

#include <utility>
#include <vector>

#include "ashlar/types.h"

namespace ashlar::tables {

class MissedWrites {
public:
    /// All hints were counted since the start, and there are none.
    virtual bool all_delivered() const = 0;
    /// All hints that can be read were delivered.
    virtual bool readable_are_delivered() const = 0;
    /// A block that may have held hints was discarded. `partitions`: table and first token of all partitions they may
    /// have been for.
    virtual void lost(const std::vector<std::pair<TableId, Token>>& partitions) = 0;
    /// Partitions, as table and first token, in which an owner lacks writes, or may.
    virtual std::vector<std::pair<TableId, Token>> missed() const = 0;
    /// All owners of these tokens were proven to hold what any of them held at `then`.
    virtual void forget_missed(TableId table, const TokenRange& tokens, Instant then) = 0;

protected:
    ~MissedWrites() = default;
};

}  // namespace ashlar::tables
