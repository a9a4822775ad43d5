// What the nodes of a group have had to do: every few seconds for an hour, and each minute for two days. Pure.
//
// It begins anew with each change of the ring: what nodes were busy with before says little of the next step.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "port/capacity.h"

namespace ashlar::balance {

/// Of all nodes of a group, at a moment or on average.
struct CapacitySample {
    Instant at{0};
    std::uint64_t load_milli = 0;  ///< x 1000: how busy the nodes are, each by its share of the capacity
    std::uint64_t requests = 0;    ///< a second, as replicas
    std::uint64_t data_bytes = 0;  ///< of nodes that say how large their disk is
    std::uint64_t disk_bytes = 0;
    bool is_whole = true;  ///< every node said how busy it is
};

class CapacityHistory {
public:
    static constexpr Duration pause = seconds(5);

    /// `have`: nodes in the wanted ring. `moves`: partitions are on their way to it.
    void add(const CapacitySample& sample, std::uint32_t have, bool moves);
    std::uint32_t have() const { return have_; }
    bool moves() const { return moves_; }
    Instant since() const { return since_; }  ///< the last change of the ring

    /// Averages over `window` until each moment of the last `span`, oldest first. Nothing if it does not go back so
    /// far.
    std::vector<CapacitySample> last(Duration span, Duration window) const;
    /// As many as there are, of each minute before the last hour.
    std::vector<CapacitySample> all(Duration window) const;

    /// What the nodes did before the last one was added.
    struct Before {
        CapacitySample sample;
        std::uint32_t have = 0;
    };
    const std::optional<Before>& before_growth() const { return before_; }

private:
    std::vector<CapacitySample> averages(Instant from, Duration window) const;
    void add_minute();

    std::uint32_t have_ = 0;
    bool moves_ = false;
    Instant since_{0};
    std::deque<CapacitySample> samples_;
    std::deque<CapacitySample> minutes_;  ///< averages of each
    std::optional<Before> before_;
};

}  // namespace ashlar::balance
