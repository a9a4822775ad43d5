// Decides which writes leave a request record in their entry, and when records can go (tables/request_records.h).
//
// A record is needed until every duplicate of its write has reached the owners. That is so once all members have been
// up at one moment with no hint to deliver, and all replicas were compared since. So records outlast a cut network
// however long it is cut, and in a healthy cluster they go after some minutes. Loop only.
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

    /// Whether another node could make a write, too, and all members read records.
    bool is_on(Instant now);
    /// Whether one of these owners has just fallen silent.
    bool is_in_doubt(Instant now, const Walk& walk) const;
    /// Recording::horizon for a node that lacks nothing of the key.
    WallTime horizon(const Now& now);

private:
    void look(Instant now);

    const ledger::Changes& changes_;
    const member::Members& members_;
    const port::Limits& limits_;
    Instant look_at_{0};
    bool has_older_member_ = false;
    std::optional<Instant> delivered_;  ///< all that was written before has reached its owners
};

}  // namespace ashlar::request
