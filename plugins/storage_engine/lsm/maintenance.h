// The background of the engine, one bounded slice at a time: flush, compaction, clean-up.
//
// Loop only, except what its slices do in run(). A flush goes before a compaction, and a compaction in progress
// waits for it between its slices, unless the disk is full and the compaction frees space. What a slice finished is
// installed on the loop as a new version, after its manifest edit is durable. How it fails: a full disk is tried again
// once there is room; a damaged input is set aside; where no sync failed and nothing is in doubt the task begins anew,
// and writes wait for a flush that fails again and again; any other failure closes the engine for writes, since then
// the disk can no longer be trusted.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "compaction_picker.h"
#include "missing.h"
#include "obsolete_files.h"
#include "rewrite.h"
#include "state.h"

namespace ashlar::lsm {

/// Sums since creation.
struct MaintenanceFigures {
    std::uint64_t flushes = 0;
    std::uint64_t flushed_bytes = 0;  ///< written by flushes
    std::uint64_t compactions = 0;
    std::uint64_t compacted_bytes = 0;  ///< written by compactions
    std::uint64_t read_bytes = 0;       ///< read by compactions
    std::uint64_t forgotten = 0;        ///< entries that left for good
    std::uint64_t loads = 0;
    std::uint64_t loaded_bytes = 0;
};

/// A bulk load from its beginning until it is destroyed.
struct OpenLoad {
    TableId table;
    TokenRange tokens;

    // A worker thread uses these two during add(), seal() and the commit.
    UnlistedFile file;
    std::optional<BuiltTable> built;  ///< It is set once a load that has entries is sealed.

    std::optional<Error> error;    ///< Why the load cannot be committed.
    bool may_split = true;         ///< Maintenance splits at most one file to make room for a load.
    std::uint32_t turns_kept = 0;  ///< How often maintenance will still stand back for the commit.
};

class Maintenance {
public:
    Maintenance(State& state, std::unique_ptr<Manifest> manifest);
    ~Maintenance();

    std::unique_ptr<Work> next(std::uint64_t budget_bytes, WallTime now);
    const MaintenanceFigures& figures() const { return figures_; }
    std::uint64_t manifest_number() const { return manifest_number_; }
    std::uint64_t manifest_bytes() const { return manifest_bytes_; }
    std::uint64_t examined_files() const { return picker_.examined_files(); }
    /// A range was retired or discarded, so the next compaction is chosen from among all files.
    void survey() {
        look_again();
        picker_.survey();
    }
    /// A purge was permitted. A cluster does that all the time, so the more files there are, the rarer is the next
    /// look.
    void note_permit();
    /// Takes over what a scrub found bad although it is at hand, to write it anew. `manifest`: the one in force when
    /// the scrub began. Files that do not count any more are struck out.
    void mend(std::vector<BadBlock>& found, std::uint64_t manifest);
    /// See StorageEngine::rewriting.
    std::vector<BadBlock> rewriting() const;
    /// Whether a rewrite under way was planned with something that the range tombstone conceals, and so would bring it
    /// back.
    bool rewrites(const RangeTombstone& range_tombstone) const;
    /// How close the unfinished work is to blocking writes, from 0 to 100. Work that cannot wait counts as 100.
    std::uint64_t backlog_percent() const;
    /// See EngineHealth::write_slowdown_percent. It rises once compaction runs at full speed and still falls behind.
    std::uint64_t slowdown_percent() const;
    /// The last slice failed for want of room, or the compaction that is due would not fit.
    bool starving() const { return starving_ || picker_.lacks_room(); }
    /// The time of the latest call of next().
    WallTime now() const { return now_; }

    void begin_load(OpenLoad& load);
    /// Removes the load's file unless it has been committed.
    void end_load(OpenLoad& load);
    /// Makes the commit fail for every open load that overlaps these tokens of a table, or of all tables if it is {0}.
    void cancel_loads(TableId table, TokenRange tokens);
    /// See BulkLoad::commit.
    std::unique_ptr<Work> commit_load(OpenLoad& load);

private:
    class Slice;
    class LoadCommit;
    struct Task;

