// Decides when a follower may have missed a change, so that it needs a snapshot. These are pure functions.
//
// Every write eventually reaches all replicas of its key, and each of them logs it. A *gap* means that the follower has
// missed records of one replica's log. One gap is harmless: the follower reads the key after the other replicas have
// logged the write, and any quorum includes one of them. Two gaps among a partition's replicas can hide a write, and so
// can one gap if a quorum is a single replica. A gap is cleared in two steps: anti-entropy brings its writes to all
// replicas, and the follower then reads all logs to their ends.
#pragma once

#include "features/feed/log_client.h"
#include "features/feed/position.h"
#include "ledger/agreed.h"
#include "ring/placement.h"

namespace ashlar::feed {

/// Updates the position's list of members to match `state`, which must be at least as recent as the position.
void follow_members(Position& position, const ledger::Agreed& state);
/// Records that the log's records since its cursor are lost. Reading resumes at `end`, or at an unknown place if it is
/// 0.
void note_gap(LogCursor& log, std::uint64_t end);
/// Whether a quorum at this level is a single replica in any ring that is in use. Fails if the level cannot be served.
Result<bool> is_unreplicated(ring::Placement& placement, const ring::Topology& topology, Level level);
/// Marks the gaps whose writes, according to `fetch`, have reached all replicas. With `heals`, it first clears the gaps
/// that an earlier call marked in this way.
void note_repairs(Position& position, const Fetch& fetch, bool heals);
/// Marks the cursors whose logs, according to `fetch`, no longer have the records that the follower needs.
void note_gaps(Position& position, const Fetch& fetch);
bool may_have_missed_changes(const Position& position, const ledger::Agreed& state, ring::Placement& placement);

}  // namespace ashlar::feed
