// Repairs the damaged blocks of the storage engine from the other replicas.
//
// Once a second, this class checks the damaged blocks that reads, scrubs and compactions have found. A block concerns
// only its own table, or all tables if the engine cannot name one. If other nodes own the same tokens of that table, it
// first marks those tokens durably as missing, so that this node's responses for them do not count. The engine then
// discards the block, and anti-entropy restores its contents. If no other node has the data, as in a single-node
// cluster or a table with one replica, the block stays, reads of it fail, and the status alerts the operator. It also
// stays until another replica is up and complete. If the block may contain hints, all readable hints are delivered
// first, and every partition that a lost hint could belong to is marked for repair. Event loop only.
#pragma once

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "ashlar/host.h"
#include "ashlar/storage_engine.h"
#include "member/members.h"
#include "tables/catalogue.h"
#include "tables/group_commit.h"
#include "tables/missed_writes.h"
#include "tables/missing_ranges.h"

namespace ashlar::repair {

class BadBlockRepair {
public:
    BadBlockRepair(StorageEngine& engine, tables::GroupCommit& commits, tables::MissingRanges& missing,
                   tables::Catalogue& catalogue, const member::Members& members, tables::MissedWrites& hints, Log& log,
                   Meter& meter)
        : engine_(engine),
          commits_(commits),
          missing_(missing),
          catalogue_(catalogue),
          members_(members),
          hints_(hints),
          log_(log),
          discarded_count_(
              meter.metric("ashlar_blocks_discarded_total",
                           "Corrupt blocks discarded so that their data can be fetched from other replicas.",
                           "blocks_discarded", "blocks_given_up")) {}

    void pump(const port::Turn& turn);
    Instant due() const { return look_at_; }
    using Name = std::pair<std::string, std::uint64_t>;  ///< A block is identified by its file and offset.
    /// Whether this block has been discarded since the node started.
    bool was_discarded(const BadBlock& block) const { return discarded_.contains(Name{block.file, block.offset}); }
    /// Returns the blocks that are about to be discarded.
    std::set<Name> to_discard() const;
    /// Describes damage that has not been repaired, or a read error that has not passed. Otherwise it is empty.
    std::string problem() const;
    /// Whether a damaged block cannot be discarded, for example for lack of another replica, so that an operator must
    /// act.
    bool needs_new_disk() const { return needs_new_disk_; }
    /// Returns words such as " of table orders" for messages about a block, or nothing if `table` is {0}.
    std::string of_table(TableId table) const;

private:
    /// A block with its table, which the engine can no longer tell once the block is gone.
    struct Damage {
        BadBlock block;
        TableId table;

        Name name() const { return {block.file, block.offset}; }
    };
    std::vector<Damage> damaged() const;
    std::string why_left(const Damage& damage) const;
    bool waits_for_replica(const Damage& damage) const;
    bool is_source(NodeId node) const;
    bool waits_for_hints(const Damage& damage) const;
    bool waits_for_disk(const Damage& damage) const;
    void heal(const port::Turn& turn, std::vector<Damage> wanted);
    void give_up(const Damage& damage);
    void postpone(const Damage& damage);

    StorageEngine& engine_;
    tables::GroupCommit& commits_;
    tables::MissingRanges& missing_;
    tables::Catalogue& catalogue_;
    const member::Members& members_;
    tables::MissedWrites& hints_;
    Log& log_;
    Meter::Counter& discarded_count_;
    std::set<Name> discarded_;
    std::set<Name> refused_;  ///< The blocks that the engine has refused to discard.
    std::set<Name> said_;     ///< The unrepairable blocks that have been logged.
    /// The blocks that the engine was not yet ready to discard.
    std::set<Name> postponed_;
    std::size_t syncs_awaited_ = 0;
    std::string problem_;  ///< Describes a block that cannot be repaired, and the reason.
    bool needs_new_disk_ = false;
    Instant look_at_{0};
    Instant heal_at_{0};
    bool opening_ = false;
};

}  // namespace ashlar::repair
