// The budgets from which the requests of one node reserve memory. The host's memory plan decides their sizes
// (host/startup/memory_plan.h).
//
// The plan provides for an ordinary entry in each of limits.requests_in_flight requests, so such a request reserves
// nothing. A larger value, or a key with many siblings, needs a reservation, and the request fails as overloaded if
// there is no room for it. Any thread may reserve memory.
#pragma once

#include <algorithm>
#include <memory>

#include "ashlar/result.h"
#include "base/budget.h"
#include "port/limits.h"

namespace ashlar::request {

using Reservation = base::Budget::Share;

/// The error for a request that gets no reservation for its value or entry.
inline Error too_many_large_entries() {
    return fail(Code::overloaded, "too many large values or siblings are in use at once: retry later");
}

/// Must be owned by a shared_ptr, because a read on a worker thread may outlive the node.
class MemoryPools : public std::enable_shared_from_this<MemoryPools> {
public:
    /// Every slot for a request keeps about this much memory in any case, so a write of this size reserves none.
    static constexpr std::uint64_t small_write_bytes = 4096;

    explicit MemoryPools(const port::Limits& limits)
        : client_scans(limits.scan_bytes),
          replica_scans(limits.scan_bytes),
          ordinary_bytes_(limits.ordinary_bytes()),
          large_entries_(limits.large_bytes),
          answered_writes_(limits.large_bytes / 4) {}

    bool is_large(std::uint64_t bytes) const { return bytes > ordinary_bytes_; }

    // Each of the following three functions replaces the reservation in `held` if it needs a new one, and returns false
    // if there is no room for that.

    /// Reserves memory for a stored entry that a request has read, or that it is about to replicate.
    [[nodiscard]] bool reserve_entry(Reservation& held, std::uint64_t bytes) {
        return !is_large(bytes) || reserve_large(held, entries, bytes);
    }
    /// Reserves memory for the value of a new write, and for its copy in the entry that the write creates.
    [[nodiscard]] bool reserve_value(Reservation& held, std::uint64_t bytes) {
        return !is_large(2 * bytes) || reserve_large(held, values, 2 * bytes);
    }
    /// Reserves memory for a write whose client has its reply, but which still waits for slow replicas. Such writes
    /// have their own budget, so that a stalled replica does not cause new requests to be rejected.
    [[nodiscard]] bool reserve_answered_write(Reservation& held, std::uint64_t bytes) {
        if (bytes <= small_write_bytes) return true;
        held = answered_writes_.take(values, bytes);
        return held.given();
    }

    /// Returns the sum of all reservations, which is 0 on an idle node.
    std::uint64_t reserved_bytes() const {
        return client_scans.used() + replica_scans.used() + large_entries_.used() + answered_writes_.used();
    }

    /// The pages of scans. The tenants of these two budgets are tables.
    base::Budget client_scans, replica_scans;

private:
    /// The tenants of `large_entries_`. Neither can lock out the other, which matters because a write may need a read.
    static constexpr base::Budget::Tenant entries{std::size_t{0}}, values{std::size_t{1}};

    bool reserve_large(Reservation& held, base::Budget::Tenant tenant, std::uint64_t bytes) {
        held.reset();
        // No reservation counts as more than a quarter of the budget, so each tenant can always get one. An idle node
        // also serves every key, because a request holds at most three reservations at once: its value, the entry
        // that it has gathered, and the entry that a worker thread has just read.
        held = large_entries_.take(tenant, std::min(bytes, large_entries_.limit() / 4));
        return held.given();
    }

    const std::uint64_t ordinary_bytes_;
    base::Budget large_entries_, answered_writes_;
};

}  // namespace ashlar::request
