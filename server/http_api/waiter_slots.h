// Limits how many calls of `changes` may wait for a write. A waiting connection is never idle and so cannot be evicted,
// which is why an eighth of the connections is kept for other calls. Use the class only on the event loop.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "ashlar/host.h"
#include "ashlar/result.h"
#include "port/request.h"

namespace ashlar::server {

struct HttpLimits;

/// A call that is waiting for changes.
struct Waiter {
    std::string address;
    bool has_slot = true;
    bool is_abandoned = false;
    port::Ticket ticket{};
};

class WaiterSlots {
public:
    /// `meter` must outlive this object.
    explicit WaiterSlots(Meter& meter) : meter_(meter) {}

    /// Fails with overloaded if there is no free slot, in total or for this address.
    Result<std::shared_ptr<Waiter>> acquire(const std::string& address, const HttpLimits& limits);
    /// Does nothing if the waiter has already given up its slot.
    void release(Waiter& waiter);

private:
    Meter& meter_;
    std::size_t used_ = 0;
    std::map<std::string, std::size_t> used_by_address_;
};

}  // namespace ashlar::server
