// The load history of a group of nodes: a sample every few seconds for the last hour, and one per minute for two days.
// The class performs no I/O.
//
// The history restarts at every ring change, because earlier measurements say little about the new ring.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "server/planning/capacity.h"

namespace ashlar::server {

/// The totals of all nodes of a group, either at one moment or averaged over time.
struct CapacitySample {
    Instant at{0};
    std::uint64_t load_milli = 0;  ///< The sum of the nodes' utilisation in thousandths, weighted by their capacity.
    std::uint64_t requests = 0;    ///< Requests per second that the nodes serve as replicas.
    std::uint64_t data_bytes = 0;  ///< Sums only the nodes that report their disk size, as does `disk_bytes`.
    std::uint64_t disk_bytes = 0;
    bool is_whole = true;  ///< Whether every node reported its utilisation.
};

class CapacityHistory {
public:
    static constexpr Duration pause = seconds(5);

    /// Adds a sample. `have` is the number of nodes in the target ring, and `moves` is true during a rebalancing.
    void add(const CapacitySample& sample, std::uint32_t have, bool moves);
    std::uint32_t have() const { return have_; }
    bool moves() const { return moves_; }
    Instant since() const { return since_; }  ///< The time of the last ring change.

    /// Returns the moving averages over `window` for the last `span`, oldest first. The result is empty if the history
    /// is shorter than `span`.
    std::vector<CapacitySample> last(Duration span, Duration window) const;
    /// Returns the moving averages over `window` for the whole history. Beyond the last hour, there is one average per
    /// minute.
    std::vector<CapacitySample> all(Duration window) const;

    /// The load and the number of nodes just before the last node was added.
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
    std::deque<CapacitySample> minutes_;  ///< One average per minute.
    std::optional<Before> before_;
};

}  // namespace ashlar::server
