// How large the sorted levels may be, and how large they should be.
//
// Level 1 has a capacity of `level_base_bytes`, and each deeper level `level_ratio` times as much. The capacities
// decide how many levels there are, and when compaction is falling behind. The targets are derived from the size of the
// data instead: the last level has nearly all of it, and each level above is `level_ratio` times smaller. Overwritten
// entries thus take about a ninth of the space of the live ones, whatever the size of the data. Loaded files bring
// new keys instead of overwriting old ones, so they count towards the capacity of their level but not its target.
#pragma once

#include <array>

#include "tuning.h"
#include "version.h"

namespace ashlar::lsm {

class LevelSizes {
public:
    LevelSizes(const Version& version, const Tuning& tuning);

    /// The deepest level that has an SSTable, but at least level 1.
    std::uint32_t last() const { return last_; }
    /// The size of a level as a multiple of its capacity. The deepest possible level has no limit.
    double load(std::uint32_t level) const { return level + 1 < level_count ? bytes_[level] / capacity_[level] : 0; }
    enum class Limit : std::uint8_t { target, capacity };
    /// How urgently a level above the last one needs compaction to meet `limit`. It is due at a score of 1 or more.
    double score(std::uint32_t level, Limit limit) const;
    /// The bytes by which the levels above the last one exceed their targets.
    double surplus_bytes() const;
    double largest_bytes() const { return largest_; }

private:
    using PerLevel = std::array<double, level_count>;

    PerLevel bytes_{}, written_{}, capacity_{}, target_{};  ///< `written_` is `bytes_` without the loaded files.
    double largest_ = 0;
    double wasteful_score_max_ = 0;
    std::uint32_t last_ = 1;
};

}  // namespace ashlar::lsm
