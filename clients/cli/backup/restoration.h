// Writes the entries of a backup into a cluster, as a client does, and reads them again.
//
// So it does not matter how many nodes the cluster has, and each write gets a number of its own there. Unless told to
// overwrite, it fills gaps and replaces values that are older than the backup's. Later writes and removals stay. One
// run.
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
    /// `place`: the directory of the backup, if it is one; for the note of how far it got.
    Restoration(Session& session, const BackupRestore& wanted, const Manifest& manifest, std::string place)
        : session_(session),
          wanted_(wanted),
          manifest_(manifest),
          place_(std::move(place)),
          read_back_(session, [this](const Position& at) { save(at); }),
          pipeline_(session, none_, [this](import::Batch& batch) { return settled(batch); }) {}

    /// The backup is of another cluster, and was only taken for want of one of this cluster, which has run since then.
    void nobody_named_it(std::int64_t since_us) { ran_since_us_ = since_us; }
    /// Chooses the tables, looks at the cluster, and fails before anything is changed. `revoked`: the revocations to
    /// restore.
    Result<Done> prepare(const kit::Names& revoked);
    /// What run() changes besides keys. Known after prepare().
    const SettingsPlan& settings() const { return settings_; }
    /// Everything else, with the files of the backup in this directory.
    Result<Done> run(const std::string& directory);

    const std::vector<std::unique_ptr<RestoredTable>>& tables() const { return tables_; }
    /// Nodes whose files were damaged, and what was found.
    const std::vector<Damage>& damage() const { return damage_; }
    /// Tables of which writes may be missing because of that.
    std::vector<std::string> incomplete() const;
    /// Keys that have not the value of the backup, since others wrote or removed them later. Also of earlier runs.
    std::int64_t left_alone() const { return left_before_ + looked_later() + read_later(); }
    /// Whether something was written.
    bool begun() const { return begun_; }
    double seconds() const;

private:
    Result<Done> choose_tables();
    Result<Done> judge_entries();
    Result<Done> find_place();
    Result<Done> plan(const kit::Names& revoked);
    Result<Done> set_up_tables();
    Result<Done> finish();
    std::string note_path() const;
    std::string identity() const;
    Result<std::unique_ptr<EntryStream>> open_stream() const;
    Result<Done> walk(EntryStream& stream);
    Result<Done> add(RestoredTable& table, import::Record record);
    Result<Done> send(RestoredTable& table, std::vector<import::Record>& records);
    Result<Done> look_at(RestoredTable& table, std::vector<import::Record>& records);
    Result<Done> flush();
    Result<Done> settled(import::Batch& batch);
    Result<Done> note(const Position& at);
    void save(const Position& at);
    std::int64_t looked_later() const;  ///< known before keys are written
    std::int64_t read_later() const;    ///< known once they were read again
    void show(const Position& at);

    Session& session_;
    const BackupRestore& wanted_;
    const Manifest& manifest_;
    std::string place_, directory_;
    import::Habits none_;
    ReadBack read_back_;
    import::Pipeline pipeline_;
    std::vector<std::unique_ptr<RestoredTable>> tables_;
    std::map<std::uint32_t, RestoredTable*> by_id_;  ///< of the backup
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
    std::deque<Count> counts_;  ///< for each mark that is not noted yet
    std::int64_t ran_since_us_ = 0;
    bool begun_ = false;
    bool clean_ = true;  ///< no record failed so far
    std::size_t batch_max_ = 512;
    using Clock = std::chrono::steady_clock;
    Progress progress_{session_.out};
    Clock::time_point noted_ = Clock::now();
};

}  // namespace ashlar::cli::backup
