// Writes some runs anew as table files, in bounded slices: the one engine of flush, compaction and recovery.
//
// Planned on the loop, stepped on a lane (one step at a time), its files installed when it is done. Entries of
// one key are joined and settled; hidden ones are left out; a tombstone leaves only if permitted and if no
// other run of the moment it was planned at can hold the key. If it fails or is let go, abandon() removes
// what it wrote.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "engine_context.h"
#include "merge.h"
#include "purge_permits.h"
#include "table_builder.h"

namespace ashlar::lsm {

struct RewritePlan {
    std::vector<MemtablePtr> memtables;  ///< inputs, beside tables
    std::vector<TablePtr> tables;        ///< inputs, each a run of its own
    std::vector<TablePtr> level;         ///< inputs that form one run
    /// Entries outside this range are not read. Unless it reaches the last token, `tables` stay live for a later part,
    /// so a key that they contain is not purged.
    TokenRange tokens;
    std::uint32_t output_level = 0;
    bool split = true;  ///< into files of the target size
    Moment moment;      ///< when it was planned: whom to ask before anything is forgotten
    PurgePermits permits;  ///< those that count
    WallTime now;
    std::optional<WallTime> made;  ///< The time to record in the output files, if it is not `now`.
    std::string prefix;  ///< where the files go: "" or a directory with '/'
};

class Rewrite {
public:
    Rewrite(EngineContext& context, RewritePlan plan);

    // Lane.
    /// Handles about so many bytes of input. True when all is written and synced, its names too.
    Result<bool> step(std::uint64_t budget_bytes);
    /// Does all the work at once, and abandons it if that fails.
    Result<void> complete();
    void abandon();
    /// Whether step() failed at a sync: then the disk is not to be trusted.
    bool sync_failed() const { return sync_failed_; }
    /// What was written; complete when step() answered true.
    const std::vector<TablePtr>& outputs() const { return outputs_; }
    std::uint64_t input_bytes() const { return merge_ ? merge_->bytes() : 0; }
    std::uint64_t output_bytes() const { return output_bytes_; }
    std::uint64_t forgotten() const { return forgotten_; }

    // Any thread.
    const RewritePlan& plan() const { return plan_; }
    std::vector<TablePtr> inputs() const;

private:
    void begin();
    Result<void> take(const EntryKey& key, View entry);
    bool held_elsewhere(const EntryKey& key) const;
    bool is_replaced(const Table& table) const;
    Lasting mortality(TableId table, View entry) const;
    bool is_boundary(const EntryKey& key);
    Result<void> write(const EntryKey& key, View entry, Lasting lasting);
    Result<void> end_file();

    EngineContext& context_;
    RewritePlan plan_;
    std::unique_ptr<Merge> merge_;
    std::unique_ptr<TableBuilder> builder_;
    std::vector<TablePtr> outputs_;
    std::vector<std::string> paths_;  ///< every file begun
    std::span<const TablePtr> below_;  ///< The files of the next occupied level that the output has not passed yet.
    std::uint64_t overlap_bytes_ = 0;  ///< The size of those that the current output file has passed.
    std::uint64_t overlap_bytes_max_ = 0;
    std::uint64_t output_bytes_ = 0;
    std::uint64_t forgotten_ = 0;
    bool sync_failed_ = false;
};

}  // namespace ashlar::lsm
