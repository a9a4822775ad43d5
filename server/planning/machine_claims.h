// Remembers the machine names that autoscalers have claimed, so that each of them knows what the others are doing.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "ashlar/result.h"
#include "kit/text.h"
#include "server/planning/capacity.h"

namespace ashlar::server {

class MachineClaims {
public:
    /// Replaces the claims of one autoscaler.
    Result<void> replace(const std::string& autoscaler, const std::vector<MachineClaim>& claims, Instant now) {
        std::size_t bytes = 0;
        for (const MachineClaim& claim : claims) bytes += size_of(autoscaler, claim);
        const auto is_obsolete = [&](const Held& one) { return one.autoscaler == autoscaler || one.until <= now; };
        for (const Held& one : held_) bytes += is_obsolete(one) ? 0 : size_of(one.autoscaler, one.claim);
        if (bytes > bytes_max)
            return fail(Code::invalid_request, kit::text("the autoscalers' claims would take ", bytes,
                                                         " bytes, over the limit of ", bytes_max));
        std::erase_if(held_, is_obsolete);
        for (const MachineClaim& claim : claims) held_.push_back({autoscaler, claim, now + claim.lasts});
        return {};
    }

    /// Ends the requests for a machine whose node has joined, which an autoscaler that has stopped cannot do itself.
    void end_requests(const std::string& name) {
        std::erase_if(held_, [&](const Held& one) { return one.claim.is_requested && one.claim.name == name; });
    }

    bool empty() const { return held_.empty(); }
    /// Returns the claims of all other autoscalers, each with the time that it has left.
    std::vector<MachineClaim> of_others(const std::string& autoscaler, Instant now) const {
        std::vector<MachineClaim> out;
        for (const Held& one : held_)
            if (one.autoscaler != autoscaler && now < one.until)
                out.push_back({one.claim.name, one.claim.is_requested, one.until - now});
        return out;
    }

private:
    struct Held {
        std::string autoscaler;
        MachineClaim claim;
        Instant until;
    };
    static constexpr std::size_t bytes_max = 1024 * 1024;
    static std::size_t size_of(const std::string& autoscaler, const MachineClaim& claim) {
        constexpr std::size_t overhead = 128;
        return overhead + autoscaler.size() + claim.name.size();
    }

    std::vector<Held> held_;
};

}  // namespace ashlar::server
