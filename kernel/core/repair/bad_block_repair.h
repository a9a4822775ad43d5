// Repairs blocks of the engine that can no longer be read, from the other replicas.
//
// Every second it checks the bad blocks that reads, scans, scrubs and compaction have found. If other nodes own the
// same tokens, it first marks these as missing, durably, so that this node's responses for them do not count. Then the
// engine discards the block, and the next rounds of anti-entropy bring back its content. If no other node has the
// content (a ring of one, a table with one replica), the block stays, and every read of it fails. The status then tells
// the operator, who has to decide. If the block may hold hints, all hints that can be read are delivered first. Every
// partition that a lost hint may concern is marked, so that its owners are compared. Loop only.
#pragma once

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "ashlar/host.h"
#include "ashlar/storage_engine.h"
#include "tables/catalogue.h"
#include "tables/missed_writes.h"
#include "tables/missing_ranges.h"

namespace ashlar::repair {

class BadBlockRepair {
public:
    BadBlockRepair(StorageEngine& engine, tables::MissingRanges& missing, tables::Catalogue& catalogue,
                   tables::MissedWrites& hints, Log& log, Meter& meter)
        : engine_(engine),
          missing_(missing),
          catalogue_(catalogue),
          hints_(hints),
          log_(log),
          discarded_count_(
              meter.metric("ashlar_blocks_discarded_total",
                           "Corrupt blocks discarded so that their data can be fetched from other replicas.",
                           "blocks_discarded", "blocks_given_up")) {}

    void pump(const port::Turn& turn);
    Instant due() const { return look_at_; }
    using Name = std::pair<std::string, std::uint64_t>;  ///< identifies a block: file, offset
    /// Whether it has discarded this block since the node started.
    bool was_discarded(const BadBlock& block) const { return discarded_.contains(Name{block.file, block.offset}); }
    /// The blocks that it is about to discard.
    std::set<Name> to_discard() const;
    /// For status: the block that stays, and why; empty: none.
    const std::string& problem() const { return problem_; }
    /// A damaged block stays until an operator replaces the disk: no other node has what it held.
    bool needs_new_disk() const { return needs_new_disk_; }

private:
    std::string why_left(const BadBlock& block) const;
    bool waits_for_hints(const BadBlock& block) const;
    void heal(const port::Turn& turn, std::vector<BadBlock> blocks);
    void give_up(const BadBlock& block);

    StorageEngine& engine_;
    tables::MissingRanges& missing_;
    tables::Catalogue& catalogue_;
    tables::MissedWrites& hints_;
    Log& log_;
    Meter::Counter& discarded_count_;
    std::set<Name> discarded_;
    std::set<Name> refused_;  ///< the engine refused to discard them
    std::set<Name> said_;     ///< blocks that stay, already logged
    std::string problem_;
    bool needs_new_disk_ = false;
    Instant look_at_{0};
    Instant heal_at_{0};
    bool opening_ = false;
};

}  // namespace ashlar::repair
