// Supports plugins that were built for earlier revisions of the plugin interface. In revisions 1 to 4, a plugin's
// descriptor identifies the revision by a hash, and ends before Descriptor::resources.
#pragma once

#include <cstddef>

#include "ashlar/plugin.h"

namespace ashlar::host {

inline constexpr std::size_t earlier_descriptor_bytes = offsetof(Descriptor, resources);

/// Converts a descriptor of revision 1 to 4 to the current layout. Its revision becomes 0 if its hash is unknown. These
/// descriptors do not record the plugin's C++ ABI, so the ABI is deduced from `symbol_names`, the shared library's
/// dynamic string table.
Descriptor widen_descriptor(const Descriptor* earlier, View symbol_names);

/// Returns a plugin's capabilities. A plugin built before revision 6 cannot declare the capabilities which that
/// revision added, so for bundled plugins they are looked up in kit/released_plugins.h.
std::uint64_t completed_capabilities(const Descriptor& plugin);

/// Returns the resources that a plugin declares. Storage engines from before revision 5 declare none, so their
/// resources are recognised by the conventional names of their settings.
Resources resources_of(const Descriptor& plugin);

}  // namespace ashlar::host
