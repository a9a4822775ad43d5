// An engine that declares own_threads, which the simulator must refuse.
#include <array>

#include "ashlar/plugin.h"
#include "ashlar/storage_engine.h"

namespace {

using namespace ashlar;

constexpr std::array<SettingSpec, 0> settings{};

Result<std::unique_ptr<StorageEngine>> make(Host&, const Settings&) {
    return fail(Code::unsupported, "this engine is not meant to be started");
}

}  // namespace

ASHLAR_PLUGIN(storage_engine, StorageEngine, "threaded", "1.0.0", "Tests the simulator.", own_threads, settings, make)
