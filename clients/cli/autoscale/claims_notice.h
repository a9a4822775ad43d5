// Decides when the autoscaler tells the nodes which machine names it claims. It performs no I/O, and the caller
// supplies the time.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "ashlar_admin_types.h"
#include "autoscale/seen.h"

namespace ashlar::cli::autoscale {

class ClaimsNotice {
public:
    /// `autoscaler` distinguishes this process from other autoscalers.
    ClaimsNotice(std::string autoscaler, std::int64_t look_every_s) : renewed_for_s_(2 * look_every_s + 20) {
        request_.action = "claims";
        request_.__set_autoscaler(std::move(autoscaler));
        request_.__isset.claims = true;
    }

    const std::string& autoscaler() const { return request_.autoscaler; }
    /// The claims that were sent last.
    const Claims& sent() const { return sent_; }

    /// Returns the request to send to all members, or null if none is due. A node may have restarted, so unchanged
    /// claims are sent again at every poll.
    const thrift::ChangeRingRequest* due(const Claims& claims, std::int64_t now) {
        if (claims == sent_ && claims == Claims{}) return nullptr;
        sent_ = claims;
        request_.claims.clear();
        std::erase_if(requested_at_, [&claims](const auto& one) { return !claims.requested.contains(one.first); });
        for (const std::string& name : claims.requested) {
            const std::int64_t since = requested_at_.try_emplace(name, now).first->second;
            add(name, true, std::max(since + starts_within_s - now, renewed_for_s_));
        }
        for (const std::string& name : claims.reserved) add(name, false, reserved_for_s);
        return &request_;
    }

private:
    /// A reservation outlasts the longest remove command, which goes on running if its autoscaler hangs or is killed.
    static constexpr std::int64_t reserved_for_s = 12 * 60;
    /// A request outlasts its autoscaler until the machine is overdue. After that it would only delay its release.
    static constexpr std::int64_t starts_within_s = 15 * 60;

    void add(const std::string& name, bool is_requested, std::int64_t lasts_s) {
        thrift::MachineClaim& claim = request_.claims.emplace_back();
        claim.name = name;
        claim.is_requested = is_requested;
        claim.lasts_s = static_cast<std::int32_t>(lasts_s);
    }

    thrift::ChangeRingRequest request_;
    Claims sent_;
    std::int64_t renewed_for_s_;
    std::map<std::string, std::int64_t> requested_at_;
};

}  // namespace ashlar::cli::autoscale
