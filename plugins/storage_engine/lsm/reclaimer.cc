#include "reclaimer.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace ashlar::lsm {
namespace {

constexpr Duration an_hour = seconds(3600), a_day = seconds(86'400);
/// The share of what it reads that a compaction must free: after an hour, and after a day or on a disk that is short.
constexpr double good_share = 1.0 / 6, fair_share = 1.0 / 20;
constexpr int rest_days_max = 32;

/// A time far ahead came from a wrong clock, and must not put work off.
bool has_passed(Duration wait, WallTime since, WallTime now) {
    return since + wait <= now || now + an_hour < since;
}

}  // namespace

struct Reclaimer::Candidate {
    enum class Rank : std::uint8_t {
        retired,
        worthwhile,
        sampling,
        tidying,  ///< It frees little, but removed data should not stay for ever. This has a daily limit.
    };
    Rank rank;
    double priority;  ///< within the rank
    std::uint32_t level;
    const TablePtr* file;
    bool goes_down;
    double gain;  ///< of a rewrite in place, apart from what is retired
};

void Reclaimer::add_candidates(const Situation& situation, std::uint32_t level, const TablePtr& file,
                               std::vector<Candidate>& out) const {
    using Rank = Candidate::Rank;
    const TableFacts& facts = file->facts();
    const Gain gain = situation.gains().of(level, *file);
    const auto bytes = static_cast<double>(facts.file_bytes);
    if (gain.retired > 0) return out.push_back({Rank::retired, gain.retired / bytes, level, &file, false, 0});

    const bool is_hour_old = situation.is_disk_short || has_passed(an_hour, facts.made, situation.now);
    const bool is_day_old = has_passed(a_day, facts.made, situation.now);
    const auto consider = [&](bool goes_down, bool is_worthwhile, double share, bool frees_anything) {
        if (is_worthwhile)
            out.push_back({Rank::worthwhile, share, level, &file, goes_down, gain.ended});
        else if (frees_anything && is_day_old)
            out.push_back({Rank::tidying, -static_cast<double>(facts.made.us), level, &file, goes_down, gain.ended});
    };
    // Scans have to step over tombstones, so many of them are purged even though they are small.
    const auto is_many = [&](double tombstones) { return tombstones >= gain.entries * fair_share; };

    const double down = gain.replaced / (bytes + gain.beneath);
    const bool pays_for_merge =
        gain.covering_entries * static_cast<double>(tuning_.level_ratio * 4) >= gain.entries_beneath * fair_share;
    consider(true,
             (is_hour_old && down >= (is_day_old || situation.is_disk_short ? fair_share : good_share)) ||
                 (is_many(gain.covering_entries) && pays_for_merge),
             down, gain.has_covering);
    if (is_day_old && gain.beneath > 0 && !file->sampled_gain())
        out.push_back({Rank::sampling, 0, level, &file, true, 0});
    if (is_resting(*file, situation.now)) return;
    const double in_place = gain.ended / bytes;
    consider(false,
             (is_hour_old && in_place >= (situation.is_disk_short ? fair_share : good_share)) ||
                 is_many(gain.purgeable_entries),
             in_place, gain.has_ended);
}

std::optional<Compaction> Reclaimer::pick(const Situation& situation, CompactionPlanner& planner) {
    if (std::exchange(is_survey_due_, false)) return first_of(run_survey(situation), situation, planner);
    for (; !shortlist_.empty(); shortlist_.pop_back()) {
        const auto& [level, number, first] = shortlist_.back();
        const Level& files = situation.version.levels[level];
        for (const TablePtr& file : level == 0 ? files : files_between(files, first, first)) {
            if (file->facts().number != number || file->damaged()) continue;
            std::vector<Candidate> candidates;
            examined_files_ += 1;
            add_candidates(situation, level, file, candidates);
            sort_by_urgency(candidates);
            if (auto found = first_of(candidates, situation, planner)) return found;
        }
    }
    return {};
}

void Reclaimer::sort_by_urgency(std::vector<Candidate>& candidates) {
    std::ranges::stable_sort(candidates, {}, [](const Candidate& c) { return std::tuple(c.rank, -c.priority); });
}

std::vector<Reclaimer::Candidate> Reclaimer::run_survey(const Situation& situation) {
    std::vector<Candidate> candidates;
    for (std::uint32_t level = 0; level < level_count; ++level)
        for (const TablePtr& file : situation.version.levels[level])
            if (!file->damaged()) add_candidates(situation, level, file, candidates);
    examined_files_ += situation.version.file_count();
    sort_by_urgency(candidates);
    shortlist_.clear();
    for (auto c = candidates.rbegin(); c != candidates.rend(); ++c)
        shortlist_.push_back({c->level, (*c->file)->facts().number, (*c->file)->facts().first});
    return candidates;
}

std::optional<Compaction> Reclaimer::first_of(const std::vector<Candidate>& candidates, const Situation& situation,
                                              CompactionPlanner& planner) {
    for (const Candidate& c : candidates) {
        if (c.rank == Candidate::Rank::sampling)
            return Compaction{Compaction::Kind::sample, c.level, c.level, {*c.file}};
        if (c.rank == Candidate::Rank::tidying && !has_daily_budget(situation)) break;
        const auto gain = static_cast<std::uint64_t>(c.gain);
        auto found = c.goes_down ? planner.towards_older(c.level, *c.file) : planner.in_place(c.level, *c.file, gain);
        if (!found) continue;
        found->reclaims = true;
        // The rest of a file keeps its age when retired data leaves it, because that data may be due for other reasons.
        if (c.rank == Candidate::Rank::retired) found->made = (*c.file)->facts().made;
        if (c.rank != Candidate::Rank::retired && !c.goes_down) found->expected_gain = gain + 1;
        if (c.rank == Candidate::Rank::tidying) tidied_.bytes += found->read_bytes();
        return found;
    }
    return {};
}

/// Tidying may rewrite a thirtieth of the data in a day, or 16 full files if that is more.
bool Reclaimer::has_daily_budget(const Situation& situation) {
    tidied_.since = std::min(tidied_.since, situation.now);  // A clock that is set back does not end the day.
    if (has_passed(a_day, tidied_.since, situation.now)) tidied_ = {situation.now, 0};
    std::uint64_t bytes = 0;
    for (const Level& level : situation.version.levels) bytes += level.bytes();
    return tidied_.bytes < std::max(bytes / 30, 16 * tuning_.table_bytes);
}

bool Reclaimer::is_flush_due(const Situation& situation, const Memtable& memtable, WallTime since) const {
    if (memtable.bytes() > situation.free_bytes) return false;
    if (has_passed(a_day, since, situation.now)) return true;
    if (!situation.is_disk_short && !has_passed(an_hour, since, situation.now)) return false;
    return situation.gains().of(memtable) > static_cast<double>(tuning_.memtable_bytes);
}

bool Reclaimer::is_resting(const Table& file, WallTime now) const {
    const auto rest = rests_.find(file.facts().number);
    return rest != rests_.end() && !has_passed(Duration{a_day.us * rest->second.days}, rest->second.since, now);
}

/// An estimate can be wrong in a way that no rewrite corrects, so each futile rewrite doubles the wait for the next.
void Reclaimer::record_installed(const Compaction& compaction, std::span<const TablePtr> outputs, WallTime now) {
    int days = 0;
    for (const TablePtr& file : compaction.replaced())
        if (const auto rest = rests_.extract(file->facts().number)) days = std::max(days, rest.mapped().days);
    if (compaction.expected_gain == 0) return;
    if (bytes_of(outputs) + (compaction.expected_gain + 1) / 2 <= compaction.read_bytes()) return;
    for (const TablePtr& file : outputs) rests_[file->facts().number] = {now, std::clamp(2 * days, 1, rest_days_max)};
}

}  // namespace ashlar::lsm
