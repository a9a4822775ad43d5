// Saves the changed leaves (buckets) of the Merkle trees, so that a restart rescans only recently written buckets.
//
// A save collects the changed buckets in small steps, waits until the engine has synced the writes that they include,
// and appends them to the file. After a start, and when most of the file is obsolete, all buckets are written to a new
// one instead. Otherwise a node whose trees do not change writes nothing. Event loop only.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "ashlar/host.h"
#include "repair/hash_tree/forest.h"
#include "repair/hash_tree/tree_file.h"
#include "tables/group_commit.h"

namespace ashlar::repair {

class TreeSaver {
public:
    /// A stopping node saves for about this long. The remaining buckets are scanned after the next start.
    static constexpr Duration patience = seconds(1);

    /// If `file` is null, nothing is saved.
    TreeSaver(TreeFile* file, std::function<TreeHeader()> header, HashTrees& forest, StorageEngine& engine,
              tables::GroupCommit& commits, port::Works& works, const port::Limits& limits, Log& log)
        : file_(file),
          header_(std::move(header)),
          forest_(forest),
          engine_(engine),
          commits_(commits),
          works_(works),
          limits_(limits),
          log_(log) {}

    void pump(const port::Turn& turn);
    /// Requests a wake-up only during a save. A new save can wait for the next pump(), so an idle node needs no timer.
    Instant due() const { return stage_ == Stage::collecting ? Instant{0} : port::never; }
    /// Saves for the last time, when the node is stopping and has no other writes or work in progress. It then calls
    /// `then`, unless the engine fails to sync.
    void finish(const port::Turn& turn, std::function<void(const port::Turn&)> then);

private:
    enum class Stage : std::uint8_t { resting, collecting, awaiting_sync, writing };
    using Place = SavedBuckets::Buckets::key_type;

    /// Collects some changed buckets for the current save. Returns whether there may be more to collect.
    bool collect();
    void write(const port::Turn& turn);
    /// Writes the next chunk of a new file, beginning at this bucket, or at the first one.
    void rewrite(const port::Turn& turn, std::optional<Place> from);
    void run(const port::Turn& turn, std::function<Result<void>()> step, std::optional<Place> next);
    void end(const port::Turn& turn);

    TreeFile* file_;
    std::function<TreeHeader()> header_;
    HashTrees& forest_;
    StorageEngine& engine_;
    tables::GroupCommit& commits_;
    port::Works& works_;
    const port::Limits& limits_;
    Log& log_;

    Stage stage_ = Stage::resting;
    Instant save_at_{0};
    std::vector<SavedBucket> collected_;
    Sequence as_of_ = 0;  ///< The engine must have synced up to this sequence number before buckets are saved.
    std::optional<std::size_t> in_file_;  ///< The number of buckets in the file, if it can be appended to.
    TreeHeader written_header_;
    bool has_failed_ = false;
    std::function<void(const port::Turn&)> finished_;
    Instant finish_by_ = port::never;
};

}  // namespace ashlar::repair
