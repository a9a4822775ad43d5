// The record in which a mirror keeps its lock and its position: a JSON value in a serial table of the target.
#pragma once

#include "follow/mirror_table.h"
#include "follow/share.h"

namespace ashlar::cli::follow {

inline constexpr const char* records_table = "ashlar-mirrors";

struct MirrorRecord {
    /// Such as "carts/3/8".
    std::string key() const { return table + "/" + share.text(); }
    std::string text() const;

    std::string table;  ///< the name of the target
    Share share;
    std::string source, target;         ///< as in MirrorTable::id
    std::vector<std::string> upstream;  ///< the tables of which the source is itself a mirror
    std::string holder;                 ///< the process that has the lock, or empty
    std::int64_t lease_ms = 0;          ///< the holder rewrites the record several times within this interval
    std::optional<std::string> position;
    std::int64_t synced_us = 0;  ///< MirrorStatus::synced by the holder's clock, or 0
    std::string context;         ///< of the stored value, or empty if there is none
};

/// Returns the records of the mirrors into the named table, or into all tables if the name is empty.
Result<std::vector<MirrorRecord>> read_records(MirrorTable& records, const std::string& table);
/// Returns the command that makes a cluster forget that a table is a mirror.
std::string forget_command(const std::string& table);

}  // namespace ashlar::cli::follow
