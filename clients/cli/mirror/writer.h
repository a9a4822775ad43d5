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

/// Table::write or Table::mark_as_copies.
using WriteCall = decltype(&Table::write);

/// Writes entries, and retries transient failures. Unless the table is serial, a retry keeps its request ID, so that a
/// delayed first attempt cannot become a sibling of the retry. Returns for each entry whether it was acknowledged, or
/// else why it must be read again. Fails with ERROR_NO_SPACE if the table is full. It writes to the target under the
/// mirror's lock, or, without a lock, to the source.
Result<Outcomes> write_persistently(Link& link, Lock* lock, std::vector<Entry> entries, WriteCall call = &Table::write);

class Writer {
public:
    /// Whether any key may be removed from the target, or only keys for which the source has a tombstone.
    enum class Removes : std::uint8_t { any, only_explained };

    Writer(Link& link, Lock& lock) : link_(link), lock_(lock) {}

    /// Applies changes, each to a different key. An entry without values is a removal. If `removes` forbids the removal
    /// of a key, this returns that key without writing its batch or any later batch.
    Result<std::optional<std::string>> apply(std::vector<Entry> changes, Removes removes);

    bool saves = false;  ///< Passes values to Host::save() before replacing them, unless it has written them.

private:
    struct Task {
        Entry* wanted = nullptr;
        bool is_unexplained = false;
        bool is_done = false, is_equal = false, was_different = false;
        Entry found = {};
    };
    using Tasks = std::vector<Task*>;

    Result<std::optional<std::string>> apply_batch(std::span<Entry> changes, Removes removes);
    Result<Done> compare(const Tasks& tasks);
    /// Writes one round. Sets `refusal` to the error of the last key that was rejected, or to Done if none was.
    Result<Done> write(Tasks tasks, Result<Done>& refusal);
    Result<Done> send(std::span<Task* const> tasks, WriteCall call, Result<Done>& refusal);

    Link& link_;
    Lock& lock_;
    bool has_dropped_siblings_ = false;
    std::unordered_set<std::uint64_t> known_;  ///< Hashes of the values that have been saved or written.
};

}  // namespace ashlar::cli::mirror
