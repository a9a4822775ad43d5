// The descriptor of partitioner/hash_ring.
#include "ashlar/plugin.h"

#include <array>
#include <memory>

#include "hash_ring.h"

namespace {

constexpr std::array settings{
    ashlar::SettingSpec{
        "tokens", ashlar::SettingType::integer, "128", 1, 4096, nullptr,
        "Number of virtual nodes per unit of node.capacity. More tokens spread the data more evenly (within 10 % at "
        "100 tokens, 7 % at 200) but make the ring larger. It is fixed when the ring is first formed."},
};

ashlar::Result<std::unique_ptr<ashlar::Partitioner>> make(ashlar::Host&, const ashlar::Settings& given) {
    return std::unique_ptr<ashlar::Partitioner>(
        new ashlar::hash_ring::HashRing(static_cast<std::uint32_t>(given.integer("tokens"))));
}

}  // namespace

ASHLAR_PLUGIN(partitioner, ashlar::Partitioner, "hash_ring", "1.0.0", "Consistent hashing with random virtual nodes.",
              ashlar::deterministic | ashlar::cluster_affecting | ashlar::plans_by_ring | ashlar::xxh3_tokens,
              settings, make)
