// What is no longer needed, on its way out: table files nobody reads any more, flushed memtables, old segments.
//
// Gathered on the loop, carried out on a lane: closing and removing files and giving large memory back may
// block. A thing goes only when the graveyard holds the last reference, so neither a version nor a snapshot
// uses it.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "ashlar/disk.h"
#include "table_builder.h"
#include "version.h"

namespace ashlar::lsm {

/// The file of a load, as long as no manifest names it.
struct UnlistedFile {
    std::string path;                       ///< It is empty if there is no file.
    std::unique_ptr<TableBuilder> builder;  ///< It keeps the file open until the load is sealed.

    /// Closes and removes the file, on a worker thread.
    void remove(Disk& disk);
};

struct ObsoleteFiles {
    std::vector<UnlistedFile> unlisted;   ///< of abandoned loads
    std::vector<TablePtr> tables;         ///< to be closed and removed
    std::vector<std::shared_ptr<const void>> memory;  ///< memtables and lists of files, to be freed
    std::vector<std::uint64_t> segments;  ///< of the log, to be removed

    bool empty() const { return unlisted.empty() && tables.empty() && memory.empty() && segments.empty(); }
    /// Lane. What cannot be removed is left for the next start.
    void carry_out(Disk& disk);
};

class Graveyard {
public:
    void bury(UnlistedFile file) { waiting_.unlisted.push_back(std::move(file)); }
    void bury(TablePtr table) { waiting_.tables.push_back(std::move(table)); }
    void bury(MemtablePtr memtable) { waiting_.memory.push_back(std::move(memtable)); }
    /// Takes a level that has been replaced. A short one is not worth the trip to a worker thread.
    void bury(const Level& level) {
        if (level.size() > 64) waiting_.memory.push_back(level.list());
    }
    void bury(std::uint64_t segment) { waiting_.segments.push_back(segment); }
    /// What nobody uses any more.
    ObsoleteFiles collect();
    /// Takes back what was not carried out.
    void give_back(ObsoleteFiles&& obsolete);

private:
    ObsoleteFiles waiting_;
};

}  // namespace ashlar::lsm
