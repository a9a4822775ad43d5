// Decides when the autoscaler tells the nodes which machine names it claims. It performs no I/O, and the caller
// supplies the time.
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

    /// Returns the request to send to all members, or null if none is due. A node may have restarted, so unchanged
    /// claims are sent again: at every poll while a machine is being started or released, and otherwise every minute.
    const thrift::ChangeRingRequest* due(const Claims& claims, std::int64_t now) {
        const bool is_idle = claims.requested.empty() && claims.reserved.empty();
        if (claims == sent_ && is_idle && (claims.kept.empty() || now < again_at_)) return nullptr;
        sent_ = claims;
        again_at_ = now + renew_s;
        request_.claims.clear();
        for (const std::string& name : claims.requested) add(name, true, requested_for_s_);
        for (const std::string& name : claims.reserved) add(name, false, reserved_for_s);
        for (const std::string& name : claims.kept) add(name, false, reserved_for_s);
        return &request_;
    }

private:
    /// A reservation outlasts the longest remove command, which goes on running if its autoscaler hangs or is killed.
    static constexpr std::int32_t reserved_for_s = 12 * 60;
    static constexpr std::int64_t renew_s = 60;

    void add(const std::string& name, bool is_requested, std::int32_t lasts_s) {
        thrift::MachineClaim& claim = request_.claims.emplace_back();
        claim.name = name;
        claim.is_requested = is_requested;
        claim.lasts_s = lasts_s;
    }

    std::int32_t requested_for_s_;
    thrift::ChangeRingRequest request_;
    Claims sent_;
    std::int64_t again_at_ = 0;
};

}  // namespace ashlar::cli::autoscale
