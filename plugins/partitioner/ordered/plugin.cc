// The descriptor of partitioner/ordered.
#include "ashlar/plugin.h"

#include <array>
#include <memory>
#include <string>

#include "ordered.h"

namespace {

constexpr std::array settings{
    ashlar::SettingSpec{"initial_ranges", ashlar::SettingType::integer, "1024", 1, 4096, nullptr,
                        "Number of key ranges in the first ring. Choose at least 32 for each node the cluster will "
                        "ever have.",
                        "claims"},
    ashlar::SettingSpec{"alphabet", ashlar::SettingType::text, "text", 0, 0, "bytes|text|hex|digits",
                        "Characters that keys begin with: the initial ranges divide these evenly."},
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
              "Keeps keys in order: scans follow key order, but load may be uneven.",
              ashlar::deterministic | ashlar::cluster_affecting | ashlar::keeps_key_order, settings, make)
