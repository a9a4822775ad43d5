// Names the plugin that is responsible when the process stops abnormally. Call both functions on the main thread,
// before it starts any other.
#pragma once

#include <string_view>

#include "host/plugins/plugin_registry.h"

namespace ashlar::host {

/// From now on, a crash, an abort or an uncaught exception in a plugin prints the plugin's file to standard error. The
/// plugin is found on the stack, so this works for modules of every revision, and while a module is being loaded.
void name_crashing_plugins();

/// From now on, a violated invariant lists the loaded plugins that are not part of Ashlar, because their results may
/// have caused it. `bundled` lists the others, as "KIND_NAME" separated by spaces.
void name_plugins_at_invariants(const PluginRegistry& registry, std::string_view bundled);

}  // namespace ashlar::host
