// Records of a backup beside what the cluster has under their keys.
#pragma once

#include <vector>

#include "connection/session.h"
#include "import/batch.h"

namespace ashlar::cli::backup {

enum class Held {
    nothing,  ///< the key was never there, or nobody remembers it
    removed,  ///< it was removed, or has expired
    same,
    beside,  ///< the backup's values, and others beside them; or somebody removed the key in the moment it was restored
    other,
};

/// What the cluster has under the key of a record.
struct Seen {
    Held held = Held::nothing;
    /// It has values, all of which were written before the record's. Or it has the same value, which expires earlier.
    bool is_older = false;
    std::int64_t written_us = 0;  ///< of its newest value
    std::string context;          ///< only if it is older
};

class Comparison {
public:
    explicit Comparison(Session& session) : session_(session) {}

    /// For some seconds, since a replica may answer that has not heard of a write yet.
    enum class Until { once, there, same };
    /// One for each record.
    Result<std::vector<Seen>> of(const import::Habits& habits, const std::vector<import::Record>& records, Until until);
    /// The same of records that were written where nothing was, with the contexts of those writes.
    Result<std::vector<Seen>> of(const import::Batch& written, Until until);

private:
    Result<Done> ask(const import::Habits& habits, const std::vector<import::Record>& records,
                     std::vector<std::size_t>& open, std::vector<Seen>& out);

    Session& session_;
    const import::Batch* written_ = nullptr;
};

}  // namespace ashlar::cli::backup
