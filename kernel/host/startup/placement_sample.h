// Compares the tokens of some stored keys with those that the partitioner gives them now.
#pragma once

#include <chrono>
#include <cstddef>
#include <vector>

#include "ashlar/partitioner.h"
#include "ashlar/storage_engine.h"
#include "ledger/agreed.h"

namespace ashlar::host {

/// The entries and bytes are divided equally among the token ranges of all tables. Tombstones count as entries.
struct SampleLimits {
    std::size_t ranges;
    std::size_t entries;
    std::size_t bytes;
    /// This bounds what the engine reads without returning it, such as a range that has moved to another node.
    std::chrono::seconds time;
};

inline constexpr SampleLimits small_sample{1, 16, 256 << 10, std::chrono::seconds(2)};
inline constexpr SampleLimits full_sample{64, 262'144, 256 << 20, std::chrono::seconds(10)};

struct TokenSample {
    std::size_t keys = 0;
    std::size_t misplaced = 0;  ///< The keys that are stored under another token than the partitioner's.
    bool has_gaps = false;      ///< Whether a read failed or the time ran out.

    bool is_all_misplaced() const { return keys > 0 && misplaced == keys; }
};

/// Reads only `tables`, because the tokens of internal records do not come from the partitioner. The function blocks.
TokenSample sample_tokens(StorageEngine& engine, const std::vector<port::Table>& tables, const Partitioner& partitioner,
                          const SampleLimits& limits);

}  // namespace ashlar::host
