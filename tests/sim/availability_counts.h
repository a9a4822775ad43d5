// How many requests the availability oracle has judged, and why it has not judged the others. Each item of a batch
// counts as a request.
#pragma once

#include <cstdint>

namespace ashlar::sim {

struct AvailabilityCounts {
    std::uint64_t judged = 0;           ///< Requests that met the rule, and that succeeded or were reported.
    std::uint64_t during_faults = 0;    ///< Those of them for which some member was not reachable.
    std::uint64_t without_replica = 0;  ///< Those of them for which a replica of the key was not reachable.
    // Requests that failed as unavailable or timed out, and were not reported.
    std::uint64_t rule_not_met = 0;
    std::uint64_t short_deadline = 0;
    std::uint64_t coordinator_cut_off = 0;
    std::uint64_t needs_replicas = 0;

    AvailabilityCounts& operator+=(const AvailabilityCounts& other) {
        judged += other.judged;
        during_faults += other.during_faults;
        without_replica += other.without_replica;
        rule_not_met += other.rule_not_met;
        short_deadline += other.short_deadline;
        coordinator_cut_off += other.coordinator_cut_off;
        needs_replicas += other.needs_replicas;
        return *this;
    }
};

}  // namespace ashlar::sim
