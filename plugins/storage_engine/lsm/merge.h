// Walks several runs as one: equal keys come once, with their entries joined. Used by one lane.
#pragma once

#include <memory>
#include <vector>

#include "ashlar/host.h"
#include "ashlar/storage_engine.h"
#include "run.h"

namespace ashlar::lsm {

class Merge {
public:
    /// Some of `runs` may be nullptr.
    Merge(std::vector<std::unique_ptr<Run>> runs, bool reverse, const Joiner& joiner);

    Result<bool> next();
    /// Valid until next().
    EntryKey key() const { return key_; }
    View entry() const { return entry_; }
    /// Of one of its pieces at least: see Run.
    bool wanted() const;
    std::uint64_t bytes() const;

private:
    void release_if_crowded(Run& run);
    Result<void> reload(std::size_t run);

    std::vector<std::unique_ptr<Run>> runs_;
    std::vector<std::size_t> live_;  ///< runs that stand on an entry
    std::vector<std::size_t> here_;  ///< runs that stand on the current key, or have not begun
    bool reverse_;
    const Joiner& joiner_;
    EntryKey key_;
    View entry_;
    Bytes joined_;
};

/// Returns a merge as a cursor. `owner` keeps the runs' memtables and files alive.
std::unique_ptr<Cursor> cursor_of(Merge merge, std::shared_ptr<const void> owner, const ScanRange& range);

/// The runs of a moment, which must outlive them.
std::vector<std::unique_ptr<Run>> runs_of(const Moment& moment, const Span& span, BlockCache* cache);

}  // namespace ashlar::lsm
