// The list of a backup: its nodes, tables and files (docs/internals/disk.md, Backups). Written last, so a backup
// without one is incomplete. Pure.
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
inline constexpr std::string_view complete_end = ".backup";
inline constexpr std::string_view unfinished_end = ".unfinished";
inline constexpr std::size_t manifest_bytes_max = 1024 * 1024 * 1024;

struct BackupFile {
    std::string name;    ///< in the engine's directory
    std::string object;  ///< in the backup's place; several backups may share it, and no other file ever gets this name
    std::uint64_t bytes = 0;
    std::uint64_t checksum = 0;  ///< XXH3 of all bytes
    /// CheckpointFile.mark: files of one node with equal name, bytes and mark are equal. Backups of 0.2.0 have it in
    /// the object's name.
    std::string mark = {};
    std::optional<std::uint64_t> stored_bytes = {};  ///< as the place listed it; a command may have changed the size
    std::int64_t read_us = 0;                        ///< when all of it was last read there and was whole

    /// Equal for files with equal content.
    std::string identity(const std::string& node) const;
};

/// BackupFile::identity of a file that no backup has yet.
std::string identity_of(const std::string& node, const std::string& name, std::uint64_t bytes, const std::string& mark);

struct BackupNode {
    std::string id, name, datacentre;
    std::string form;  ///< "engine" or "entries"
    std::string engine;
    std::vector<BackupFile> files;
    /// How many entries, including tombstones, the node had of each table, by table id. Tables without entries are
    /// left out. Nodes before 0.8.0 do not count.
    std::optional<std::map<std::int64_t, std::uint64_t>> entries = {};
};

struct BackupTable {
    std::int64_t id = 0;
    std::string name, resolver;
    std::int32_t copies = 1;  ///< nodes that have a write at least once it is acknowledged at the table's own level
    boost::json::object settings;                  ///< json_settings()
    std::int32_t replicas = 1;                     ///< that the ring had nodes for; only while the backup is made
    std::optional<std::uint64_t> bytes_once = {};  ///< of one copy of its data, about; backups of 0.2.0 do not say
    std::optional<bool> read_only = {};            ///< backups before 0.8.0 do not say
};

struct Manifest {
    std::string id;       ///< when it began, UTC, and random digits: 20260131-235959-5f0c3a91
    std::string version;  ///< of the program that wrote it
    std::string cluster;
    std::string cluster_id = {};  ///< StatusResponse.cluster_id; those of 0.6.0 and older have none
    std::int64_t began_us = 0;
    std::int64_t ended_us = 0;  ///< while it is being made: when this was written
    bool given_up = false;      ///< it ended unfinished, and nothing writes to it any more
    std::vector<BackupTable> tables;
    std::vector<BackupNode> nodes;
    std::vector<std::string> missing;  ///< nodes of the ring that are not in it, or lacked data themselves
    boost::json::object rights = {};   ///< rights_json(); empty where nobody was named and nothing closed

    std::uint64_t bytes() const;
    /// The entries of these tables, or of all, summed over all nodes. Empty if a node did not count.
    std::optional<std::uint64_t> entries(const std::vector<std::string>& of_tables = {}) const;
    const BackupTable* table(std::string_view name) const;
    /// That it has no table of this name, but which.
    Failure without_table(const std::string& name) const;
};

std::string manifest_text(const Manifest& manifest);
/// Whether nobody can read it any more: not so where a later release wrote it.
bool is_broken(const std::string& text);
/// Of a broken one: whether its end is missing, as of a file that was written to a full disk.
bool is_cut(const std::string& text);
/// Fails with what to do: damaged, half-written, newer, or something else.
Result<Manifest> manifest_from(const std::string& text, const std::string& name);

/// 20260131-235959, UTC, which sorts as time goes.
std::string backup_id(std::int64_t began_us);
/// Such a time, with or without the random digits that follow it since 0.8.0.
bool is_backup_id(std::string_view text);

/// "cart, users", for a sentence.
std::string name_list(const std::vector<std::string>& names);

/// Names of tables of which an acknowledged write may be on these nodes only.
std::vector<std::string> uncovered(const std::vector<BackupTable>& tables, std::size_t nodes_out);

}  // namespace ashlar::cli::backup
