#include "server/inspect/shares.h"

#include <algorithm>

#include "kit/clockwise.h"
#include "kit/text.h"

namespace ashlar::server {
namespace {

/// Tokens are counted in bunches of 2^20, so that a million times the whole circle fits 64 bits.
constexpr unsigned bunch = 20;
constexpr std::uint64_t parts_per_million = 1'000'000;

std::uint32_t ppm(std::uint64_t bunches) {
    return static_cast<std::uint32_t>(std::min(bunches * parts_per_million >> (64 - bunch), parts_per_million));
}

}  // namespace

Result<std::vector<Share>> shares_of(tables::Catalogue& catalogue, View table) {
    if (catalogue.ring()->claims.empty())
        return fail(Code::unavailable, "this node has not joined a cluster yet: `ashlar status` shows why");
    const tables::ServedTable* served = catalogue.find(table);
    if (served == nullptr) return fail(Code::not_found, kit::text("there is no table '", table, "'"));
    ring::Placement& placement = *served->placement;
    struct Sum {
        std::uint32_t partitions = 0;
        std::uint64_t claimed = 0, held = 0;
    };
    const Ring& ring = placement.ring();
    const kit::MemberIndex index(ring.members);
    std::vector<Sum> sums(ring.members.size() + 1);
    for (std::size_t i = 0; i < ring.claims.size(); ++i) {
        const TokenRange tokens = ring.range_of(i);
        const std::uint64_t width = (tokens.last >> bunch) - (tokens.first >> bunch) + 1;
        Sum& claimant = sums[index.of(ring.claims[i].owner)];
        ++claimant.partitions;
        claimant.claimed += width;
        for (const NodeId owner : placement.owners(tokens.first)) sums[index.of(owner)].held += width;
    }
    std::vector<Share> out;
    for (const Member& member : ring.members) {
        const Sum& sum = sums[index.of(member.node)];
        out.push_back(Share{member.node, sum.partitions, ppm(sum.claimed), ppm(sum.held)});
    }
    return out;
}

}  // namespace ashlar::server
