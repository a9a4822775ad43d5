// The manifest of a backup lists its nodes, tables and files (docs/internals/disk.md, Backups). It is written last, so
// a backup without a manifest is incomplete. This file performs no I/O.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/json.hpp>

#include "common/result.h"

namespace ashlar::cli::backup {

inline constexpr int manifest_format = 1;
/// The reason of the failure to parse a manifest that only a later release can read.
inline constexpr const char* later_format = "later_format";
inline constexpr std::string_view complete_end = ".backup";
inline constexpr std::string_view unfinished_end = ".unfinished";
inline constexpr std::size_t manifest_bytes_max = 1024 * 1024 * 1024;

struct BackupFile {
    std::string name;  ///< The file's name in the engine's directory.
    /// The file's name in the store. Several backups may share the file, and the name is never reused.
    std::string object;
    std::uint64_t bytes = 0;
    std::uint64_t checksum = 0;  ///< The XXH3 hash of the content.
    /// A copy of CheckpointFile.mark, which identifies the content: two files of one node with the same name, size and
    /// mark are identical. Backups from 0.2.0 have the mark in the object name instead.
    std::string mark = {};
    /// The size that the store reported, which differs from `bytes` if a storage command compresses or encrypts.
    std::optional<std::uint64_t> stored_bytes = {};
    std::int64_t read_us = 0;  ///< When the stored file was last read completely and found intact.

    /// Returns a string that two files share only if their content is the same.
    std::string identity(const std::string& node) const;
};

/// Computes BackupFile::identity for a file that is not in any backup yet.
std::string identity_of(const std::string& node, const std::string& name, std::uint64_t bytes, const std::string& mark);

struct BackupNode {
    std::string id, name, datacentre;
    std::string form;  ///< "engine" for the engine's own files, or "entries" for a dump.
    std::string engine;
    std::vector<BackupFile> files;
    /// How many entries, including tombstones, the node had of each table, by table id. Tables without entries are
    /// left out. Nodes before 0.8.0 do not count.
    std::optional<std::map<std::int64_t, std::uint64_t>> entries = {};
};

struct BackupTable {
    std::int64_t id = 0;
    std::string name, resolver;
    /// The minimum number of nodes that hold a write acknowledged at the table's default consistency level.
    std::int32_t copies = 1;
    boost::json::object settings;  ///< The table's settings, as json_settings() returns them.
    /// The replica count, capped at the number of nodes. It is not written to the manifest.
    std::int32_t replicas = 1;
    /// The approximate size of one replica of the table. Backups from 0.2.0 do not record it.
    std::optional<std::uint64_t> bytes_once = {};
    std::optional<bool> read_only = {};  ///< Backups before 0.8.0 do not record this.
};

struct Manifest {
    std::string id;       ///< The start time in UTC and random digits, such as 20260131-235959-5f0c3a91.
    std::string version;  ///< The version of the program that took the backup.
    std::string cluster;
    std::string cluster_id = {};  ///< StatusResponse.cluster_id. Empty in backups from 0.6.0 and earlier.
    std::int64_t began_us = 0;
    std::int64_t ended_us = 0;  ///< In an unfinished backup, the time at which the manifest was last written.
    bool given_up = false;      ///< The backup was abandoned before it was complete.
    std::vector<BackupTable> tables;
    std::vector<BackupNode> nodes;
    std::vector<std::string> missing;  ///< Ring members that are not in the backup, or whose own data was incomplete.
    boost::json::object rights = {};   ///< The result of rights_json(). Empty if there were no grants or restrictions.
    std::vector<std::string> tokens = {};  ///< The cluster setting `tokens`, which has only hashes.

    std::uint64_t bytes() const;
    /// Returns the total number of entries that all nodes had in the given tables, or in all tables if the list is
    /// empty. Returns nothing if some node did not count its entries.
    std::optional<std::uint64_t> entries(const std::vector<std::string>& of_tables = {}) const;
    const BackupTable* table(std::string_view name) const;
    /// Returns the error for a table that is not in the backup. The message lists the tables that are.
    Failure without_table(const std::string& name) const;
};

std::string manifest_text(const Manifest& manifest);
/// Whether the text of a manifest is damaged. A manifest in the format of a later release does not count as damaged.
bool is_broken(const std::string& text);
/// Whether a damaged manifest is truncated, as happens when it is written to a full disk.
bool is_cut(const std::string& text);
/// Parses a manifest. Fails with advice for the user if the text is damaged, truncated, too new or not a manifest.
Result<Manifest> manifest_from(const std::string& text, const std::string& name);

/// Formats a time in UTC as 20260131-235959, so that IDs sort chronologically.
std::string backup_id(std::int64_t began_us);
/// Whether the text has the form of backup_id(), with or without the random suffix that IDs have had since 0.8.0.
bool is_backup_id(std::string_view text);

/// Joins names for a message, as in "cart, users".
std::string name_list(const std::vector<std::string>& names);

/// Returns the tables that may lack acknowledged writes if `nodes_out` nodes are missing from a backup.
std::vector<std::string> uncovered(const std::vector<BackupTable>& tables, std::size_t nodes_out);

}  // namespace ashlar::cli::backup
