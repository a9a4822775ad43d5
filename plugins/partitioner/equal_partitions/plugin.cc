// The descriptor of partitioner/equal_partitions.
#include "ashlar/plugin.h"

#include <array>
#include <bit>
#include <memory>

#include "equal_partitions.h"
#include "kit/text.h"

namespace {

using ashlar::equal_partitions::partitions_max;

constexpr std::array settings{
    ashlar::SettingSpec{
        "partitions", ashlar::SettingType::integer, "1024", 1, partitions_max, nullptr,
        "Number of partitions of a new cluster, which must be a power of two. `ashlar cluster plan --partitions` "
        "doubles it later. With at least 32 partitions per node, the nodes' shares of the ring differ by at most 3 %."},
};

ashlar::Result<std::unique_ptr<ashlar::Partitioner>> make(ashlar::Host&, const ashlar::Settings& given) {
    const auto partitions = static_cast<std::uint32_t>(given.integer("partitions"));
    if (!std::has_single_bit(partitions))
        return ashlar::fail(ashlar::Code::invalid_request,
                            ashlar::kit::text("partitions must be a power of two, not ", partitions));
    return std::unique_ptr<ashlar::Partitioner>(new ashlar::equal_partitions::EqualPartitions(partitions));
}

}  // namespace

ASHLAR_PLUGIN(partitioner, ashlar::Partitioner, "equal_partitions", "1.0.0",
              "Consistent hashing with equal-sized partitions (strategy 3 in the Dynamo paper).",
              ashlar::deterministic | ashlar::cluster_affecting | ashlar::plans_by_ring | ashlar::xxh3_tokens,
              settings, make)
