// What one entry contributes to a Merkle tree, now and at any later time.
//
// An entry is hashed in the form that Joiner::settle gives it, so that replicas have the same hash even if their
// engines expire values and purge tombstones at different times. That form changes at moments that the entry itself
// tells, so all of its future hashes can be computed when it is read once. Usable on any thread.
#pragma once

#include <vector>

#include "ashlar/result.h"
#include "repair/hash_tree/content.h"

namespace ashlar::repair {

/// A default timeline stands for a key without an entry.
struct EntryTimeline {
    Delta stored;                         ///< before any transition
    std::vector<Transition> transitions;  ///< the expiries in ascending order, and then at most one purge
};

/// Fails if the entry is malformed.
Result<EntryTimeline> timeline_of(const Joiner& joiner, TableId table, View key, View entry);

}  // namespace ashlar::repair
