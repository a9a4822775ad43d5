// Computes what a resolver returns for a set of concurrent writes, by applying each to an empty entry and merging the
// results.
//
// A resolver may return all concurrent values, one of them, or a combination. The suite uses this result as the
// expected value of any entry in which exactly these writes survive, whatever the order of the merges.
#pragma once

#include <vector>

#include "ashlar/conflict_resolver.h"
#include "ashlar/plugin.h"

namespace ashlar::contract {

/// Returns the entry that results if all of these writes are concurrent. Their contexts are ignored.
Result<Bytes> side_by_side(const ConflictResolver& resolver, std::uint64_t capabilities, std::vector<Change> writes);

/// Whether a put without a context always replaces the stored value, whichever of the two values is greater.
bool blind_puts_replace(const ConflictResolver& resolver, std::uint64_t capabilities);

}  // namespace ashlar::contract
