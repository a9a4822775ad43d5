// A histogram of recent latencies, accurate to 25%. Old samples lose half their weight when there are too many samples,
// or when fade() is called.
#pragma once

#include <cstdint>

#include "ashlar/types.h"
#include "base/histogram.h"

namespace ashlar::base {

class Latencies {
public:
    /// Above this count all weights are halved, so that the last few thousand samples dominate.
    static constexpr std::uint32_t remembered = 4096;

    void add(Duration took) {
        times_.add(took.us);
        if (times_.count() > remembered) fade();
    }
    /// Returns an upper bound on the quantile `permille`, or 0 if there are no samples.
    Duration quantile(std::uint32_t permille) const { return Duration{times_.at_most(permille)}; }
    std::uint32_t samples() const { return times_.count(); }
    /// Halves the weight of all samples.
    void fade() { times_.halve(); }

private:
    Histogram<2, std::uint32_t> times_;
};

}  // namespace ashlar::base
