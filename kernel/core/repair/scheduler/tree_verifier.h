// Slowly rereads all data, to find entries that this node has lost without noticing.
//
// The Merkle trees are updated from the writes, so they would still include an entry that a faulty disk or engine has
// dropped. The verifier rescans one leaf (bucket) after another. A scan replaces the bucket's hash, and the next
// comparison then repairs any difference. A pass is spread over repair.verify_interval, and takes longer if it would
// exceed repair.verify_bytes_per_second. It begins at a random token, so that a node which is restarted more often than
// a pass takes still covers all of its data in time. Event loop only.
#pragma once

#include <optional>

#include "repair/session/round_state.h"
#include "repair/tombstones/purge_permits.h"

namespace ashlar::repair {

class TreeVerifier {
public:
    TreeVerifier(RoundTools& tools, const PurgePermits& permits, std::uint64_t seed);

    /// Call it about once a second, and when it is due.
    void pump(const port::Turn& turn);
    Instant due() const { return is_scanning_ ? port::never : scan_at_; }

private:
    /// Advances to the next non-empty bucket with a valid hash. Returns nothing if a bounded search finds none.
    std::optional<TokenRange> next_bucket(const port::Turn& turn);
    void scanned(const port::Turn& turn, TableId table, const TokenRange& bucket, const Result<HashReport>& report);
    Duration pause_after(Instant now, std::uint64_t keys, std::uint64_t bytes);

    RoundTools& tools_;
    const PurgePermits& permits_;
    Meter::Counter &verified_keys_, &lost_keys_;
    /// The trees are visited in turn, each from this token once around the ring.
    const Token origin_;
    TableId table_;
    std::optional<Token> token_;  ///< The next token to verify in table_, or no value once that table is complete.
    std::uint64_t all_keys_ = 0;
    Instant counted_at_{0};
    Instant scan_at_{0};
    bool is_scanning_ = false;
};

}  // namespace ashlar::repair
