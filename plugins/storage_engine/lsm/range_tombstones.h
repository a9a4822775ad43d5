// Ranges whose data was retired as a whole: what every run wrote before is invisible, at once.
//
// A retirement takes a sequence of its own, and hides what was written before it. An entry of a memtable goes
// by its own sequence; a table file by its `through`, the sequence the engine stood at when the file was
// planned: what was retired up to then has been left out of it, what is retired later hides all of it.
// Immutable, any thread.
#pragma once

#include <algorithm>
#include <memory>
#include <vector>

#include "ashlar/storage_engine.h"
#include "table_format.h"

namespace ashlar::lsm {

struct RangeTombstone {
    Sequence sequence = 0;
    TokenRange tokens;
    TableId table;  ///< {0}: every table
    /// The number of an SSTable that is hidden in this range whatever its sequence, or 0. See damage.h.
    std::uint64_t file = 0;

    bool operator==(const RangeTombstone&) const = default;
    bool applies_to(const TableFacts& facts) const { return facts.through < sequence || facts.number == file; }
};

/// The tokens that are hidden in one portion of an SSTable.
class HiddenTokens {
public:
    HiddenTokens() = default;
    explicit HiddenTokens(std::vector<TokenRange> ranges);

    bool empty() const { return ranges_.empty(); }
    bool holds_all(TokenRange tokens) const {
        const auto at = std::ranges::lower_bound(ranges_, tokens.last, {}, &TokenRange::last);
        return at != ranges_.end() && at->first <= tokens.first;
    }

private:
    std::vector<TokenRange> ranges_;  ///< ascending, with gaps between them
};

class RangeTombstones {
public:
    RangeTombstones() = default;
    explicit RangeTombstones(std::vector<RangeTombstone> all);

    bool empty() const { return all_.empty(); }
    /// Whether `wanted` returns true for a range tombstone that concerns the table.
    bool any_of(TableId table, const auto& wanted) const {
        for (const TableId id : {TableId{}, table})
            if (std::any_of(std::ranges::lower_bound(all_, id, {}, &RangeTombstone::table),
                            std::ranges::upper_bound(all_, id, {}, &RangeTombstone::table), wanted))
                return true;
        return false;
    }
    /// Whether an entry of a memtable is hidden.
    bool holds(Token token, TableId table, Sequence written) const {
        return any_of(table, [&](const RangeTombstone& h) { return written < h.sequence && h.tokens.holds(token); });
    }
    /// Whether an entry of an SSTable is hidden.
    bool holds(Token token, TableId table, const TableFacts& facts) const {
        return any_of(table, [&](const RangeTombstone& h) { return h.applies_to(facts) && h.tokens.holds(token); });
    }
    HiddenTokens hidden_in(const TableFacts& facts, const Portion& portion) const;
    bool hides_all(const TableFacts& facts, const Portion& portion) const {
        return !empty() && hidden_in(facts, portion).holds_all(portion.tokens);
    }

private:
    std::vector<RangeTombstone> all_;  ///< ascending by table
};

using RangeTombstonesPtr = std::shared_ptr<const RangeTombstones>;

}  // namespace ashlar::lsm
