// The file `trees` beside the node metadata, which holds the saved buckets of the Merkle trees.
//
// The file is a cache, and if it cannot be read or written, the node scans its data instead. A file that cannot be
// loaded at startup must be removed, or the start fails, because later writes would not invalidate its buckets. All
// methods except take() block, and only one may run at a time.
#pragma once

#include <memory>
#include <span>

#include "ashlar/disk.h"
#include "ledger/ledger.h"
#include "repair/hash_tree/tree_codec.h"

namespace ashlar::repair {

class TreeFile {
public:
    explicit TreeFile(Disk& disk) : disk_(disk) {}

    /// Loads the buckets that are still valid for an engine that has just been opened, or removes the file.
    Result<void> load(const ledger::State& state, StorageEngine& engine);
    /// Removes the file durably. Call it if the engine no longer has the data that the saved hashes describe.
    Result<void> remove();
    /// Returns the trees that load() has read, or the reason why it has read none.
    Result<SavedTrees> take();

    /// Begins a new file under a temporary name. It must precede the first append() of a process.
    Result<void> begin(const TreeHeader& header);
    /// Appends one chunk and syncs it.
    Result<void> append(std::span<const SavedBucket> buckets, WallTime now);
    /// Replaces the old file with the new one, to which further chunks can be appended.
    Result<void> publish();
    /// Closes the file after a failure, and frees the space of a new file that was not published.
    void abandon();

private:
    Result<SavedTrees> read(const ledger::State& state, StorageEngine& engine);

    Disk& disk_;
    Result<SavedTrees> loaded_ = fail(Code::not_found, "none were saved");
    std::unique_ptr<AppendFile> file_;
};

}  // namespace ashlar::repair
