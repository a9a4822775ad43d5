// Decides which compaction comes next: one that keeps the levels in shape, or one that frees space (reclaimer.h).
//
// Level 0 takes flushed files, which overlap, and each deeper level is one sorted run (level_sizes.h). Damaged files
// are set aside to level 0, where overlapping is allowed, so that they never hold up the rest. Loop only.
#pragma once

#include <optional>

#include "compaction.h"
#include "reclaimer.h"

namespace ashlar::lsm {

class CompactionPicker {
public:
    explicit CompactionPicker(const Tuning& tuning, const Tidied& tidied = {})
        : tuning_(tuning), reclaimer_(tuning, tidied) {}

    std::optional<Compaction> pick(const Situation& situation);
    /// Picks only among the compactions that free space.
    std::optional<Compaction> pick_reclaiming(const Situation& situation);
    /// Records that a compaction is durable, so that its next part, if it has one, is picked next.
    void record_installed(const Compaction& compaction, std::span<const TablePtr> outputs, WallTime now);
    /// Returns the level for a loaded file, or nothing if compaction has to make room there first.
    std::optional<std::uint32_t> level_for_load(const Version& version, const TableFacts& file) const;
    /// Makes the next pick examine all files for space to free. Otherwise a large tree is surveyed only now and then.
    void survey();
    std::uint64_t examined_files() const { return examined_files_ + reclaimer_.examined_files(); }
    const Reclaimer& reclaimer() const { return reclaimer_; }

    /// Whether the last pick() found work that does not fit on the disk, and no other.
    bool lacks_room() const { return lacks_room_; }
    /// Whether the newest SSTable of level 0 was flushed early, by a start. It does not count towards a compaction, or
    /// every fourth restart would begin by rewriting level 1.
    void set_early_flush(bool is_early) { is_flush_early_ = is_early; }
    /// How far compaction is behind. At 100, level 0 has so many tables that writes are rejected.
    std::uint64_t backlog_percent(const Version& version) const;
    /// The part of that backlog which would end in rejected writes, without the work that only saves space.
    std::uint64_t overload_percent(const Version& version) const;

private:
    std::optional<Compaction> choose(const Situation& situation, CompactionPlanner& planner);
    std::optional<Compaction> by_size(const Situation& situation, CompactionPlanner& planner, LevelSizes::Limit limit);
    std::optional<Compaction> cheapest_of_level(const Version& version, CompactionPlanner& planner,
                                                std::uint32_t level);
    std::optional<Compaction> drop_hidden(const Version& version);
    std::optional<Compaction> reclaim(const Situation& situation, CompactionPlanner& planner);

    const Tuning& tuning_;
    Reclaimer reclaimer_;
    std::optional<Compaction> last_part_;  ///< The installed part of a compaction that has parts left.
    /// The bytes that reclaiming may rewrite before the levels get their turn again.
    std::int64_t reclaim_credit_ = 0;
    std::size_t picks_since_survey_ = 0;
    WallTime surveyed_;
    bool may_have_hidden_ = true;  ///< Whether drop_hidden() has to look.
    std::size_t samples_ = 0;      ///< It makes successive samples of a large level differ.
    std::uint64_t examined_files_ = 0;
    bool lacks_room_ = false;
    bool is_flush_early_ = false;
};

}  // namespace ashlar::lsm
