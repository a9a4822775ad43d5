// Computes the lag of a mirror's target table from the progress records of its shares (see
// clients/cli/mirror/record.h). The functions are pure.
#pragma once

#include <optional>
#include <span>
#include <string>

#include "ashlar/types.h"

namespace ashlar::server {

struct TableLag {
    std::string table;
    std::optional<Duration> lag;  ///< Unset while some keys have no recovery point.
    bool is_stopped = false;
};

/// What a record says about the progress of one share.
struct ShareProgress {
    std::int64_t number = 1, count = 1;
    std::string target;  ///< The IDs of the cluster and of the table.
    std::int64_t term = 0;
    std::int64_t generation = 0;  ///< Of two overlapping records, the one claimed later has the higher generation.
    std::int64_t lost_nodes = 0;
    std::optional<WallTime> synced;
    Duration stored_lag{0};  ///< The lag when the record was written.
    bool is_stopped = false;
    Instant seen;  ///< When this node first read this version of the record.
};

/// Returns nothing if the text is not a record.
std::optional<ShareProgress> parse_progress(View record);

/// Each key's lag is taken from the latest record whose share contains the key. The steady clock provides a lower
/// bound, so the lag of a dead mirror grows even if the wall clocks disagree.
TableLag lag_of_shares(std::span<const ShareProgress> shares, WallTime wall, Instant steady);

}  // namespace ashlar::server
