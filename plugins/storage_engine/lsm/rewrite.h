// Writes some runs anew as table files, in bounded slices: the one engine of flush, compaction and recovery.
//
// Planned on the loop, stepped on a lane (one step at a time), its files installed when it is done. Entries of
// one key are joined and settled; hidden ones are left out; a tombstone leaves only if permitted and if no
// other run of the moment it was planned at can hold the key. If it fails or is let go, abandon() removes
// what it wrote. It merges one table after the other.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "engine_context.h"
#include "file_boundaries.h"
#include "merge.h"
#include "purge_permits.h"
#include "table_builder.h"

namespace ashlar::lsm {

struct RewritePlan {
    std::vector<MemtablePtr> memtables;  ///< inputs, beside tables
    std::vector<TablePtr> tables;        ///< inputs, each a run of its own
    std::vector<TablePtr> level;         ///< inputs that form one run
    /// Entries outside this range are not read. Unless it reaches the last position, `tables` stay live for a later
    /// part, so a key that they contain is not purged.
    Position from, to = last_position;
    std::optional<Position> cut;     ///< No output file has keys both before and after this position.
    std::uint32_t output_level = 0;  ///< Level 0 gets a single file.
    Moment moment;      ///< when it was planned: whom to ask before anything is forgotten
    PurgePermits permits;  ///< those that count
    WallTime now;          ///< Values that have expired by this time become tombstones.
    WallTime made;         ///< The time from which the age of the output counts.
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
    std::uint64_t input_bytes() const { return merged_bytes_ + (merge_ ? merge_->bytes() : 0); }
    std::uint64_t output_bytes() const { return output_bytes_; }
    std::uint64_t forgotten() const { return forgotten_; }

    // Any thread.
    const RewritePlan& plan() const { return plan_; }
    std::vector<TablePtr> inputs() const;

private:
    /// Whether a run that is not an input holds a key.
    enum class Elsewhere : std::uint8_t {
        nowhere,
        below,  ///< It may, and this rewrite's output has to be merged down to it.
        above,  ///< It does, and will be merged into this rewrite's output in time.
    };

    void begin();
    bool merge_next_table();
    Result<void> finish();
    Result<void> take(const EntryKey& key, View entry);
    Elsewhere held_elsewhere(const EntryKey& key) const;
    bool is_input(const Table& table) const { return std::ranges::binary_search(inputs_, &table); }
    Result<void> write(const EntryKey& key, View entry, const Lifetime& lifetime);
    Result<void> end_file();

    EngineContext& context_;
    RewritePlan plan_;
    std::optional<FileBoundaries> boundaries_;                                  ///< It is set once the work has begun.
    std::vector<const Table*> inputs_;                                          ///< ascending
    std::vector<std::map<TableId, std::vector<const Memtable::Node*>>> nodes_;  ///< of each memtable
    std::map<TableId, std::uint64_t> tables_left_;                              ///< with their bytes in the input files
    Provenance provenance_;
    std::unique_ptr<Merge> merge_;
    std::unique_ptr<TableBuilder> builder_;
    std::vector<TablePtr> outputs_;
    std::vector<std::string> paths_;  ///< every file begun
    std::uint64_t merged_bytes_ = 0;  ///< of the tables that are done
    std::uint64_t output_bytes_ = 0;
    std::uint64_t forgotten_ = 0;
    bool sync_failed_ = false;
};

}  // namespace ashlar::lsm
