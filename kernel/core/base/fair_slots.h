// Shares a limited number of request slots between tables.
//
// A table may hold at most nine times as many slots as it leaves free. One busy table therefore gets 90% of the slots,
// several busy tables converge on equal shares as their requests end, and some slots stay free for the other tables.
//
// Source: A. Choudhury and E. Hahne, "Dynamic Queue Length Thresholds for Shared-Memory Packet Switches", IEEE/ACM
// Transactions on Networking, 1998.
#pragma once

#include <cstddef>
#include <cstdint>

#include "ashlar/result.h"
#include "base/table_counters.h"
#include "kit/text.h"

namespace ashlar::base {

class FairSlots {
public:
    void add(TableId table) { ++held_[table]; }
    void remove(TableId table, std::size_t slots = 1) { held_[table] -= static_cast<std::uint32_t>(slots); }

    /// Whether a table may take `more` slots while all tables together use `used`. A table that holds no slots may take
    /// all free slots, so that a large batch is not rejected merely for its size.
    bool admits(TableId table, std::size_t more, std::size_t used, std::size_t limit) const {
        if (used + more > limit) return false;
        const std::size_t held = held_[table];
        return held == 0 || held + more <= held_per_free * (limit - used - more + 1);
    }
    /// Returns the error for a request that is rejected because its table holds too many of the node's slots.
    Error refusal(TableId table, View name, std::size_t limit) const {
        return fail(
            Code::overloaded,
            kit::text("table '", name, "' has ", held_[table], " requests in flight, which is its share of the ", limit,
                      " that a node allows (limits.requests_in_flight); try again in a moment"));
    }

private:
    static constexpr std::size_t held_per_free = 9;

    TableCounters<std::uint32_t> held_;
};

}  // namespace ashlar::base
