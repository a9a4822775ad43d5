// Collects the results of `ashlar bench`, by kind of operation and by second.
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

/// The results of all operations in one second.
struct Second {
    std::int64_t answered = 0, failed = 0;
    std::int64_t p50_us = 0, p99_us = 0, slowest_us = 0;
};

/// The results of checking the values that were read.
struct Checks {
    std::int64_t right = 0;
    std::int64_t wrong = 0;     ///< Values that were never written to the key.
    std::int64_t outdated = 0;  ///< Values that had been replaced before the read began.
    std::int64_t missing = 0;   ///< Reads that found nothing, although the key had been written.
    std::int64_t absent = 0;    ///< Reads that found nothing under a key that this run had not written.
    std::int64_t siblings = 0;  ///< Reads that found several values.
    std::int64_t proven = 0;    ///< Writes of simulated applications that were read back.
    std::string bad_key;        ///< The last key whose value was wrong, outdated or missing.
};

class Tally {
public:
    void add_answer(Step step, std::int64_t us);
    void add_failure(Step step, const std::string& why);
    /// Closes the statistics of the current second. Call this once a second.
    void end_second();
    /// Ends the run, and adds the final fraction of a second to the last full second.
    void end();

    const StepTally& of(Step step) const { return steps_[static_cast<std::size_t>(step)]; }
    StepTally all() const;
    const std::vector<Second>& seconds() const { return seconds_; }
    /// The reasons for failures, each with its count.
    const std::map<std::string, std::int64_t>& reasons() const { return reasons_; }

    Checks checks;
    std::int64_t unsent = 0;  ///< Scheduled requests for which no connection became free before the end.
    double lasted_s = 0;

private:
    std::array<StepTally, step_count> steps_;
    StepTally second_, last_;
    std::vector<Second> seconds_;
    std::map<std::string, std::int64_t> reasons_;
};

}  // namespace ashlar::cli::bench
