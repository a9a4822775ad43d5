// Measures how fast this node receives data during rebalancing or a rebuild, for estimating later transfers.
//
// The rate is the growth of the node's tables, as the storage engine reports their size, divided by the time that the
// transfer took. Plans use the same unit. Only periods that end with a smaller missing share count, so the clients'
// writes to a node whose transfer is stuck are not mistaken for progress. The class is pure.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "ashlar/types.h"

namespace ashlar::balance {

class ReceiveRate {
public:
    /// A smaller transfer is not measured, because its time depends on the number of partitions more than on its size.
    static constexpr std::int64_t measured_bytes_least = 64 << 20;

    /// Call this about once a second. `missing_milli` is the share of the ring that the node has yet to receive. The
    /// time in which the transfer `is_held_up` is left out. `stored_bytes` is called only when the share has changed.
    void observe(Instant now, std::uint32_t missing_milli, bool is_held_up,
                 const std::function<std::uint64_t()>& stored_bytes);
    /// Returns the rate of the latest transfer that was large enough, which may be in progress, or 0 if there was none.
    std::uint64_t bytes_per_second() const { return bytes_per_second_; }

private:
    struct Reading {
        Instant at{0};
        std::uint32_t missing_milli = 0;
        std::int64_t stored_bytes = 0;
    };
    std::optional<Reading> last_;  ///< The beginning of the current period, if data is being received.
    std::int64_t bytes_ = 0;  ///< The growth in the current transfer. Compaction can make that of a period negative.
    Duration time_{0};
    std::uint64_t bytes_per_second_ = 0;
};

}  // namespace ashlar::balance
