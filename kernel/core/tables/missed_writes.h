// The writes that other replicas are known to lack: undelivered hints, and partitions whose hints were dropped or lost.
// It is implemented in kernel/core/handoff, and used by anti-entropy and the repair of bad blocks. Event loop only.
#pragma once

#include <utility>
#include <vector>

#include "ashlar/types.h"

namespace ashlar::tables {

class MissedWrites {
public:
    /// Whether this node has finished counting its stored hints after starting, and all have been delivered.
    virtual bool all_delivered() const = 0;
    /// Whether all hints have been delivered, apart from any that are unreadable.
    virtual bool readable_are_delivered() const = 0;
    /// Reports that a block that may have held hints was discarded. `partitions` lists the table and first token of
    /// every partition that those hints may have been for.
    virtual void lost(const std::vector<std::pair<TableId, Token>>& partitions) = 0;
    /// Returns the table and first token of each partition in which a replica may lack writes.
    virtual std::vector<std::pair<TableId, Token>> missed() const = 0;
    /// Reports that all replicas of these tokens now hold whatever any of them held at `then`.
    virtual void forget_missed(TableId table, const TokenRange& tokens, Instant then) = 0;

protected:
    ~MissedWrites() = default;
};

}  // namespace ashlar::tables
