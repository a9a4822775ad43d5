// A limited amount of memory that several tenants share, such as tables. It is handed out in shares, which return when
// they are destroyed.
//
// One tenant may use the whole limit. So that it cannot hold up the others, a tenant that uses little may exceed the
// limit, and all such tenants together may exceed it by a quarter. Any thread may take and return shares.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <utility>

#include "ashlar/types.h"
#include "kit/invariant.h"

namespace ashlar::base {

class Budget {
    using Counter = std::atomic<std::uint64_t>;
    static constexpr std::size_t tenants = 1024;

public:
    /// Tables whose IDs differ by a multiple of 1,024 count as one tenant, which is rare and harmless.
    struct Tenant {
        constexpr Tenant(TableId table) : index(table.value % tenants) {}
        constexpr explicit Tenant(std::size_t number) : index(number % tenants) {}
        std::size_t index;
    };

    /// A part of a budget, which must outlive it.
    class Share {
    public:
        Share() = default;
        Share(Share&& other) noexcept { *this = std::move(other); }
        Share& operator=(Share&& other) noexcept {
            std::swap(budget_, other.budget_);
            std::swap(held_, other.held_);
            std::swap(amount_, other.amount_);
            return *this;
        }
        ~Share() { reset(); }
        void reset() {
            if (budget_ != nullptr) std::exchange(budget_, nullptr)->give_back(*held_, amount_);
        }
        bool given() const { return budget_ != nullptr; }

    private:
        friend class Budget;
        Share(Budget& budget, Counter& held, std::uint64_t amount) : budget_(&budget), held_(&held), amount_(amount) {}
        Budget* budget_ = nullptr;
        Counter* held_ = nullptr;
        std::uint64_t amount_ = 0;
    };

    explicit Budget(std::uint64_t limit) : limit_(limit) {}
    Budget(const Budget&) = delete;
    Budget& operator=(const Budget&) = delete;

    /// The share is not given if too little is left. An unused budget grants any amount, so that none is too large.
    Share take(Tenant tenant, std::uint64_t amount) {
        Counter& held = held_[tenant.index];
        const std::uint64_t reserve = limit_ / 4;
        const std::uint64_t allowed = limit_ + (held + amount <= reserve ? reserve : 0);
        std::uint64_t used = used_;
        do {
            if (used != 0 && used + amount > allowed) return {};
        } while (!used_.compare_exchange_weak(used, used + amount));
        held += amount;
        return Share(*this, held, amount);
    }
    std::uint64_t limit() const { return limit_; }
    std::uint64_t used() const { return used_; }
    std::uint64_t used_by(Tenant tenant) const { return held_[tenant.index]; }

private:
    void give_back(Counter& held, std::uint64_t amount) {
        held -= amount;
        kit::invariant(used_.fetch_sub(amount) >= amount, "a budget gets back no more than it has given");
    }

    const std::uint64_t limit_;
    Counter used_{0};
    std::array<Counter, tenants> held_{};
};

}  // namespace ashlar::base
