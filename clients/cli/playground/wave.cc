#include "playground/wave.h"

#include <algorithm>

namespace ashlar::cli::play {
namespace {

/// How many seconds the load stays low at the start, takes to fall, and stays at a level.
constexpr double begins_for = 6, falls_for = 8, stays_for = 8;
/// The longest time to wait for the cluster to grow or shrink.
constexpr double follows_within = 120;

}  // namespace

bool Wave::ends(double lasted, Size size) const {
    switch (part_) {
        case Part::begins:
            return lasted >= begins_for;
        case Part::rises:
            return lasted >= rises_for_;
        case Part::high:
            return lasted >= stays_for && (!scales_ || size.is_most || lasted >= follows_within);
        case Part::falls:
            return lasted >= falls_for;
        case Part::low:
            return lasted >= stays_for && (!scales_ || size.is_least || lasted >= follows_within);
        case Part::over:
            return false;
    }
    return false;
}

double Wave::rate(double now, Size size) {
    if (!has_begun_) since_ = now;
    has_begun_ = true;
    if (ends(now - since_, size)) {
        since_ = now;
        part_ = static_cast<Part>(static_cast<int>(part_) + 1);
        if (part_ == Part::over && repeats_) part_ = Part::rises;
    }
    const double lasted = now - since_;
    if (part_ == Part::rises) return low_ + (high_ - low_) * std::min(lasted / rises_for_, 1.0);
    if (part_ == Part::falls) return high_ - (high_ - low_) * std::min(lasted / falls_for, 1.0);
    return part_ == Part::high ? high_ : low_;
}

}  // namespace ashlar::cli::play
