// Supports the plugin descriptors of earlier revisions. Those of revisions 1 to 4 identify their contract by a hash and
// end before Descriptor::resources.
#pragma once

#include <cstddef>

#include "ashlar/plugin.h"

namespace ashlar::host {

inline constexpr std::size_t earlier_descriptor_bytes = offsetof(Descriptor, resources);

/// Copies a descriptor of earlier_descriptor_bytes, and fills in the later fields. The revision is 0 if the hash is
/// unknown. These descriptors do not record the module's C++ ABI, so it is deduced from `symbol_names`, the module's
/// dynamic string table.
Descriptor widen_descriptor(const Descriptor* earlier, View symbol_names);

/// Returns a plugin's capabilities. Modules from before revision 6 could not declare the bits of that revision, so the
/// bundled ones get them from kit/released_plugins.h.
std::uint64_t completed_capabilities(const Descriptor& plugin);

/// Returns the resources that a plugin declares. Storage engines from before revision 5 declare none, so their
/// resources are recognised by the conventional names of their settings.
Resources resources_of(const Descriptor& plugin);

}  // namespace ashlar::host
