// Remembers the targets that autoscalers have sent to this node. Each autoscaler renews its own about once a minute,
// and withdraws them when it exits.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "server/planning/capacity.h"

namespace ashlar::server {

class AutoscalerTargets {
public:
    struct Targets {
        std::string autoscaler;
        CapacityRules rules;
        Instant until;
    };

    /// Records that an autoscaler follows these rules for the time `lasts`. A time of 0 withdraws them.
    void renew(const std::string& autoscaler, const CapacityRules& rules, Instant now, Duration lasts) {
        std::erase_if(all_, [&](const Targets& one) { return one.autoscaler == autoscaler && one.rules == rules; });
        if (lasts.us <= 0) return;
        if (all_.size() == kept_most) all_.erase(all_.begin());
        all_.push_back({autoscaler, rules, now + lasts});
    }
    void expire(Instant now) {
        std::erase_if(all_, [now](const Targets& one) { return one.until <= now; });
    }

    /// Returns the rules that were sent last, or the defaults if no autoscaler is running.
    CapacityRules latest() const { return all_.empty() ? CapacityRules{} : all_.back().rules; }
    const std::vector<Targets>& all() const { return all_; }

private:
    static constexpr std::size_t kept_most = 8;
    std::vector<Targets> all_;  ///< The most recently renewed are last.
};

}  // namespace ashlar::server
