// The memory budget that the send queues to all other nodes share, on both transports.
//
// A queue may grow only to the amount that is still free, so a few nodes that read slowly cannot take it all. Every
// queue may hold `guaranteed_bytes` in any case, which keeps gossip and small requests flowing. Use the class only on
// the event loop, except where noted.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <memory>

namespace ashlar::host {

class QueueBudget {
public:
    static constexpr std::size_t guaranteed_bytes = 64 * 1024;

    /// The bytes of one queue, which count against the budget until the charge is destroyed.
    class Charge {
    public:
        explicit Charge(QueueBudget& budget) : budget_(budget) {}
        /// A charge of 0 bytes does not touch the budget, and so may outlive it.
        ~Charge() {
            if (bytes_ != 0) set(0);
        }
        Charge(const Charge&) = delete;
        Charge& operator=(const Charge&) = delete;

        void set(std::size_t bytes) {
            budget_.queued_ = budget_.queued_ - bytes_ + bytes;
            bytes_ = bytes;
        }

    private:
        QueueBudget& budget_;
        std::size_t bytes_ = 0;
    };

    explicit QueueBudget(std::size_t limit) : limit_(limit) {}

    std::size_t used() const { return queued_ + in_zeromq_->load(std::memory_order_relaxed); }
    /// Returns the size to which one queue may grow: the free part of the budget, but at least guaranteed_bytes.
    std::size_t allowance() const { return std::max(guaranteed_bytes, limit_ - std::min(limit_, used())); }
    /// Counts the bytes that ZeroMQ holds. Any thread may change the counter, even after the budget is destroyed.
    const std::shared_ptr<std::atomic<std::size_t>>& in_zeromq() const { return in_zeromq_; }

private:
    std::size_t limit_;
    std::size_t queued_ = 0;
    std::shared_ptr<std::atomic<std::size_t>> in_zeromq_ = std::make_shared<std::atomic<std::size_t>>(0);
};

}  // namespace ashlar::host
