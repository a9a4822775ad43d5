// The entries of a backup, read by `ashlard --read-backup` (server/offline/backup_reader.cc has the form).
//
// Each key that has a value comes once, in the order of the ring, with what all nodes of the backup have of it.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "backup/manifest.h"
#include "common/child.h"
#include "import/record.h"

namespace ashlar::cli::backup {

/// Where an entry is in the order of the ring.
struct Position {
    std::uint64_t token = 0;
    std::uint32_t table = 0;
    std::string key;
};

/// What could not be read of one node.
struct Damage {
    std::string node;  ///< id
    std::uint64_t blocks = 0;
    bool ended = false;  ///< the rest of the node, or all of it, was left out
    std::string detail;
    bool miscounted = false;  ///< the files can be read, but hold another number of entries than the node had
};

class EntryStream {
public:
    struct Wanted {
        std::string program;    ///< ashlard
        std::string directory;  ///< with the files
        std::set<std::uint32_t> tables;
        std::optional<Position> after;
        std::optional<std::string> key;  ///< only this one
    };
    /// The manifest must outlive the stream.
    static Result<std::unique_ptr<EntryStream>> open(const Manifest& manifest, const Wanted& wanted);

    /// False at the end. The key of the record is in the position, too.
    Result<bool> next(Position& at, import::Record& record);
    /// So far; complete at the end. What concerns a whole node is there after the first next().
    const std::vector<Damage>& damage() const { return damage_; }
    /// Names of the nodes whose entries could not be compared with a count. Complete at the end.
    std::vector<std::string> uncounted() const;

private:
    Result<bool> fill(std::size_t bytes);
    Failure ended_early();
    /// Unless `is_exact`, the engine may have copied writes that came after the node had counted its entries.
    void compare_count(const std::string& node_id, const std::map<std::int64_t, std::uint64_t>& read, bool is_exact);

    const Manifest* manifest_ = nullptr;
    std::set<std::uint32_t> tables_;
    std::set<std::string> counted_;  ///< ids of nodes
    Child child_;
    std::string program_;
    std::string buffer_;
    std::size_t at_ = 0;  ///< read in the buffer
    bool begun_ = false;
    std::vector<Damage> damage_;
};

}  // namespace ashlar::cli::backup
