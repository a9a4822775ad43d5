// One table's entries in a memtable, a table file or a level of files, walked one way.
//
// Used by one lane. Hidden entries are left out. Keys and entries are views that stay valid until the run is
// moved on. A bad block is an error; moved on again, the run goes on behind it.
#pragma once

#include <atomic>
#include <memory>
#include <span>

#include "version.h"

namespace ashlar::lsm {

/// How many bytes a table run reads at once: scans begin small, rewriting reads large pieces.
struct Readahead {
    std::size_t first = 0;
    std::size_t most = 0;
};
inline constexpr Readahead scan_readahead{0, 128 * 1024};
inline constexpr Readahead rewrite_readahead{256 * 1024, 256 * 1024};

/// What to walk and which way.
struct Span {
    bool reverse = false;
    bool from_end = false;      ///< reverse only: from the table's last entry
    OwnedKey start;             ///< forward: the first key that may come; reverse: the first that may not
    Token stop = ~Token{0};     ///< the last token that may come
    Reach reach = Reach::disk;  ///< memory: on the loop, which takes a few blocks and keeps them in the cache
    Readahead readahead = scan_readahead;
    const std::atomic<bool>* cancelled = nullptr;

    /// `range` must come from kit::range_in_table().
    static Span of(const ScanRange& range);
    TableId table() const { return start.table; }
    /// These include every token that may come.
    TokenRange tokens() const {
        return reverse ? TokenRange{stop, from_end ? ~Token{0} : start.token} : TokenRange{start.token, stop};
    }
    bool past(Token token) const { return reverse ? token < stop : token > stop; }
};

inline bool is_set(const std::atomic<bool>* cancelled) {
    return cancelled != nullptr && cancelled->load(std::memory_order_relaxed);
}

inline Error scan_cancelled() {
    return fail(Code::timed_out, "the scan was cancelled");
}

class Run {
public:
    virtual ~Run() = default;
    /// Moves to the next entry; false at the end.
    virtual Result<bool> next() = 0;
    EntryKey key() const { return key_; }
    View entry() const { return entry_; }
    /// Whether somebody looked for it since it was written, and so may again. Known in memory only.
    bool wanted() const { return wanted_; }
    /// Bytes taken from the disk, or from memory, so far.
    std::uint64_t bytes() const { return bytes_; }

    // A merge has a run for every SSTable of level 0, and cannot afford to keep a large entry in memory for each.

    /// The size of the block that the run holds if that block is large, and otherwise 0.
    std::size_t large_bytes() const { return large_bytes_; }
    /// Frees a large block while the run stands on an entry. The key stays valid.
    virtual void release() {}
    /// Whether reload() must be called before entry().
    bool is_released() const { return entry_.data() == nullptr; }
    /// Reads a released entry again. After an error, next() continues behind that entry.
    virtual Result<void> reload() { return {}; }

protected:
    EntryKey key_;
    View entry_;
    bool wanted_ = false;
    std::size_t large_bytes_ = 0;
    std::uint64_t bytes_ = 0;
};

// The arguments of these functions must outlive the run, except for `span`.

std::unique_ptr<Run> run_of(const Memtable& memtable, Sequence as_of, const RangeTombstones& range_tombstones,
                            const Span& span);
/// `nodes` are the nodes of one table, from Memtable::nodes_by_table().
std::unique_ptr<Run> run_of(std::span<const Memtable::Node* const> nodes, Sequence as_of,
                            const RangeTombstones& range_tombstones);
/// `files`: ascending and not overlapping. `cache`: not filled by what reads the disk; nullptr for none, and then no
/// index is cached either. Returns nullptr if no file reaches into the span.
std::unique_ptr<Run> run_of(std::span<const TablePtr> files, const RangeTombstones& range_tombstones, const Span& span,
                            BlockCache* cache);

}  // namespace ashlar::lsm
