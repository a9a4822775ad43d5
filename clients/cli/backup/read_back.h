// Reads restored keys back after a short delay, to verify them and to detect concurrent writes.
//
// Applications may write during a restore without --overwrite. A concurrent write to a restored key can leave both
// values as siblings, and then the backup's value is removed. The delay lets writes that were in flight arrive.
#pragma once

#include <chrono>
#include <deque>
#include <functional>
#include <optional>

#include "backup/comparison.h"
#include "backup/entry_stream.h"
#include "backup/restored_table.h"

namespace ashlar::cli::backup {

class ReadBack {
public:
    using Through = std::function<void(const Position&)>;

    /// The object opens its own connections. It calls `through` with each position that was passed to mark(), as soon
    /// as all records up to that position have been verified.
    ReadBack(const Session& session, Through through)
        : session_(session), comparison_(session_), through_(std::move(through)) {}

    /// Queues the records of the batch that were stored.
    void add(RestoredTable& table, import::Batch batch);
    /// Declares that all records up to this position have been added.
    void mark(const Position& at);
    /// Checks the queued records whose delay has passed, or with `all` every queued record.
    Result<Done> read(bool all);
    /// Returns the key reader, which the restore also uses to look up keys before writing them.
    Comparison& comparison() { return comparison_; }

private:
    using Clock = std::chrono::steady_clock;
    struct Waiting {
        RestoredTable* table = nullptr;
        import::Batch batch;
        std::optional<Position> mark;
        Clock::time_point since = Clock::now();
    };
    Result<Done> check(Waiting& one);
    /// Removes the restored value from a key that another client wrote concurrently.
    Result<Done> remove_restored_value(const RestoredTable& table, const std::string& key,
                                       const std::vector<std::string>& contexts);

    Session session_;
    Comparison comparison_;
    Through through_;
    std::deque<Waiting> waiting_;
    std::size_t bytes_ = 0;
    bool others_write_ = false;
};

}  // namespace ashlar::cli::backup
