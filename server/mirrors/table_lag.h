// Computes how far a mirrored table lags behind its source. A mirror divides the keys into shares, such as 3/8, and
// stores a progress record for each (see clients/cli/mirror/record.h). The functions are pure.
#pragma once

#include <optional>
#include <span>
#include <string>

#include "ashlar/types.h"

namespace ashlar::server {

struct TableLag {
    std::string table;
    std::optional<Duration> lag;  ///< Unset while some keys have never been in sync with the source.
    bool is_stopped = false;
    std::string other_settings = {};  ///< How the table's settings differ from those of its source, or empty.
};

/// The contents of the progress record for one share of a mirrored table's keys.
struct ShareProgress {
    std::int64_t number = 1, count = 1;
    std::string target;  ///< The IDs of the cluster and of the table.
    std::int64_t term = 0;
    std::int64_t generation = 0;  ///< Where the keys of two records overlap, the higher generation applies.
    std::int64_t lost_nodes = 0;
    std::optional<WallTime> synced;
    Duration stored_lag{0};  ///< The lag when the record was written.
    bool is_stopped = false;
    std::string other_settings;
    Instant seen;  ///< When this node first read this version of the record.
};

/// Parses a mirror's progress record. Returns nothing if the text is not a valid record.
std::optional<ShareProgress> parse_progress(View record);

/// Returns the lag of the share that is furthest behind. Where the keys of two records overlap, the newer record
/// counts. A share's lag is at least its stored lag plus the time since this node first saw the record. The lag of a
/// dead mirror therefore keeps growing even if the wall clocks disagree.
TableLag lag_of_shares(std::span<const ShareProgress> shares, WallTime wall, Instant steady);

/// Returns why the table cannot be relied on in a failover, or an empty string if it can.
std::string mirror_problem(const TableLag& table);

}  // namespace ashlar::server
