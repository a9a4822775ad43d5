// The load history of a group of nodes: a sample every few seconds for the last hour, and one per minute for two days.
// The class performs no I/O.
//
// Most questions concern only the samples since the last ring change, because earlier ones say little about the new
// ring. The average traffic, and what the class has learned about the disks and about changes of the size, outlast it.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "server/planning/capacity_sample.h"

namespace ashlar::server {

class CapacityHistory {
public:
    static constexpr Duration pause = seconds(5);

    /// Adds a sample. `have` is the number of nodes in the target ring, and `moves` is true during a rebalancing.
    void add(const CapacitySample& sample, std::uint32_t have, bool moves);
    bool is_empty() const { return samples_.empty(); }
    std::uint32_t have() const { return have_; }
    bool moves() const { return moves_; }
    Instant since() const { return since_; }  ///< The time of the last ring change.

    /// Returns the moving averages over `window` for the last `span`, or since the last ring change if that is shorter.
    /// The oldest is first. Beyond the last hour, or if `window` is a minute, there is one average per minute.
    std::vector<CapacitySample> last(Duration span, Duration window) const;
    /// Returns `now` with its figures for the traffic replaced by their averages over the last `span`, across ring
    /// changes. The time before the first sample counts as idle, so the result never overstates the traffic.
    CapacitySample with_average_traffic(CapacitySample now, Duration span) const;

    /// A change in the number of nodes.
    struct Resize {
        Instant at{0};
        std::uint32_t from = 0, to = 0;
    };
    /// The changes of the last 24 hours.
    const std::deque<Resize>& resizes() const { return resizes_; }
    bool covers_a_day() const;

    /// The load and the number of nodes just before that number last changed.
    struct Before {
        CapacitySample sample;
        std::uint32_t have = 0;
    };
    const std::optional<Before>& before() const { return before_; }
    /// The same for the latest removal that had to be undone, because the remaining nodes were overloaded by the same
    /// traffic. It is remembered for two days.
    const std::optional<Before>& before_harmful_removal() const { return harmful_; }
    /// Whether the last change removed nodes, and the load has risen since although the traffic has not.
    bool has_removal_hurt(const CapacitySample& now) const;
    /// Whether each request costs more than `percent` of what it did before the last change.
    bool is_dearer(const CapacitySample& now, std::uint64_t percent) const;

    /// The reads per second at which one node's disk was last saturated, or 0 if that is unknown. A volume with a
    /// provisioned rate shows no sign of its limit until it is reached, so the limit has to be remembered.
    std::uint64_t disk_read_limit() const { return limit_.reads; }
    /// The most reads per second that one node's disk has served without queueing in the last two days.
    std::uint64_t proven_disk_reads() const { return proven_.empty() ? 0 : proven_.front().reads; }

private:
    struct ReadRate {
        Instant at{0};
        std::uint64_t reads = 0;
    };
    void restart(const CapacitySample& sample, std::uint32_t have, bool moves);
    void discount_rebalancing();
    void learn_about_disks(const CapacitySample& minute);

    std::uint32_t have_ = 0;
    bool moves_ = false;
    Instant since_{0};
    std::deque<CapacitySample> samples_;
    std::deque<CapacitySample> minutes_;  ///< One average per minute.
    std::optional<Before> before_;
    std::optional<Before> harmful_;
    CapacitySample at_rest_;  ///< The load before the latest rebalancing.
    std::deque<Resize> resizes_;
    ReadRate limit_;
    std::deque<ReadRate> proven_;  ///< Each rate is later and lower than the one before it.
};

/// Returns the summed utilisation of the busiest of processors, disks and compaction.
std::uint64_t work_milli(const CapacitySample& load);

}  // namespace ashlar::server
