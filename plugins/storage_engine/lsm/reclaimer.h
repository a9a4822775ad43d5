// Picks the compactions that free space: of retired, removed, expired and shortened entries. Event loop only.
//
// One estimate (gain.h) serves all tables alike. The more a compaction frees for what it reads, the sooner it is due,
// and one that frees nothing is never due. docs/storage_engines.md lists the rules.
#pragma once

#include <map>
#include <optional>

#include "compaction.h"
#include "gain.h"
#include "manifest.h"

namespace ashlar::lsm {

/// What the choice of a compaction depends on.
struct Situation {
    const Version& version;
    PurgePermits permits;    ///< those that count
    Sequence applied = 0;    ///< the sequence that a file planned now is made through
    Sequence unflushed = 0;  ///< The sequence at which the oldest memtable begins.
    WallTime now;
    std::uint64_t free_bytes = 0;  ///< including the reserve
    bool is_disk_short = false;    ///< The disk is nearly full, or full.
    bool is_loading = false;       ///< A bulk load was committed a short while ago, so more are likely to follow.

    GainEstimator gains() const { return {version, permits, applied, unflushed, now}; }
};

class Reclaimer {
public:
    Reclaimer(const Tuning& tuning, const Tidied& tidied) : tuning_(tuning), tidied_(tidied) {}

    /// Chooses among the files that the latest survey has found, and examines only those that it tries.
    std::optional<Compaction> pick(const Situation& situation, CompactionPlanner& planner);
    /// Makes the next pick() examine all files.
    void survey() { is_survey_due_ = true; }
    std::uint64_t examined_files() const { return examined_files_; }
    /// Whether a memtable that is not full, and that got its first record at `since`, should be flushed.
    bool is_flush_due(const Situation& situation, const Memtable& memtable, WallTime since) const;
    void record_installed(const Compaction& compaction, std::span<const TablePtr> outputs, WallTime now);
    const Tidied& tidied() const { return tidied_; }

private:
    struct Candidate;
    struct Listed {
        std::uint32_t level = 0;
        std::uint64_t number = 0;
        OwnedKey first;
    };
    /// A pause for the output of a rewrite that freed less than it was expected to.
    struct Rest {
        WallTime since;
        int days = 0;
    };

    void add_candidates(const Situation& situation, std::uint32_t level, const TablePtr& file,
                        std::vector<Candidate>& out) const;
    static void sort_by_urgency(std::vector<Candidate>& candidates);
    std::vector<Candidate> run_survey(const Situation& situation);
    std::optional<Compaction> first_of(const std::vector<Candidate>& candidates, const Situation& situation,
                                       CompactionPlanner& planner);
    bool is_resting(const Table& file, WallTime now) const;
    bool has_daily_budget(const Situation& situation);

    const Tuning& tuning_;
    std::map<std::uint64_t, Rest> rests_;  ///< by file number
    Tidied tidied_;
    bool is_survey_due_ = true;
    /// The files in which the latest survey found something to free, the best one last.
    std::vector<Listed> shortlist_;
    std::uint64_t examined_files_ = 0;
};

}  // namespace ashlar::lsm
