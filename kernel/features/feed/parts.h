// What the parts of the feed share. Everything here must outlive them.
#pragma once

#include <functional>

#include "access/guard.h"
#include "ashlar/partitioner.h"
#include "ledger/changes.h"
#include "member/members.h"
#include "port/limits.h"
#include "tables/catalogue.h"
#include "tables/feed_reads.h"
#include "tables/replica_selection.h"

namespace ashlar::feed {

/// A waiting client is answered this long after the first notice of a write, so that all replicas wake it only once.
inline constexpr Duration gather_time = milliseconds(10);
/// A call continues without a member that has not responded for this long.
inline constexpr Duration response_time_most = milliseconds(500);

/// Sends a message on the peer link. A message to this node is delivered before the call returns. Returns false if the
/// message was not taken.
using Send = std::function<bool(const port::Turn&, NodeId, const wire::Message&)>;

struct Parts {
    tables::Catalogue& catalogue;
    const ledger::Changes& changes;
    const member::Members& members;
    const tables::Health& health;
    const Partitioner& partitioner;
    access::Guard& guard;
    tables::FeedReads& reads;
    const port::Limits& limits;
    Meter& meter;
    std::uint64_t run_id;  ///< A random number drawn at this start.
    /// Returns a time at which all replicas of this node's partitions held everything that this node held.
    std::function<std::optional<Instant>()> in_sync_at;

    const ledger::Agreed& agreed() const { return changes.state().agreed; }
};

/// Fails a call that has had no effect.
inline void refuse_call(const port::Turn& turn, port::Ticket ticket, Error error) {
    port::Failure failure;
    if (error.code == Code::overloaded) failure.retry_after = milliseconds(100);
    failure.error = std::move(error);
    turn.effects.refuse(ticket, failure);
}

}  // namespace ashlar::feed
