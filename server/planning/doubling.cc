#include "server/planning/doubling.h"

#include <algorithm>
#include <bit>

#include "balance/cut_ring.h"
#include "kit/equal_claims.h"
#include "kit/text.h"

namespace ashlar::server {
namespace {

/// The most partitions that equal_partitions allows. Such a ring still fits into the cluster metadata while it changes.
constexpr std::size_t doubled_max = 65'536;
/// A plan warns below per_node_least partitions per node, and recommends per_node_advised.
constexpr std::size_t per_node_least = 8, per_node_advised = 32;

bool can_double(const Ring& ring, const Partitioner& partitioner) {
    return kit::has_equal_partitions(ring) && !balance::keeps_order(partitioner);
}

Result<void> check_partition_count(std::size_t now, std::size_t wanted) {
    if (wanted == now) return fail(Code::invalid_request, kit::text("the ring already has ", now, " partitions"));
    if (wanted < now)
        return fail(Code::invalid_request,
                    kit::text("the number of partitions cannot be reduced from ", now, " to ", wanted));
    if (wanted > doubled_max)
        return fail(Code::invalid_request,
                    kit::text("a ring can have at most ", doubled_max, " partitions, not ", wanted));
    if (!std::has_single_bit(wanted))
        return fail(Code::invalid_request, kit::text("the number of partitions must be a power of two, such as ",
                                                     std::bit_ceil(wanted), ", not ", wanted));
    return {};
}

}  // namespace

Result<balance::WantedRing> plan_doubling(const ledger::Agreed& state, std::uint32_t partitions,
                                          const Partitioner& partitioner, const ring::Replicators& replicators) {
    const Error unsupported =
        fail(Code::unsupported,
             "the number of partitions can be changed only with a partitioner such as equal_partitions. With "
             "hash_ring, every node adds its own partitions, and with ordered, plans split key ranges as needed");
    if (!can_double(state.ring, partitioner)) return unsupported;
    if (auto valid = check_partition_count(state.ring.claims.size(), partitions); !valid) return valid.error();
    if (state.move.any())
        return fail(Code::conflict,
                    "the number of partitions cannot change during rebalancing: wait until `ashlar cluster status` "
                    "shows that it has finished");
    balance::WantedRing out;
    out.ring.members = state.ring.members;
    const std::size_t parts = partitions / state.ring.claims.size();
    for (std::size_t i = 0; i < partitions; ++i)
        out.ring.claims.push_back({kit::first_token(i, partitions), state.ring.claims[i / parts].owner});
    // Check that the partitioner keeps the new partitions in its next plan. One that takes the number of partitions
    // from its own settings would undo the doubling and move all data.
    const auto next = partitioner.plan({out.ring.members, &out.ring, {}, balance::neighbours_of(state.tables)});
    if (!next || !std::ranges::equal(next->claims, out.ring.claims, {}, &Claim::first, &Claim::first))
        return unsupported;
    out.replicator = state.replicator;
    out.usual_replicator = replicators.name_of("");
    out.plan = balance::plan_number(state, out);
    return out;
}

std::optional<std::string> few_partitions_warning(const Ring& ring, const Partitioner& partitioner) {
    const auto nodes = static_cast<std::size_t>(
        std::ranges::count_if(ring.members, [](const Member& member) { return member.capacity > 0; }));
    const std::size_t partitions = ring.claims.size();
    if (partitions >= std::min(nodes * per_node_least, doubled_max) || !can_double(ring, partitioner))
        return std::nullopt;
    return kit::text("the ring would have ", partitions, " partitions for ", nodes, " nodes. With fewer than ",
                     per_node_least,
                     " partitions per node, data is spread unevenly: run `ashlar cluster plan --partitions ",
                     std::min(std::bit_ceil(nodes * per_node_advised), doubled_max), "` before you add nodes");
}

}  // namespace ashlar::server
