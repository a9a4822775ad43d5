// The request rate of a playground's load, which rises and falls. The caller supplies the time.
//
// If the cluster scales, the load stays high until it has grown and low until it has shrunk, up to a time limit.
#pragma once

#include <cstdint>

namespace ashlar::cli::play {

class Wave {
public:
    enum class Part : std::uint8_t { begins, rises, high, falls, low, over };
    /// Whether the cluster has its minimum or its maximum size. Both may be true.
    struct Size {
        bool is_least = false, is_most = false;
    };

    /// The rates are in requests per second, and `rises_for` is in seconds. `scales` says that the cluster follows the
    /// load, and `repeats` that the wave starts again when it ends.
    Wave(double low, double high, double rises_for, bool scales, bool repeats)
        : low_(low), high_(high), rises_for_(rises_for), scales_(scales), repeats_(repeats) {}

    /// Returns the rate at the time `now`, in seconds. `size` must be all false while the cluster is rebalancing.
    double rate(double now, Size size);
    Part part() const { return part_; }

private:
    bool ends(double lasted, Size size) const;

    double low_, high_, rises_for_;
    bool scales_, repeats_;
    Part part_ = Part::begins;
    double since_ = 0;
    bool has_begun_ = false;
};

}  // namespace ashlar::cli::play
