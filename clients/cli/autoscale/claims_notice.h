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
    explicit ClaimsNotice(std::string autoscaler) {
        request_.action = "claims";
        request_.__set_autoscaler(std::move(autoscaler));
        request_.__isset.claims = true;
    }

    const std::string& autoscaler() const { return request_.autoscaler; }
    /// The claims that were sent last.
    const Claims& sent() const { return sent_; }

    /// Returns the request to send to all members, or null if none is due. A node may have restarted, so unchanged
    /// claims are sent again at every poll.
    const thrift::ChangeRingRequest* due(const Claims& claims) {
        if (claims == sent_ && claims == Claims{}) return nullptr;
        sent_ = claims;
        request_.claims.clear();
        for (const std::string& name : claims.requested) add(name, true);
        for (const std::string& name : claims.reserved) add(name, false);
        return &request_;
    }

private:
    /// A claim outlasts the longest command, which goes on running if its autoscaler hangs or is killed, and the time
    /// that a machine usually takes to start.
    static constexpr std::int32_t lasts_s = 15 * 60;

    void add(const std::string& name, bool is_requested) {
        thrift::MachineClaim& claim = request_.claims.emplace_back();
        claim.name = name;
        claim.is_requested = is_requested;
        claim.lasts_s = lasts_s;
    }

    thrift::ChangeRingRequest request_;
    Claims sent_;
};

}  // namespace ashlar::cli::autoscale