    void look_again() { look_ = has_changed_ = true; }
    std::uint64_t unflushed_percent() const;
    Task* choose(WallTime now);
    bool is_look_due(WallTime now) const;
    Situation situation(WallTime now);
    void look_for_work(WallTime now);
    /// `since` is given for a memtable that is flushed because of its age.
    void start_flush(WallTime now, std::optional<WallTime> since = {});
    void start_compaction(std::optional<Compaction> found, WallTime now);
    RewritePlan plan_for(WallTime now, bool trusts_clock, std::optional<WallTime> made);
    PurgePermits permits_that_count();
    Edit base_edit() const;
    Edit edit_for(const Task& task) const;
    void find_old_segments();
    std::uint64_t log_floor() const;
    bool counts(const BadBlock& worn, std::uint64_t manifest) const;
    std::string in_the_way_of(const BadBlock& worn) const;
    bool look_for_read_errors();
    void leave_worn_log();
    ExpectedFiles expected_files() const;
    bool manifest_is_worn() const;
    void drop_spent_range_tombstones();
    void note_memtable_age(WallTime now);

    std::optional<std::uint32_t> level_for(const OpenLoad& load) const;
    bool keeps_turn_for_load();
    const TablePtr* file_to_split(const OpenLoad& load) const;
    std::optional<Compaction> split_for_load();
    void install_load(const Table& file, LevelArray levels);

    void end_turn();
    void note_edit(const Edit& edit);
    void finished(Slice& slice);
    void miss(Slice& slice);
    void install(const Task& task, LevelArray levels);
    Version with_levels(LevelArray levels);
    void install_flush(const Task& task, Version& next);
    bool failed_for_inputs(const Task& task, const Error& error);
    void failed(const Task& task, const Error& error, bool final);

    State& state_;
    std::unique_ptr<Manifest> manifest_;
    CompactionPicker picker_;
    Graveyard graveyard_;
    std::unique_ptr<Task> flush_;
    std::unique_ptr<Task> compaction_;
    MaintenanceFigures figures_;
    std::uint64_t manifest_number_ = 0;
    std::uint64_t manifest_bytes_ = 0;
    std::uint64_t log_begun_ = 0;       ///< the highest segment the manifest knows of
    std::uint64_t manifest_floor_ = 0;  ///< The first segment that a start would replay.
    bool busy_ = false;                 ///< A slice or the commit of a load exists.
    WallTime now_;
    std::vector<OpenLoad*> loads_;
    /// Files whose loads were cancelled while the manifest was being edited. The next edit removes them again.
    std::vector<TablePtr> retracted_;
    std::optional<WallTime> last_load_;
    bool was_load_last_ = false;    ///< Maintenance has had no turn since the latest commit of a load.
    bool was_turned_away_ = false;  ///< It asked for one during that commit.
    bool look_ = true;
    WallTime looked_;
    std::size_t permits_since_survey_ = 0;
    bool has_changed_ = true;  ///< A range tombstone may have lost its last victim.
    /// When the active memtable was first seen with a record, and the first sequence of that memtable.
    WallTime active_since_;
    Sequence aged_memtable_ = 0;
    bool starving_ = false;         ///< a slice failed for want of room
    bool is_missing_some_ = false;  ///< files were, at the last look
    bool is_wait_told_ = false;     ///< that was said, and no task has ended well since
    WallTime looked_at_space_;
    WallTime looked_for_read_errors_;
    bool had_read_errors_ = false;     ///< at that look
    bool is_disk_failing_ = false;     ///< It failed every read at the latest retry.
    std::uint32_t failures_ = 0;       ///< in a row, of slices that may be tried again
    std::string last_failure_;         ///< of a slice, until one succeeds
    std::vector<BadBlock> worn_;       ///< a file each: bad on the disk, and at hand
    std::uint64_t worn_manifest_ = 0;  ///< in force when the last of them were found
};

}  // namespace ashlar::lsm
