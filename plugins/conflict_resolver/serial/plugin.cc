// The descriptor of conflict_resolver/serial.
#include "ashlar/plugin.h"

#include <array>
#include <memory>

#include "serial.h"

namespace {

constexpr std::array<ashlar::SettingSpec, 0> settings{};

ashlar::Result<std::unique_ptr<ashlar::ConflictResolver>> make(ashlar::Host&, const ashlar::Settings&) {
    return std::unique_ptr<ashlar::ConflictResolver>(new ashlar::serial::Serial);
}

}  // namespace

// The flag cluster_affecting is omitted, because nodes of 0.6.0 would then reject any peer that has this plugin.
// Instead, a table cannot use this resolver until all members have it.
ASHLAR_PLUGIN(conflict_resolver, ashlar::ConflictResolver, "serial", "1.0.0",
              "Makes a table linearizable and supports compare-and-set. Requires a majority of the replicas.",
              ashlar::deterministic | ashlar::ordered_by_leader, settings, make)
