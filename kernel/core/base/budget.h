// A bounded amount of something, given out in shares that come back by themselves. One thread.
#pragma once

#include <cstdint>
#include <utility>

namespace ashlar::base {

class Budget {
public:
    /// What its holder has of a budget, which outlives it.
    class Share {
    public:
        Share() = default;
        Share(Share&& other) noexcept { *this = std::move(other); }
        Share& operator=(Share&& other) noexcept {
            std::swap(budget_, other.budget_);
            std::swap(amount_, other.amount_);
            return *this;
        }
        ~Share() {
            if (budget_ != nullptr) budget_->used_ -= amount_;
        }
        bool given() const { return budget_ != nullptr; }

    private:
        friend class Budget;
        Share(Budget& budget, std::uint64_t amount) : budget_(&budget), amount_(amount) {}
        Budget* budget_ = nullptr;
        std::uint64_t amount_ = 0;
    };

    explicit Budget(std::uint64_t limit) : limit_(limit) {}
    Budget(const Budget&) = delete;
    Budget& operator=(const Budget&) = delete;

    /// Not given when there is not so much left. Whoever is alone gets what he asks, so that nothing is for ever too
    /// large.
    Share take(std::uint64_t amount) {
        if (used_ != 0 && used_ + amount > limit_) return {};
        used_ += amount;
        return Share(*this, amount);
    }
    std::uint64_t used() const { return used_; }

private:
    std::uint64_t limit_;
    std::uint64_t used_ = 0;
};

}  // namespace ashlar::base
