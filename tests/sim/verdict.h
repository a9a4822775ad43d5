// What a run shall do and what came of it: the same for one machine (world.h) and for several (cluster.h).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "availability_counts.h"
#include "feed_counts.h"
#include "machine.h"

namespace ashlar::sim {

struct Plan {
    std::uint64_t seed = 1;
    Recipe recipe;
    Duration length = seconds(60);
    bool verbose = false;
    bool cluster = false;
    std::uint32_t nodes = 0;            ///< of a cluster; 0: drawn
    bool scales = false;                ///< its size follows a load
    bool rights = false;                ///< users come, whose rights change
    bool quotas = false;                ///< quotas and deletion protection change
    bool serial = false;                ///< its clients use a serial table
    bool counters = false;              ///< with `serial`: crowds of clients also increment counters
    bool machines = false;              ///< two nodes share each machine, and fail together
    bool groups = false;                ///< keys are in groups, which are listed, and values are touched
    bool feed = false;                  ///< clients follow change feeds and watch keys
    bool read_errors = false;           ///< sectors and whole disks fail reads, for a while or for good
    bool ignores_invariants = false;    ///< a failed check does not end the run, so a planted bug reaches the checkers
    std::uint32_t days = 0;             ///< that long, each with a night, and cut short; 0: `length`
    std::vector<std::string> without;   ///< kinds of faults that are switched off
    std::vector<std::string> with;      ///< kinds of faults that a cluster must have
    std::string plugin;                 ///< the file of somebody else's plugin; empty: none
    std::vector<std::string> settings;  ///< of that plugin, NAME=VALUE
};

struct Verdict {
    std::optional<std::string> complaint;
    std::uint64_t trace_hash = 0;
    std::uint64_t orders = 0;
    std::uint64_t acked = 0;
    std::uint64_t checks = 0;
    std::uint64_t crashes = 0;
    std::uint64_t frames = 0;
    std::uint64_t differing = 0;  ///< keys whose owners were not equal before anybody read them at the end
    std::uint64_t loads = 0;      ///< bulk loads that were committed
    Duration lasted;              ///< in virtual time, to the last look behind the faults
    FeedCounts feed;
    AvailabilityCounts availability;
    std::string swarm;
};

/// Runs one seed. A failed check of an invariant ends the run and becomes its complaint.
Verdict run(const Plan& plan);

}  // namespace ashlar::sim
