// Decides which writes leave a record of their request ID in the entry, by which duplicates are recognised, and when
// such records can be dropped (tables/request_records.h).
//
// A record is needed until every duplicate of its write has reached the replicas. That is the case once all members
// were up at the same time with no hints to deliver, and all replicas have been compared since. Records therefore
// outlast a network partition of any length, and in a healthy cluster they are dropped after a few minutes. Event loop
// only.
#pragma once

#include <optional>

#include "ashlar/replicator.h"
#include "ledger/changes.h"
#include "member/members.h"
#include "port/limits.h"
#include "tables/deduplicating_resolver.h"

namespace ashlar::request {

class RecordKeeping {
public:
    RecordKeeping(const ledger::Changes& changes, const member::Members& members, const port::Limits& limits)
        : changes_(changes), members_(members), limits_(limits) {}

    /// Whether writes store their request IDs, as they do if there are other nodes.
    /// With `also_alone`, the result is true for a standalone node too.
    bool is_on(bool also_alone);
    /// Whether one of the key's replicas has just stopped responding. Clients may then retry writes that it applied.
    bool is_in_doubt(Instant now, const Walk& walk) const;
    /// Returns the time before which request records can be dropped. This node must have complete data for the key.
    WallTime horizon(const Now& now);

private:
    void look(Instant now);

    const ledger::Changes& changes_;
    const member::Members& members_;
    const port::Limits& limits_;
    Instant look_at_{0};
    std::optional<Instant> delivered_;  ///< All writes from before this time have reached their replicas.
};

}  // namespace ashlar::request
