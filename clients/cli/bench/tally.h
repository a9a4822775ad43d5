// What `ashlar bench` has measured: each request, and how it was from second to second. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/histogram.h"
#include "bench/workload.h"

namespace ashlar::cli::bench {

using Latencies = base::Histogram<5, std::int64_t>;

struct StepTally {
    Latencies answered;
    std::int64_t slowest_us = 0;
    std::int64_t failed = 0;
};

/// All steps in one second.
struct Second {
    std::int64_t answered = 0, failed = 0;
    std::int64_t p50_us = 0, p99_us = 0, slowest_us = 0;
};

/// Of the values that were read.
struct Checks {
    std::int64_t right = 0;
    std::int64_t wrong = 0;     ///< bytes that nobody wrote there
    std::int64_t outdated = 0;  ///< replaced before the read began
    std::int64_t missing = 0;   ///< nothing, where something was written before the read began
    std::int64_t absent = 0;    ///< nothing, where this run had written nothing
    std::int64_t siblings = 0;  ///< reads that found several values
    std::int64_t proven = 0;    ///< of applications: writes that were read back
    std::string bad_key;        ///< the last one with a value that was wrong, outdated or missing
};

class Tally {
public:
    void add_answer(Step step, std::int64_t us);
    void add_failure(Step step, const std::string& why);
    /// Call once a second.
    void end_second();
    /// What came since belongs to the last second.
    void end();

    const StepTally& of(Step step) const { return steps_[static_cast<std::size_t>(step)]; }
    StepTally all() const;
    const std::vector<Second>& seconds() const { return seconds_; }
    /// The reasons of failures, each with its number.
    const std::map<std::string, std::int64_t>& reasons() const { return reasons_; }

    Checks checks;
    std::int64_t unsent = 0;  ///< requests that were due, and for which no connection was free before the end
    double lasted_s = 0;

private:
    std::array<StepTally, step_count> steps_;
    StepTally second_, last_;
    std::vector<Second> seconds_;
    std::map<std::string, std::int64_t> reasons_;
};

}  // namespace ashlar::cli::bench
