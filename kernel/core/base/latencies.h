// How long things took lately, within a quarter. Old samples fade by halving, by their number or when whoever holds
// it says that time has passed. One thread.
#pragma once

#include <cstdint>

#include "ashlar/types.h"
#include "base/histogram.h"

namespace ashlar::base {

class Latencies {
public:
    /// More samples than this are halved, so that the last few thousand count.
    static constexpr std::uint32_t remembered = 4096;

    void add(Duration took) {
        times_.add(took.us);
        if (times_.count() > remembered) fade();
    }
    /// No less than `permille` of the samples took; 0 when there are none.
    Duration quantile(std::uint32_t permille) const { return Duration{times_.at_most(permille)}; }
    std::uint32_t samples() const { return times_.count(); }
    /// Every sample counts half of what it did.
    void fade() { times_.halve(); }

private:
    Histogram<2, std::uint32_t> times_;
};

}  // namespace ashlar::base
