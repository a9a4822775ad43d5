// A compaction, and the rules that turn the wish to merge or rewrite some SSTables into one that is valid, bounded and
// fits on the disk. compaction_picker.h decides which files get their turn. Event loop only.
#pragma once

#include <optional>
#include <vector>

#include "level_sizes.h"
#include "tuning.h"
#include "version.h"

namespace ashlar::lsm {

struct Compaction {
    enum class Kind : std::uint8_t {
        merge,   ///< upper and lower are written anew into output_level
        move,    ///< upper goes to output_level as it is
        drop,    ///< upper is wholly hidden and leaves unread
        sample,  ///< Nothing changes. The one file of `upper` is sampled, to learn whether a merge would free space.
    };
    Kind kind = Kind::merge;
    std::uint32_t level = 0;
    std::uint32_t output_level = 0;
    std::vector<TablePtr> upper;
    /// Files of the output level, in order. Files that lie between them and have no key of `upper` stay as they are.
    std::vector<TablePtr> lower = {};
    /// The part of `upper` that is merged. A large compaction runs as a series of consecutive parts, so that the old
    /// SSTables of the output level are freed as it goes.
    Position from = {}, to = last_position;
    /// The age of the output, if it is not new. Entries that are on their way down to free space keep their age.
    std::optional<WallTime> made = {};
    /// Whether it was chosen to free space. The clock can make that due, so it expires values only by a permit's time.
    bool reclaims = false;
    /// The bytes that a rewrite in place was chosen to free, or 0.
    std::uint64_t expected_gain = 0;
    /// Where a file is split in order to make room for a bulk load.
    std::optional<Position> cut = {};

    /// Whether `upper` stays in its level, because later parts still need it.
    bool keeps_upper() const { return to != last_position; }
    /// The SSTables that leave their levels when the compaction ends.
    std::vector<TablePtr> replaced() const;
    /// Whether its output may reach into the range of keys that `file` would take in a level.
    bool may_fill(std::uint32_t in_level, const TableFacts& file) const;
    std::uint64_t read_bytes() const { return kind == Kind::merge ? bytes_of(replaced()) : 0; }
};

/// Returns the files of a sorted level into whose ranges the entries of `upper` reach.
std::vector<TablePtr> overlapping(const Level& level, std::span<const TablePtr> upper);

/// Each method returns nothing if an input is damaged, or if the output may not fit into `room_bytes`.
class CompactionPlanner {
public:
    CompactionPlanner(const Tuning& tuning, const Version& version, std::uint64_t room_bytes)
        : tuning_(tuning),
          version_(version),
          last_level_(LevelSizes(version, tuning).last()),
          room_bytes_(room_bytes) {}

    /// Rewrites a file within its level. `gain_bytes` will certainly be freed, apart from what is hidden.
    std::optional<Compaction> in_place(std::uint32_t level, const TablePtr& file, std::uint64_t gain_bytes = 0);
    /// Rewrites a file within its level, as the parts before and after a position.
    std::optional<Compaction> split(std::uint32_t level, const TablePtr& file, Position cut);
    /// Merges level 0 into level 1.
    std::optional<Compaction> level_0();
    /// Merges a file of a sorted level into the next one.
    std::optional<Compaction> into_next_level(std::uint32_t level, const TablePtr& file);
    /// Brings the entries of a file one step closer to the older entries of their keys, and never past any of those.
    std::optional<Compaction> towards_older(std::uint32_t level, const TablePtr& file);
    /// Plans the part that follows one which has been installed.
    std::optional<Compaction> part_after(const Compaction& done);

    /// Whether something was refused for lack of room.
    bool lacked_room() const { return lacked_room_; }

private:
    std::optional<Compaction> merge(Compaction wanted);
    std::optional<Compaction> if_it_fits(Compaction compaction, std::uint64_t gain_bytes = 0);
    Compaction first_part(Compaction whole, std::uint64_t least_bytes) const;
    std::vector<TablePtr> with_loads_above(std::uint32_t level, const TablePtr& file, const Table& lower) const;
    Compaction with_small_neighbours(Compaction compaction) const;
    std::uint64_t visible_bytes(std::span<const TablePtr> files) const;

    const Tuning& tuning_;
    const Version& version_;
    std::uint32_t last_level_;
    std::uint64_t room_bytes_;
    bool lacked_room_ = false;
};

}  // namespace ashlar::lsm
