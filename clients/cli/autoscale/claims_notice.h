// Decides when the autoscaler tells the nodes which machine names it claims. It performs no I/O.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "ashlar_admin_types.h"
#include "autoscale/seen.h"

namespace ashlar::cli::autoscale {

class ClaimsNotice {
public:
    /// `autoscaler` distinguishes this process from other autoscalers.
    ClaimsNotice(std::string autoscaler, std::int64_t look_every_s)
        : requested_for_s_(static_cast<std::int32_t>(2 * look_every_s + 20)) {
        request_.action = "claims";
        request_.__set_autoscaler(std::move(autoscaler));
        request_.__isset.claims = true;
    }

    const std::string& autoscaler() const { return request_.autoscaler; }
    /// The claims that were sent last.
    const Claims& sent() const { return sent_; }

    /// Returns the request to send to all members, or null if there is nothing to claim or withdraw. Unchanged claims
    /// are sent again, because a node may have restarted.
    const thrift::ChangeRingRequest* due(const Claims& claims) {
        if (claims == Claims{} && sent_ == Claims{}) return nullptr;
        sent_ = claims;
        request_.claims.clear();
        for (const std::string& name : claims.requested) add(name, true, requested_for_s_);
        for (const std::string& name : claims.reserved) add(name, false, reserved_for_s);
        return &request_;
    }

private:
    /// A reservation outlasts the longest remove command, which goes on running if its autoscaler hangs or is killed.
    static constexpr std::int32_t reserved_for_s = 12 * 60;

    void add(const std::string& name, bool is_requested, std::int32_t lasts_s) {
        thrift::MachineClaim& claim = request_.claims.emplace_back();
        claim.name = name;
        claim.is_requested = is_requested;
        claim.lasts_s = lasts_s;
    }

    std::int32_t requested_for_s_;
    thrift::ChangeRingRequest request_;
    Claims sent_;
};

}  // namespace ashlar::cli::autoscale
