// Scans a range of a table and hashes it token by token, to fill a bucket tree.
//
// Reads the disk: run it on a work queue, over a snapshot. Entries are hashed in the form that Joiner::settle gives
// them, so that replicas that expire or purge at different moments have the same hash. What may be purged counts as
// absent. A scan ends early, between two tokens, once it has `most` of them. Fails if the snapshot or the joiner fails:
// a block that cannot be read is never left out of a hash.
#pragma once

#include <cstddef>
#include <vector>

#include "ashlar/host.h"
#include "ashlar/result.h"
#include "ashlar/storage_engine.h"
#include "repair/hash_tree/bucket_tree.h"

namespace ashlar::repair {

/// Of the keys with a value. By default more than any token has.
struct TokenSize {
    std::uint32_t keys = ~std::uint32_t{0};
    std::uint64_t bytes = ~std::uint64_t{0};
};
struct LargeToken {
    Token token = 0;
    Bytes key;  ///< one of them
    TokenSize size;
};

struct ScannedBucket {
    std::vector<TokenContent> tokens;    ///< sorted; without tokens that hold nothing
    Token through = 0;                   ///< the scan is complete up to here
    bool forgot = false;                 ///< an entry was left out because it may be purged
    std::vector<LargeToken> large = {};  ///< those that reach `large_from` in keys or bytes
};

Result<ScannedBucket> scan_bucket(const Snapshot& snapshot, TableId table, const TokenRange& range,
                                  const Joiner& joiner, const Keep& keep, std::size_t most,
                                  const TokenSize& large_from = {});

}  // namespace ashlar::repair
