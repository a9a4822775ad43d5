// Scans a range of a table and hashes it token by token, to fill a Merkle tree.
//
// A scan reads the disk, so it runs on a worker thread, over a snapshot. Entries that may be purged count as absent. A
// scan ends early, between two tokens, once it has found `most` tokens. It fails if an entry cannot be read or decoded,
// because a hash must never leave out data.
#pragma once

#include <cstddef>
#include <vector>

#include "ashlar/host.h"
#include "ashlar/result.h"
#include "ashlar/storage_engine.h"
#include "repair/hash_tree/content.h"

namespace ashlar::repair {

/// The number and size of the live keys that share one token. As a threshold, the default values are never reached.
struct TokenSize {
    std::uint32_t keys = ~std::uint32_t{0};
    std::uint64_t bytes = ~std::uint64_t{0};
};
struct LargeToken {
    Token token = 0;
    Bytes key;  ///< One of the keys that have this token.
    TokenSize size;
};
struct TokenTransition {
    Token token = 0;
    Transition transition;
};

struct ScannedBucket {
    std::vector<TokenContent> tokens;  ///< Sorted by token, and without the tokens that hold nothing.
    Token through = 0;                 ///< The scan is complete up to and including this token.
    /// The times of the latest expiry and of the latest tombstone purge that the hashes reflect. Entries that have
    /// vanished as a result count too.
    WallTime expired = before_all, purged = before_all;
    /// The future expiries and tombstone purges, sorted by token. The list is complete only with
    /// `lists_all_transitions`, but each TokenContent always has the time of its next expiry and purge.
    std::vector<TokenTransition> transitions = {};
    bool lists_all_transitions = false;
    std::vector<LargeToken> large = {};  ///< The tokens that reach `large_from` in keys or bytes.
};

class BucketScan {
public:
    BucketScan(TableId table, const TokenRange& tokens, const Keep& keep, std::size_t most,
               const TokenSize& large_from = {});

    /// Reads about `budget_bytes` further. Returns true when the scan is complete. Every step needs the same snapshot.
    Result<bool> step(const Snapshot& snapshot, const Joiner& joiner, std::uint64_t budget_bytes);
    const ScannedBucket& found() const { return found_; }
    /// Returns the bytes read so far, plus a fixed amount per entry that stands for its CPU time.
    std::uint64_t bytes() const { return bytes_; }

private:
    Result<void> add_entry(const Joiner& joiner, const EntryKey& key, View entry);
    void note_size(const EntryKey& key, std::size_t entry_bytes);

    ScanRange range_;
    Keep keep_;
    std::size_t most_;
    TokenSize large_from_;
    TokenSize size_;  ///< The size so far of the token being scanned.
    ScannedBucket found_;
    std::uint64_t bytes_ = 0;
};

}  // namespace ashlar::repair
