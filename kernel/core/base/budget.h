// A limited amount of memory that tables share. It is handed out in shares, which return when they are destroyed.
//
// One table may use the whole limit. So that it cannot hold up the others, a table that uses little may exceed the
// limit, and all such tables together may exceed it by a quarter. A budget is not thread-safe.
#pragma once

#include <cstdint>
#include <utility>

#include "base/table_counters.h"

namespace ashlar::base {

class Budget {
public:
    /// A part of a budget, which must outlive it.
    class Share {
    public:
        Share() = default;
        Share(Share&& other) noexcept { *this = std::move(other); }
        Share& operator=(Share&& other) noexcept {
            std::swap(budget_, other.budget_);
            std::swap(table_, other.table_);
            std::swap(amount_, other.amount_);
            return *this;
        }
        ~Share() {
            if (budget_ == nullptr) return;
            budget_->used_ -= amount_;
            budget_->held_[table_] -= amount_;
        }
        bool given() const { return budget_ != nullptr; }

    private:
        friend class Budget;
        Share(Budget& budget, TableId table, std::uint64_t amount) : budget_(&budget), table_(table), amount_(amount) {}
        Budget* budget_ = nullptr;
        TableId table_;
        std::uint64_t amount_ = 0;
    };

    explicit Budget(std::uint64_t limit) : limit_(limit) {}
    Budget(const Budget&) = delete;
    Budget& operator=(const Budget&) = delete;

    /// The share is not given if too little is left. An unused budget grants any amount, so that none is too large.
    Share take(TableId table, std::uint64_t amount) {
        const std::uint64_t reserve = limit_ / 4;
        const bool uses_little = held_[table] + amount <= reserve;
        if (used_ != 0 && used_ + amount > limit_ + (uses_little ? reserve : 0)) return {};
        used_ += amount;
        held_[table] += amount;
        return Share(*this, table, amount);
    }
    std::uint64_t used() const { return used_; }
    std::uint64_t used_by(TableId table) const { return held_[table]; }

private:
    std::uint64_t limit_;
    std::uint64_t used_ = 0;
    TableCounters<std::uint64_t> held_;
};

}  // namespace ashlar::base
