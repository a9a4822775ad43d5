#include "balance/receive_rate.h"

#include <algorithm>

namespace ashlar::balance {

void ReceiveRate::observe(Instant now, std::uint32_t missing_milli, bool is_held_up,
                          const std::function<std::uint64_t()>& stored_bytes) {
    if (is_held_up) {
        last_.reset();
    } else if (missing_milli != (last_ ? last_->missing_milli : 0)) {
        const Reading reading{now, missing_milli, static_cast<std::int64_t>(stored_bytes())};
        if (last_ && missing_milli < last_->missing_milli) {
            bytes_ += reading.stored_bytes - last_->stored_bytes;
            time_ = time_ + (now - last_->at);
        }
        last_ = reading;
    }
    if (bytes_ >= measured_bytes_least)
        bytes_per_second_ = static_cast<std::uint64_t>(bytes_ * 1000 / std::max<std::int64_t>(time_.us / 1000, 1));
    if (missing_milli != 0) return;
    last_.reset();
    bytes_ = 0;
    time_ = Duration{0};
}

}  // namespace ashlar::balance
