// Which table files to write anew next: leveled compaction, and what retirement asks for.
//
// Level 0 takes flushed files, which overlap, and each deeper level is one sorted run (level_sizes.h). Damaged files
// are set aside to level 0, where overlapping is allowed, so that they never hold up the rest. Loop only.
#pragma once

#include <array>
#include <optional>
#include <vector>

#include "level_sizes.h"
#include "purge_permits.h"
#include "tuning.h"
#include "version.h"

namespace ashlar::lsm {

struct Compaction {
    enum class Kind : std::uint8_t {
        merge,  ///< upper and lower are written anew into output_level
        move,   ///< upper goes to output_level as it is
        drop,   ///< upper is wholly hidden and leaves unread
    };
    Kind kind = Kind::merge;
    std::uint32_t level = 0;
    std::uint32_t output_level = 0;
    std::vector<TablePtr> upper;
    std::vector<TablePtr> lower;
    /// The part of `upper` that is merged. A large compaction of level 0 runs as a series of consecutive parts, so that
    /// the old SSTables of level 1 are freed as it goes.
    TokenRange tokens{};

    /// Whether `upper` stays in its level, because later parts still need it.
    bool keeps_upper() const { return tokens.last != TokenRange{}.last; }
    /// The SSTables that leave their levels when the compaction ends.
    std::vector<TablePtr> replaced() const;
};

class CompactionPicker {
public:
    explicit CompactionPicker(const Tuning& tuning) : tuning_(tuning) {}
    /// `applied`: the sequence a file planned now is made through. `room_bytes`: the free space above the reserve.
    std::optional<Compaction> pick(const Version& version, const PurgePermits& permits, Sequence applied, WallTime now,
                                   std::uint64_t room_bytes);
    /// Records that a compaction is durable, so that its next part, if it has one, is picked next.
    void record_installed(const Compaction& compaction);
    /// Whether the newest SSTable of level 0 was flushed early, by a start. It does not count towards a compaction, or
    /// every fourth restart would begin by rewriting level 1.
    void set_early_flush(bool is_early) { is_flush_early_ = is_early; }
    /// How far compaction is behind. At 100, level 0 has so many tables that writes are rejected.
    std::uint64_t backlog_percent(const Version& version) const;
    /// The part of that backlog which would end in rejected writes, without the work that only saves space.
    std::uint64_t overload_percent(const Version& version) const;
    /// The files that may leave unread.
    std::optional<Compaction> drop_hidden(const Version& version) const;

private:
    std::optional<Compaction> set_aside(const Version& version) const;
    std::optional<Compaction> by_wear(const Version& version) const;
    std::optional<Compaction> by_size(const Version& version, LevelSizes::Limit limit) const;
    std::optional<Compaction> next_part(const Version& version) const;
    std::optional<Compaction> level_0_part(const Version& version, std::vector<TablePtr> upper, Token from) const;
    std::optional<Compaction> by_retirement(const Version& version, const PurgePermits& permits, Sequence applied,
                                            WallTime now) const;
    std::optional<Compaction> towards_values(const Version& version, std::uint32_t level, const TablePtr& table) const;
    std::optional<Compaction> into_level(const Version& version, std::uint32_t level, std::uint32_t below,
                                         std::vector<TablePtr> upper) const;
    TablePtr nth_from_cursor(const Version& version, std::uint32_t level, std::size_t n) const;

    const Tuning& tuning_;
    std::array<OwnedKey, level_count> cursors_;  ///< where each level goes on, so that all its files get their turn
    /// The file numbers of the level-0 inputs of a compaction that has parts left.
    std::vector<std::uint64_t> unfinished_;
    Token next_token_ = 0;  ///< Where its next part begins.
    bool is_flush_early_ = false;
};

}  // namespace ashlar::lsm
