// Wraps a partitioner plugin, and turns an invalid ring into an error that names the plugin.
//
// The core relies on every ring being valid, and would otherwise store this one and then stop at an invariant.
#pragma once

#include <algorithm>
#include <functional>
#include <string>
#include <utility>

#include "ashlar/partitioner.h"
#include "kit/text.h"

namespace ashlar::host {

class CheckedPartitioner final : public Partitioner {
public:
    CheckedPartitioner(const Partitioner& partitioner, std::string name)
        : partitioner_(partitioner), name_(std::move(name)) {}

    Token token(View key) const noexcept override { return partitioner_.token(key); }
    Result<Ring> plan(const PlanRequest& request) const noexcept override {
        Result<Ring> ring = partitioner_.plan(request);
        const View flaw = ring ? flaw_of(*ring, request) : View();
        if (flaw.empty()) return ring;
        return fail(Code::unsupported, kit::text("the partitioner ", name_, " returned an invalid ring: ", flaw,
                                                 ". Report this to the plugin's author"));
    }

private:
    static View flaw_of(const Ring& ring, const PlanRequest& request) {
        if (ring.claims.empty()) return "it has no partitions";
        if (ring.claims.front().first != 0) return "its first partition does not begin at token 0";
        if (std::ranges::adjacent_find(ring.claims, std::greater_equal<>(), &Claim::first) != ring.claims.end())
            return "its partitions are not in ascending order";
        for (const Claim& claim : ring.claims)
            if (!std::ranges::binary_search(request.members, claim.owner, {}, &Member::node))
                return "a partition is assigned to a node that is not a member";
        if (request.current == nullptr && ring.epoch.value != 1) return "the epoch of a first ring must be 1";
        return {};
    }

    const Partitioner& partitioner_;
    const std::string name_;
};

}  // namespace ashlar::host
