// Performs one restore: writes the entries of a backup through the client API and reads them back.
//
// The cluster may therefore have any number of nodes, and each write gets a new version there. Without --overwrite, a
// restore adds missing keys and replaces values that are older than the backup's, but keeps later writes and removals.
#pragma once

#include <chrono>
#include <deque>
#include <fstream>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "backup/entry_stream.h"
#include "backup/options.h"
#include "backup/read_back.h"
#include "backup/restored_table.h"
#include "backup/settings_plan.h"
#include "import/pipeline.h"
#include "import/state.h"
#include "output/progress.h"

namespace ashlar::cli::backup {

class Restoration {
public:
    /// `place` is the backup's directory, or empty for external storage. The progress file is kept there if possible.
    Restoration(Session& session, const BackupRestore& wanted, const Manifest& manifest, std::string place)
        : session_(session),
          wanted_(wanted),
          manifest_(manifest),
          place_(std::move(place)),
          read_back_(session, [this](const Position& at) { save(at); }),
          pipeline_(session, none_, [this](import::Batch& batch) { return on_batch_done(batch); }) {}

    /// Declares that the user did not name this backup: it belongs to another cluster, and was chosen because the
    /// connected cluster has no backups. `since_us` is a time since which the connected cluster has been running.
    void set_guessed_backup(std::int64_t since_us) { ran_since_us_ = since_us; }
    /// Chooses the tables and checks that the restore can proceed, without changing the cluster. `revoked` lists the
    /// revocations to restore.
    Result<Done> prepare(const kit::Names& revoked);
    /// The changes that run() makes besides writing keys. Valid after prepare().
    const SettingsPlan& settings() const { return settings_; }
    /// Performs the restore, reading the backup's files from `directory`.
    Result<Done> run(const std::string& directory);

    const std::vector<std::unique_ptr<RestoredTable>>& tables() const { return tables_; }
    /// Nodes whose files were damaged, and what was found.
    const std::vector<Damage>& damage() const { return damage_; }
    /// The tables that may lack writes because of damaged files or missing nodes.
    std::vector<std::string> incomplete() const;
    /// The number of keys that do not have the backup's value because other clients wrote or removed them later.
    /// Includes the keys of earlier runs that this one resumed.
    std::int64_t left_alone() const { return left_before_ + conflicts_before_write() + conflicts_after_write(); }
    /// Whether the restore has begun to change the cluster.
    bool begun() const { return begun_; }
    double seconds() const;

private:
    Result<Done> choose_tables();
    Result<Done> check_existing_entries();
    Result<Done> load_progress();
    Result<Done> plan(const kit::Names& revoked);
    Result<Done> set_up_tables();
    Result<Done> finish();
    std::string note_path() const;
    std::string identity() const;
    Result<std::unique_ptr<EntryStream>> open_stream() const;
    Result<Done> walk(EntryStream& stream);
    Result<Done> add(RestoredTable& table, import::Record record);
    Result<Done> send(RestoredTable& table, std::vector<import::Record>& records);
    Result<Done> compare_with_table(RestoredTable& table, std::vector<import::Record>& records);
    Result<Done> flush();
    Result<Done> on_batch_done(import::Batch& batch);
    Result<Done> note(const Position& at);
    void save(const Position& at);
    /// Counts the keys whose later writes or removals were found before restoring them.
    std::int64_t conflicts_before_write() const;
    /// Counts the keys whose later writes or removals were found when reading them back.
    std::int64_t conflicts_after_write() const;
    void show(const Position& at);

    Session& session_;
    const BackupRestore& wanted_;
    const Manifest& manifest_;
    std::string place_, directory_;
    import::Habits none_;
    ReadBack read_back_;
    import::Pipeline pipeline_;
    std::vector<std::unique_ptr<RestoredTable>> tables_;
    std::map<std::uint32_t, RestoredTable*> by_id_;  ///< By the table's ID in the backup.
    std::map<const import::Habits*, RestoredTable*> by_habits_;
    SettingsPlan settings_;
    std::unique_ptr<EntryStream> stream_;
    std::vector<Damage> damage_;
    std::ofstream changes_;
    import::NoteFile notes_;
    import::State state_;
    std::optional<Position> after_;
    std::int64_t before_ = 0, done_ = 0;
    std::int64_t left_before_ = 0;
    struct Count {
        std::int64_t keys = 0, later = 0;
    };
    std::deque<Count> counts_;  ///< The key counts to save with each position once it has been verified.
    std::int64_t ran_since_us_ = 0;
    bool begun_ = false;
    bool clean_ = true;  ///< No record has failed so far.
    std::size_t batch_max_ = 512;
    using Clock = std::chrono::steady_clock;
    Progress progress_{session_.out};
    Clock::time_point noted_ = Clock::now();
    std::int64_t forgotten_until_us_ = 0;  ///< With --keep-existing, keys that were removed before this time return.
};

}  // namespace ashlar::cli::backup
