// What `ashlar cluster autoscale --statefulset` finds out in one poll.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "autoscale/seen.h"
#include "kubernetes/release.h"

namespace ashlar::cli::kubernetes {

/// A pod with a higher number than every member's. Its node is about to join, or has left.
struct SparePod {
    Pod pod;
    std::optional<thrift::StatusResponse> status;  ///< Absent if its node has not responded.
};

struct ScaleFacts {
    StatefulSet set;
    bool is_shrink_job_running = false;
    std::optional<autoscale::Seen> seen;  ///< Absent if no member has responded.
    std::map<int, SparePod> spare;        ///< By ordinal.
    /// The members' pods by ordinal. They are read only if the StatefulSet shows that some are changing or not ready.
    std::map<int, Pod> members = {};
    /// The pods beyond the StatefulSet's number that are not terminating. They are read only if a member's is missing.
    std::vector<int> surplus = {};
    /// The highest member's pod whose admin port is in use, for example by a backup, or does not respond.
    /// Only the last pods are asked, and only as many as the advice would remove.
    std::optional<int> attended = {};
};

}  // namespace ashlar::cli::kubernetes
