// A simulation of a source and a target cluster, in which the real logic of `ashlar mirror` runs under random faults.
//
// During each call that the mirror makes, time passes, an application writes and faults may begin. The model checks
// that the reported recovery point is correct, that the mirror keeps data which survives only at the target, and that
// it never writes to a promoted table. For reconciliation plans and their short forms, it checks that no value is
// destroyed without a saved copy, and that no removed key returns unless the operator chose that.
#pragma once

#include <algorithm>
#include <map>
#include <random>
#include <set>

#include "mirror/mirror.h"
#include "mirror/repair.h"

namespace ashlar::cli::mirror::model {

/// The bugs that a test can inject. Each hides a fact from the mirror or disables one of its safeguards.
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
    saves_nothing,
    hides_source_tombstones,
    backdates_removals,
};

struct Cell {
    std::optional<std::string> value;  ///< Not set in a tombstone.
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
    /// Fails over, lets both tables change, and fails back. Returns the first violation, or an empty string.
    std::string run_failback();

    /// How often each kind of event has occurred.
    std::map<std::string, int> events;

private:
    class Process;
    class ModelTable;
    class ModelRecords;

    /// Called before each call of `process`. Advances the time, and may write to the source or start a fault.
    void tick(Process& process);
    void start_fault(Process& process);
    void write_at_source(const std::string& key, std::optional<std::string> value, std::int64_t expires_us);
    /// Simulates the upstream mirror, which copies a third cluster into the source and sometimes fails.
    void run_upstream();
    void lose_source_data(bool recovers);
    void lose_target_data(bool all);
    void revert_target();
    void check_recovery_point(Time synced);
    Result<Done> run_process(Task task, const std::string& accepted_stop = "");
    void decide_about_stop();
    /// Makes a plan, and applies random kinds of it while the application writes and faults occur.
    void reconcile();
    /// Lets the application write for some minutes without a mirror, after which the feed has to begin a snapshot.
    void pause_mirror();
    void purge_tombstones(Cluster& cluster);
    /// Extends the TTL of the source's value, if it has one, without changing its write time.
    void touch_at_source(const std::string& key);
    /// Looks for the record of the promotion, which may be intact, unreadable, gone, or only that of the first mirror.
    void look_for_fork(const Record& first_mirror, const Record& note);
    /// Checks a write that a plan or one of its short forms is about to make.
    void check_repair(const Cluster& cluster, const std::string& key, const Cell& cell);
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
    /// If set, the target loses no data and all clocks are right. The model then also checks the target's tombstones.
    const bool has_sound_target_;
    int running_ = 0;
    Cluster source_, target_;
    std::optional<Entry> record_;
    std::map<std::string, Cell> target_copy_;  ///< The target's data when the mirror last saved its progress.

    std::vector<std::pair<std::string, std::int64_t>> log_;  ///< The source's change log of keys and times.
    std::int64_t log_generation_ = 0;  ///< Incrementing this invalidates all feed positions, which forces a snapshot.
    std::int64_t cut_off_until_us_ = 0;

    // In a chain, the application writes to a third cluster, and another mirror brings its writes to the source.
    bool is_chained_;
    std::vector<std::pair<std::string, Cell>> upstream_writes_;  ///< The writes that the source does not have yet.
    std::vector<std::int64_t> deliveries_;  ///< The times at which the source had all upstream writes.
    std::optional<Entry> upstream_record_;
    std::int64_t upstream_down_until_us_ = 0;

    std::map<std::string, std::vector<Cell>> history_;  ///< Each key's writes since the source last lost the key.
    std::set<std::string> last_copies_;
    std::int64_t target_damaged_us_ = 0;
    /// The ID of the loss that stopped the mirror, while an operator is accepting that loss with --accept-loss.
    std::string accepting_;
    std::string violation_;

    const bool has_sound_source_;
    std::optional<Fork> fork_;
    std::set<std::pair<std::string, std::string>> saved_;  ///< The keys and values that were passed to Host::save().
    std::set<std::string> removed_;  ///< The keys that the application has removed from the source.
    /// The keys that may return once their tombstones are purged, because nothing then tells them from lost keys.
    std::set<std::string> like_lost_;
    bool is_planning_ = false;
    bool is_return_chosen_ = false;  ///< The operator is taking a kind of difference that brings keys back.
};

}  // namespace ashlar::cli::mirror::model
