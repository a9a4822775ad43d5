// Limits the memory of the large entries that unfinished requests hold.
//
// limits.requests_in_flight bounds the memory of requests only if each has about one value, but a key with many
// siblings can be a hundred times larger. Such entries together may take Limits::large_bytes. A single value counts as
// large too if limits.entry_bytes has been raised so far that the node lacks the memory for one in every request.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <memory>

#include "ashlar/result.h"
#include "port/limits.h"

namespace ashlar::request {

/// Messages with entries above this size can fill the send queue to a healthy node in one burst.
inline constexpr std::size_t bulky_entry_bytes = 32 * 1024;

/// The error that is sent in place of a bulky response that does not fit into the send queue.
inline Error no_room_for_response() {
    return fail(Code::overloaded, "the replica's send queue is full (limits.peer_queue_bytes): retry later");
}

/// Returns the size of the value for which every request in flight has memory.
inline std::uint64_t affordable_value_bytes(const port::Limits& limits) {
    constexpr std::uint32_t default_bytes = port::Limits{}.entry_bytes;
    // The budget is half of what all requests may hold, unless the node's memory has capped it.
    const bool is_capped = limits.large_bytes < std::uint64_t{limits.requests_in_flight} * limits.entry_bytes / 2;
    return is_capped ? std::min(limits.entry_bytes, default_bytes) : limits.entry_bytes;
}

/// Returns the size above which an entry counts against a budget.
inline std::uint64_t uncounted_bytes(const port::Limits& limits) {
    return std::min(limits.ordinary_bytes(), 2 * affordable_value_bytes(limits));
}

/// Copies share the budget, and any thread may use its own copy.
class LargeEntries {
public:
    /// An entry counts against the budget for as long as this exists.
    using Claim = std::shared_ptr<const void>;

    /// Returns a copy that applies these limits.
    LargeEntries within(const port::Limits& limits) const {
        LargeEntries out = *this;
        out.ordinary_bytes_ = uncounted_bytes(limits);
        out.budget_bytes_ = limits.large_bytes;
        return out;
    }

    /// The last entry may exceed the budget, so that no entry is too large to be read at all.
    Result<Claim> claim(std::uint64_t bytes) const {
        if (bytes <= ordinary_bytes_) return Claim();
        // No entry fills the budget by itself. A read may hold another replica's entry while it waits for the local
        // one, and would otherwise be refused even on an idle node.
        bytes = std::min(bytes, budget_bytes_ - 1);
        const std::uint64_t earlier = used_->fetch_add(bytes, std::memory_order_relaxed);
        Claim claim(nullptr, [used = used_, bytes](const void*) { used->fetch_sub(bytes, std::memory_order_relaxed); });
        if (earlier < budget_bytes_) return claim;
        return fail(Code::overloaded, "too many large values or siblings are in use at once: retry later");
    }

private:
    std::shared_ptr<std::atomic<std::uint64_t>> used_ = std::make_shared<std::atomic<std::uint64_t>>(0);
    std::uint64_t ordinary_bytes_ = 0;
    std::uint64_t budget_bytes_ = 0;
};

}  // namespace ashlar::request
