// A seeded model of two clusters, against which the real decision code of the mirror runs.
//
// Every call of a mirror lets time pass, and meanwhile an application writes and faults begin. The model checks that
// the reported recovery point is true, that no last copy is destroyed, and that a promoted table is left alone.
#pragma once

#include <algorithm>
#include <map>
#include <random>
#include <set>

#include "mirror/mirror.h"

namespace ashlar::cli::mirror::model {

/// Each planted bug removes one piece of evidence or one safeguard that the mirror relies on.
enum class Bug : std::uint8_t {
    none,
    ignores_leases,
    ignores_promotions,
    is_always_caught_up,
    hides_recoveries,
    invents_tombstones,
    hides_clocks,
    hides_lost_nodes,
    hides_connections,
    hides_removals,
    hides_upstream,
};

struct Cell {
    std::optional<std::string> value;  ///< unset in a tombstone
    std::int64_t written_us = 0, expires_us = 0;
    std::int64_t version = 0;
};

struct Cluster {
    std::map<std::string, Cell> cells;
    TableState state;
    std::int64_t down_until_us = 0;
    bool must_fail = false;  ///< The cluster has restarted, so its next call fails.
    std::int64_t restarts = 0;
    std::int64_t skew_us = 0, skewed_until_us = 0;
    bool was_skew_seen = false;
};

class World {
public:
    World(std::uint64_t seed, Bug bug);

    /// Runs mirrors under faults, then ends the faults. Returns the first violation, or an empty string.
    std::string run();

    /// How often each kind of event has occurred.
    std::map<std::string, int> events;

private:
    class Process;
    class ModelTable;

    /// Lets some time pass, in which anything may happen. `process` is about to make a call.
    void tick(Process& process);
    void start_fault(Process& process);
    void write_at_source(const std::string& key, std::optional<std::string> value, std::int64_t expires_us);
    /// Does what the mirror into the source does, and lets it fail.
    void run_upstream();
    void lose_source_data(bool recovers);
    void lose_target_data(bool all);
    void revert_target();
    void check_recovery_point(Time synced);
    Result<Done> run_process(Task task, const std::string& accepted_stop = "");
    void decide_about_stop();
    std::optional<Record> stored_record() const;
    void violate(const std::string& what);
    bool chance(std::uint64_t one_in) { return random_() % one_in == 0; }
    std::int64_t below(std::int64_t end) {
        return static_cast<std::int64_t>(random_() % static_cast<std::uint64_t>(end));
    }

    std::mt19937_64 random_;
    const Bug bug_;
    const client::TableKind kind_;
    std::int64_t now_us_ = 1'700'000'000'000'000;
    std::int64_t versions_ = 0;
    bool has_faults_ = true, may_promote_ = false;
    /// If set, the target is never damaged or repaired and the clocks are right, so its tombstones are last copies too.
    const bool has_sound_target_;
    int running_ = 0;
    Cluster source_, target_;
    std::optional<Entry> record_;
    std::map<std::string, Cell> target_copy_;  ///< The target's data when the record was last written.

    std::vector<std::pair<std::string, std::int64_t>> log_;  ///< the changed keys, with their times
    std::int64_t log_generation_ = 0;  ///< A position from an earlier generation leads to a snapshot.
    std::int64_t cut_off_until_us_ = 0;

    // In a chain, the application writes to a third cluster, and another mirror brings its writes to the source.
    bool is_chained_;
    std::vector<std::pair<std::string, Cell>> upstream_writes_;  ///< The writes that the source does not have yet.
    std::vector<std::int64_t> deliveries_;  ///< The times at which the source had all upstream writes.
    std::optional<Entry> upstream_record_;
    std::int64_t upstream_down_until_us_ = 0;

    std::map<std::string, std::vector<Cell>> history_;  ///< The writes of each key since the source last lost it.
    std::set<std::string> last_copies_;
    std::int64_t target_damaged_us_ = 0;
    std::string accepting_;  ///< the ID of the stop that an operator is ending with --accept-loss
    std::string violation_;
};

}  // namespace ashlar::cli::mirror::model
