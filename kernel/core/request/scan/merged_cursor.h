// Merges the parts that several replicas hold of a range: each key once, with its entries joined.
//
// If a part was cut short by its limits, nothing is known after its last key. So the cursor ends at the earliest of
// these keys, and says so. Runs on a worker thread.
#pragma once

#include <vector>

#include "ashlar/conflict_resolver.h"
#include "request/scan/range_read.h"

namespace ashlar::request {

class MergedCursor final : public Cursor {
public:
    MergedCursor(std::vector<RangePart> parts, TableId table, bool reverse, const ConflictResolver& resolver);

    Result<bool> next() noexcept override;
    EntryKey key() const noexcept override { return EntryKey{token_, table_, key_}; }
    View entry() const noexcept override { return entry_; }

    /// Of the longest part: about what it yields in all.
    std::size_t lines_about() const;
    std::size_t bytes_about() const;
    /// Whether next() would find nothing, and no replica has more.
    bool is_finished() const;
    /// Whether a part was cut short. Then all parts are complete up to cut_token() and cut_key().
    bool cut() const { return cut_; }
    Token cut_token() const { return cut_token_; }
    const Bytes& cut_key() const { return cut_key_; }

private:
    /// Whether a comes before b in the direction of the scan.
    bool before(Token a_token, View a_key, Token b_token, View b_key) const;

    std::vector<RangePart> parts_;
    std::vector<std::size_t> at_;
    TableId table_;
    bool reverse_;
    const ConflictResolver& resolver_;
    bool cut_ = false;
    Token cut_token_ = 0;
    Bytes cut_key_;
    Token token_ = 0;
    View key_;
    View entry_;    ///< of a part, or `joined_`
    Bytes joined_;  ///< where the parts differ
};

}  // namespace ashlar::request
