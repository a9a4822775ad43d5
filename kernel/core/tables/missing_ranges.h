// Ranges that this node owns without having all of their data: its "not found" would prove nothing.
//
// The ledger records a range as missing before a read can miss what it held: with the ring that gives it to this node
// (tables/ownership_change.h), or that takes in a node with a replaced disk (consensus/node_replacement.h), before each
// start of an engine that keeps nothing (node/first_start.h), before a bad block is discarded
// (repair/bad_block_repair.h), or when the disk turns out to be an older copy (node/older_copy.h). A range is missing
// in the tables that lack it: the others go on answering. Meanwhile the node takes writes and hints as usual and
// answers with what it has, but does not count towards R there.
//
// A partition is complete again after a comparison that began later has brought all that any owner held. No clock can
// tell which comparisons of other nodes began later, so only those that this node leads count. It runs them first. The
// ledger is changed when a range was filled in all tables that lacked it. Loop only.
#pragma once

#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "ashlar/types.h"
#include "ledger/changes.h"

namespace ashlar::tables {

/// The tokens that this node owns of each table, or will. Tables with the same replication share them.
using OwnedTokens = std::map<TableId, std::shared_ptr<const base::TokenRanges>>;

class MissingRanges {
public:
    explicit MissingRanges(ledger::Changes& changes) : changes_(changes), marks_from_(times_marked()) {}

    /// Whether this node has all it ever took of these tokens of a table.
    bool complete(TableId table, const TokenRange& tokens) const;
    bool complete(TableId table, Token token) const { return complete(table, TokenRange{token, token}); }
    /// Marks ranges as missing in all tables, before this node discards what it held there. That may include versions
    /// that it named itself, so from then on it is another actor, with an incarnation above `used_up`. `then` is called
    /// when the mark is durable, or could not be stored.
    void forget(const port::Turn& turn, const base::TokenRanges& tokens, ledger::Changes::Then then,
                std::uint32_t used_up = 0);
    /// The ledger has marked these ranges, together with a ring in which this node owns more.
    void note_marked(const std::vector<ledger::Gap>& gaps);
    /// How often ranges were marked, as far as that is durable.
    std::uint32_t times_marked() const { return changes_.state().times_marked; }

    /// How often forget() was called since the start.
    std::uint64_t losses() const { return losses_; }
    /// While held, no comparison fills a range.
    void hold(bool is_held) { is_held_ = is_held; }

    /// What a comparison has brought of some tables.
    using Filled = std::vector<std::pair<TableId, base::TokenRanges>>;
    /// `times_marked`: when this node began the comparison.
    void filled(const port::Turn& turn, const Filled& filled, std::uint32_t times_marked);

    /// Nothing is missing of what this node does not own: no comparison would fill it.
    void keep_to(const port::Turn& turn, OwnedTokens owned);
    /// Whether keep_to() must be called: the ring or the marks have changed, or the ledger could not be stored.
    bool needs_owned() const { return any() && !knows_owned_; }
    void ring_changed() { knows_owned_ = false; }

    bool any() const { return !changes_.state().gaps.empty() || !changes_.state().table_gaps.empty(); }
    std::vector<ledger::Gap> gaps() const { return ledger::gaps_of(changes_.state()); }
    /// What any table lacks.
    base::TokenRanges tokens() const;
    /// Missing share of the ring x 1000, as the mean over all tables; for status and gossip.
    std::uint32_t missing_milli() const;

private:
    /// Ranges that were marked, and how often any were afterwards.
    struct Marks {
        std::uint32_t times_marked = 0;
        base::TokenRanges tokens;
    };
    bool marked_since(std::uint32_t times_marked, const TokenRange& tokens) const;
    /// As the ledger has it.
    base::TokenRanges marked_in(TableId table) const;
    base::TokenRanges& missing_in(TableId table);
    void close_filled(const port::Turn& turn, const base::TokenRanges& tokens);

    ledger::Changes& changes_;
    OwnedTokens owned_;
    bool knows_owned_ = false;
    bool is_held_ = false;
    std::uint64_t losses_ = 0;
    std::map<TableId, base::TokenRanges> missing_;  ///< now; a table that is not here: as marked
    mutable std::uint32_t missing_milli_ = 0;
    mutable bool is_counted_ = false;  ///< missing_milli_ is up to date
    std::size_t opening_ = 0;          ///< marks that are neither durable nor refused yet
    std::vector<Marks> marks_;         ///< the latest ones of this start, oldest first
    std::uint32_t marks_from_;         ///< marks_ has all after so many
};

}  // namespace ashlar::tables
