// Decides when the autoscaler tells the nodes its targets, so that their status, log and metrics show the advice on
// which it acts. It performs no I/O, and the caller supplies the time.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "ashlar_admin_types.h"

namespace ashlar::cli::autoscale {

class TargetsNotice {
public:
    TargetsNotice(const thrift::CapacityRules& rules, std::int64_t look_every_s, const std::string& autoscaler = {}) {
        request_.__set_autoscaler(autoscaler);
        request_.action = "targets";
        request_.__set_rules(rules);
        request_.__isset.autoscale = true;
        request_.autoscale.lasts_s = static_cast<std::int32_t>(3 * (renew_s + look_every_s));
    }

    /// Returns the request to send to all members, or null if none is due. It is due every minute, because a node may
    /// have restarted, and after each ring change, because one may have joined.
    const thrift::ChangeRingRequest* due(std::int64_t epoch, std::int64_t now) {
        if (epoch == epoch_ && now < again_at_) return nullptr;
        epoch_ = epoch;
        again_at_ = now + renew_s;
        return &request_;
    }
    /// Returns the request that withdraws the targets, or null if none have been sent. Call this before exiting, so
    /// that they do not hold back an autoscaler with other targets until they expire.
    const thrift::ChangeRingRequest* withdrawal() {
        request_.autoscale.lasts_s = 0;
        return epoch_ ? &request_ : nullptr;
    }

private:
    static constexpr std::int64_t renew_s = 60;

    thrift::ChangeRingRequest request_;
    std::optional<std::int64_t> epoch_;
    std::int64_t again_at_ = 0;
};

}  // namespace ashlar::cli::autoscale
