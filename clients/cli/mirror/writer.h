// Makes keys of a mirror's target equal to their state at the source.
//
// Each round reads the target, skips the keys that are equal, and writes the others with the context of that read. A
// key is read again unless a single acknowledged write has made it equal, so applying the same changes twice is
// harmless. In a serial table, a key that is equal is still marked as a copy, because the source may have applied
// requests that cancel each other out.
#pragma once

#include <unordered_set>

#include "mirror/lock.h"

namespace ashlar::cli::mirror {

/// How long a repair leaves an overloaded table to its applications. A rate limit allows bursts of this length.
inline constexpr std::int32_t yield_ms = 1000;

/// Sends writes, and retries transient failures. Unless the table is serial, a retry keeps its request ID, so that a
/// delayed first attempt cannot become a sibling of the retry. Each outcome then says that the write was acknowledged,
/// or why its key must be read again. Fails with ERROR_NO_SPACE if the table is full. It writes to the target under the
/// mirror's lock, or, without a lock, to the source.
Result<Done> write_persistently(Link& link, Lock* lock, std::vector<Write*> open);

class Writer {
public:
    /// Which keys may be removed from the target. A removal is explained if the source has its tombstone.
    enum class Removes : std::uint8_t { any, saving_unexplained, only_explained };

    Writer(Link& link, Lock& lock) : link_(link), lock_(lock) {}

    /// Applies changes, each to a different key. An entry without values is a removal. If `removes` forbids the removal
    /// of a key, this returns that key without writing its batch or any later batch.
    Result<std::optional<std::string>> apply(std::vector<Entry> changes, Removes removes);

    bool saves = false;  ///< Passes values to Host::save() before replacing them, unless it has written them.

private:
    struct Task : Write {
        using Write::Write;

        bool is_unexplained = false, must_save = false, was_different = false;
        Entry found;
    };
    using Tasks = std::vector<Task*>;

    Result<std::optional<std::string>> apply_batch(std::span<Entry> changes, Removes removes);
    /// Reads the tasks' keys at the target, and drops the tasks that need no write.
    Result<Done> compare(Tasks& tasks);
    /// Writes one round, and drops the tasks whose keys need not be read again.
    Result<Done> write(Tasks& tasks);

    Link& link_;
    Lock& lock_;
    bool has_dropped_siblings_ = false;
    std::unordered_set<std::uint64_t> known_;  ///< Hashes of the values that have been saved or written.
};

}  // namespace ashlar::cli::mirror
