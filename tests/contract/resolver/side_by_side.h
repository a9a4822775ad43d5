// Computes what a resolver returns for a set of concurrent writes, by applying each to an empty entry and merging the
// results.
//
// A resolver may return all concurrent values, one of them, or a combination. The suite uses these functions to learn
// which, and expects the same result whenever these writes survive, in whatever order they were merged.
#pragma once

#include <vector>

#include "ashlar/conflict_resolver.h"
#include "ashlar/plugin.h"

namespace ashlar::contract {

/// Returns the entry that results if all of these writes are concurrent. Their contexts are ignored.
Result<Bytes> side_by_side(const ConflictResolver& resolver, std::uint64_t capabilities, std::vector<Change> writes);

/// Whether a put without a context replaces the stored value, instead of being compared with it.
bool blind_puts_replace(const ConflictResolver& resolver, std::uint64_t capabilities);

}  // namespace ashlar::contract
