// Streams the entries of a backup from `ashlard --read-backup`. server/offline/backup_reader.cc defines the format.
//
// Each key that has a value appears once, in ring order, with the versions from all nodes of the backup merged.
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

/// The position of an entry in ring order.
struct Position {
    std::uint64_t token = 0;
    std::uint32_t table = 0;
    std::string key;
};

/// Describes the part of one node's files that could not be read.
struct Damage {
    std::string node;  ///< The node's ID.
    std::uint64_t blocks = 0;
    bool ended = false;  ///< Reading stopped, so the rest of the node's data, or all of it, was left out.
    std::string detail;
    bool miscounted = false;  ///< The files are readable, but the number of entries differs from the node's own count.
};

class EntryStream {
public:
    struct Wanted {
        std::string program;    ///< The path of ashlard.
        std::string directory;  ///< The directory that holds the backup's files.
        std::set<std::uint32_t> tables;
        std::optional<Position> after;
        std::optional<std::string> key;  ///< If set, only this key is read.
    };
    /// The manifest must outlive the stream.
    static Result<std::unique_ptr<EntryStream>> open(const Manifest& manifest, const Wanted& wanted);

    /// Reads the next entry into `at` and `record`, which both receive its key. Returns false at the end.
    Result<bool> next(Position& at, import::Record& record);
    /// The damage found so far. A node that cannot be read at all is listed after the first call of next().
    const std::vector<Damage>& damage() const { return damage_; }
    /// Returns the nodes for which the number of entries read could not be verified. Call this after the last entry.
    std::vector<std::string> uncounted() const;

private:
    Result<bool> fill(std::size_t bytes);
    Failure ended_early();
    /// Compares the entries read from a node's files with the count that the node recorded in the manifest, and records
    /// damage if there are fewer. If `is_exact` is set, finding more entries also counts as damage.
    void compare_count(const std::string& node_id, const std::map<std::int64_t, std::uint64_t>& read, bool is_exact);

    const Manifest* manifest_ = nullptr;
    std::set<std::uint32_t> tables_;
    std::set<std::string> counted_;  ///< The IDs of the nodes whose counts have been compared.
    Child child_;
    std::string program_;
    std::string buffer_;
    std::size_t at_ = 0;  ///< The read position in buffer_.
    bool begun_ = false;
    std::vector<Damage> damage_;
};

}  // namespace ashlar::cli::backup
