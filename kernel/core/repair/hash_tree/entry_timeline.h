// What one entry contributes to a Merkle tree, now and at any later time.
//
// An entry is hashed in the compacted form that Joiner::settle gives it, so that replicas have the same hash even if
// their engines expire values and purge tombstones at different times. The entry itself determines when that form
// changes, so one read is enough to compute all of its future hashes. Usable on any thread.
#pragma once

#include <vector>

#include "ashlar/result.h"
#include "repair/hash_tree/content.h"

namespace ashlar::repair {

/// The hash of an entry and its future changes. A default value stands for a key without an entry.
struct EntryTimeline {
    Delta stored;                         ///< The entry's contribution before any expiry or purge.
    std::vector<Transition> transitions;  ///< The expiries in ascending order, and then at most one purge.
};

/// Fails if the entry is malformed.
Result<EntryTimeline> timeline_of(const Joiner& joiner, TableId table, View key, View entry);

}  // namespace ashlar::repair
