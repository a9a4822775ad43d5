// Lets a node's storage engine idle for 60 days, and checks that its compactions free what is due and then rest.
//
// Running a whole node for so long would take minutes. The check therefore starts only the engine, on a copy of the
// node's disk, and calls it as an idle node would.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "ashlar/plugin.h"
#include "faulty_disk.h"

namespace ashlar::sim {

struct IdlePlan {
    const Descriptor& engine;
    const std::map<std::string, std::string>& settings;
    const Joiner& joiner;
    const FaultyDisk& disk;  ///< The engine's files are in its directory "engine".
    WallTime start;
    /// The age at which tombstones may be purged. Without a value, they never may.
    std::optional<Duration> tombstone_grace;
    bool may_be_damaged = false;  ///< If the files then turn out to be damaged, nothing is checked.
    std::uint64_t seed = 0;
    std::uint64_t loads = 0;  ///< The number of bulk loads that the node has committed.
};

/// Returns a complaint if the engine breaks a promise.
std::optional<std::string> idle_for_weeks(const IdlePlan& plan);

}  // namespace ashlar::sim
