#include "level_sizes.h"

#include <algorithm>

namespace ashlar::lsm {

LevelSizes::LevelSizes(const Version& version, const Tuning& tuning) {
    // Cap the score of a level that exceeds only its target, so that compacting level 0 takes priority well before
    // writes slow down. Levels can far exceed their targets after a large deletion or a change of settings.
    const double stop = static_cast<double>(tuning.l0_stop_tables) / static_cast<double>(tuning.l0_compact_tables);
    wasteful_score_max_ = std::clamp(1 + (stop - 1) / 4, 1.0, 2.0);
    const auto ratio = static_cast<double>(tuning.level_ratio);
    for (std::uint32_t level = 1; level < level_count; ++level) {
        bytes_[level] = static_cast<double>(version.levels[level].bytes());
        written_[level] = static_cast<double>(version.levels[level].bytes() - version.levels[level].loaded_bytes());
        capacity_[level] = level == 1 ? static_cast<double>(tuning.level_base_bytes) : capacity_[level - 1] * ratio;
        largest_ = std::max(largest_, bytes_[level]);
        if (!version.levels[level].empty()) last_ = level;
    }
    double target = largest_;
    for (std::uint32_t level = last_ - 1; level != 0; --level) {
        target /= ratio;
        // Leave the target of a tiny level at 0, so that SSTables move on at once instead of being rewritten there.
        if (target * ratio >= capacity_[1]) target_[level] = target;
    }
}

double LevelSizes::score(std::uint32_t level, Limit limit) const {
    if (written_[level] == 0 || limit == Limit::capacity) return load(level);
    const double waste = target_[level] == 0 ? wasteful_score_max_ : written_[level] / target_[level];
    return std::max(std::min(waste, wasteful_score_max_), load(level));
}

double LevelSizes::surplus_bytes() const {
    double surplus = 0;
    for (std::uint32_t level = 1; level < last_; ++level) surplus += std::max(written_[level] - target_[level], 0.0);
    return surplus;
}

}  // namespace ashlar::lsm
