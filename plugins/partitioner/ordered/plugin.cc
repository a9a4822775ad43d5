// The descriptor of partitioner/ordered.
#include "ashlar/plugin.h"

#include <array>
#include <memory>
#include <string>

#include "ordered.h"

namespace {

constexpr std::array settings{
    ashlar::SettingSpec{
        "initial_ranges", ashlar::SettingType::integer, "1024", 1, 4096, nullptr,
        "Number of key ranges in the initial ring. Choose at least 32 for each node that the cluster will ever have.",
        "claims"},
    ashlar::SettingSpec{"alphabet", ashlar::SettingType::text, "text", 0, 0, "bytes|text|hex|digits",
                        "The characters that keys begin with. The initial ranges divide this alphabet evenly."},
};

ashlar::Result<std::unique_ptr<ashlar::Partitioner>> make(ashlar::Host&, const ashlar::Settings& given) {
    using ashlar::ordered::Alphabet;
    const std::string& name = given.text("alphabet");
    const Alphabet alphabet = name == "hex"      ? Alphabet::hex
                              : name == "digits" ? Alphabet::digits
                              : name == "bytes"  ? Alphabet::bytes
                                                 : Alphabet::text;
    return std::unique_ptr<ashlar::Partitioner>(
        new ashlar::ordered::Ordered(static_cast<std::uint32_t>(given.integer("initial_ranges")), alphabet));
}

}  // namespace

ASHLAR_PLUGIN(partitioner, ashlar::Partitioner, "ordered", "1.0.0",
              "An order-preserving partitioner. Scans return keys in order, but the load may be uneven.",
              ashlar::deterministic | ashlar::cluster_affecting | ashlar::keeps_key_order | ashlar::key_prefix_tokens,
              settings, make)
