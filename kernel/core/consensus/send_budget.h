// Paces the messages that carry the cluster metadata. In a large cluster they add up to many megabytes for each epoch,
// which would stall the event loop and delay gossip if they were all sent in one turn. Event loop only.
#pragma once

#include <cstddef>
#include <cstdint>

#include "ashlar/types.h"

namespace ashlar::consensus {

class SendBudget {
public:
    static constexpr Duration window = milliseconds(40);

    explicit SendBudget(std::size_t bytes_per_window) : bytes_per_window_(bytes_per_window) {}

    /// Counts a message against the budget. Returns false if the budget is used up, which it stays until renewed().
    bool try_charge(Instant now, std::size_t bytes) {
        if (now >= renewed_) {
            renewed_ = now + window;
            used_ = 0;
        }
        if (used_ >= bytes_per_window_) return false;
        used_ += bytes;
        return true;
    }
    Instant renewed() const { return renewed_; }
    /// Returns how long it takes to send a message of this size to this many nodes.
    Duration time_for(std::size_t bytes, std::size_t nodes) const {
        const std::size_t per_window = bytes == 0 ? nodes + 1 : (bytes_per_window_ + bytes - 1) / bytes;
        return Duration{window.us * static_cast<std::int64_t>(nodes / per_window)};
    }

private:
    std::size_t bytes_per_window_;
    std::size_t used_ = 0;
    Instant renewed_{INT64_MIN / 2};
};

}  // namespace ashlar::consensus
