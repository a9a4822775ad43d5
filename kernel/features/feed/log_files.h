// The directory `feed` in the data directory. It has one file for each closed segment of a change log and, after a
// clean stop, the *seal*, which is a file that lists them.
//
// A start removes the seal durably before the node serves. After a crash there is therefore no seal, and the node
// starts new, empty logs. That is how followers learn that records may be missing. All methods block.
#pragma once

#include <map>
#include <string>
#include <utility>

#include "ashlar/disk.h"
#include "features/feed/change_log.h"
#include "ledger/ledger.h"

namespace ashlar::feed {

class LogFiles {
public:
    using Logs = std::map<TableId, ChangeLog::State>;

    explicit LogFiles(Disk& disk) : disk_(disk) {}

    /// Reads and removes the seal, and removes all files that it does not list. Call this after node::prepare and
    /// before node::start_incarnation. `is_data_kept` says whether the engine keeps its data over a restart. It fails
    /// only if the seal cannot be removed.
    Result<void> recover(const ledger::State& last, bool is_data_kept);
    /// Hands over the logs that recover() has found.
    Logs take_recovered() { return std::exchange(recovered_, {}); }

    Result<void> write(TableId table, const Segment& segment);
    /// Reads a segment's file. Fails with corrupt if its contents differ from what was written.
    Result<Bytes> read(TableId table, const Segment& segment);
    Result<void> remove(TableId table, std::uint64_t first);
    /// Writes the segments that have no file yet, and then the seal. All segments must be closed.
    Result<void> seal(NodeId node, std::uint32_t life, const Logs& logs);

private:
    Result<void> write_file(const std::string& name, View bytes);
    Result<Bytes> read_file(const std::string& name, std::uint64_t bytes_max);

    Disk& disk_;
    Logs recovered_;
};

}  // namespace ashlar::feed
