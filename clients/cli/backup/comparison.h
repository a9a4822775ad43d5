// Compares the records of a backup with what the cluster holds under the same keys.
#pragma once

#include <vector>

#include "connection/session.h"
#include "import/batch.h"

namespace ashlar::cli::backup {

enum class Held {
    nothing,  ///< The key never existed, or its tombstone has been purged.
    removed,  ///< The key was removed or has expired.
    same,
    /// Another client changed the key concurrently with the restore: the key has the backup's values, but also further
    /// siblings or a concurrent removal.
    beside,
    other,
};

/// What the cluster has under the key of a record.
struct Seen {
    Held held = Held::nothing;
    /// True if all of the key's values are older than the backup's value, or if the key has the backup's value but with
    /// an earlier expiry time.
    bool is_older = false;
    std::int64_t written_us = 0;  ///< The write time of the key's newest value.
    std::int64_t removed_us = 0;  ///< The time of the key's tombstone, if it was asked for.
    std::string context;  ///< The causal context, which is set only if `is_older` is true or the key has no value.
};

class Comparison {
public:
    explicit Comparison(Session& session) : session_(session) {}

    /// When to stop reading a key: after one read, once it exists, or once it matches the backup. Reads are retried for
    /// some seconds, because the answering replica may not have received a write yet.
    enum class Until { once, there, same };
    /// Reads the key of each record from the cluster, and returns one result for each record.
    Result<std::vector<Seen>> of(const import::Habits& habits, const std::vector<import::Record>& records, Until until,
                                 bool dates_removals = false);
    /// Reads back a batch that has just been written, and compares it. Without --overwrite, this also detects keys that
    /// another client removed concurrently, by comparing the causal contexts of the writes with those of the reads.
    Result<std::vector<Seen>> of(const import::Batch& written, Until until);

private:
    Result<Done> ask(const import::Habits& habits, const std::vector<import::Record>& records,
                     std::vector<std::size_t>& open, std::vector<Seen>& out, bool dates_removals);

    Session& session_;
    const import::Batch* written_ = nullptr;
};

}  // namespace ashlar::cli::backup
