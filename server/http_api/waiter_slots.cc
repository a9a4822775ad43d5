#include "server/http_api/waiter_slots.h"

#include <utility>

#include "features/feed/refused_waits.h"
#include "kit/text.h"
#include "server/http/http_server.h"

namespace ashlar::server {

Result<std::shared_ptr<Waiter>> WaiterSlots::acquire(const std::string& address, const HttpLimits& limits) {
    const auto is_at_limit = [](std::size_t count, std::size_t limit) { return count >= limit - limit / 8; };
    const auto known = used_by_address_.find(address);
    const std::size_t from_there = known == used_by_address_.end() ? 0 : known->second;
    const bool is_full = is_at_limit(used_, limits.connections);
    if (is_full || is_at_limit(from_there, limits.connections_per_address)) {
        feed::refused_waits(meter_).add();
        return fail(Code::overloaded,
                    kit::text(is_full ? used_ : from_there, " followers", is_full ? "" : " from this address",
                              " are already waiting, and the rest of limits.",
                              is_full ? "connections" : "connections_per_address", " is kept for other requests"));
    }
    ++used_;
    ++used_by_address_[address];
    return std::make_shared<Waiter>(Waiter{address});
}

void WaiterSlots::release(Waiter& waiter) {
    if (!std::exchange(waiter.has_slot, false)) return;
    --used_;
    if (--used_by_address_[waiter.address] == 0) used_by_address_.erase(waiter.address);
}

}  // namespace ashlar::server
