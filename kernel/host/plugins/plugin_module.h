// Loads one plugin module and checks its descriptor field by field before using anything else in it.
//
// Main thread, before the first socket. A module that does not match is refused, with every mismatch and both values in
// the message. It stays loaded, since pointers into it may exist, but is never called.
#pragma once

#include <string>
#include <string_view>

#include "ashlar/plugin.h"
#include "ashlar/result.h"

namespace ashlar::host {

/// Such as "storage_engine"; empty for an unknown kind.
std::string_view kind_name(PluginKind kind);
/// PluginKind{0}: no such kind.
PluginKind kind_of(std::string_view name);
inline constexpr PluginKind all_kinds[] = {PluginKind::partitioner, PluginKind::replicator,
                                           PluginKind::failure_detector, PluginKind::conflict_resolver,
                                           PluginKind::storage_engine};

/// Refuses a file or directory that users other than root and this one can change. Links are followed if that holds for
/// them, too, and for the directory of a file that they lead to.
Result<void> check_ownership(const std::string& path, bool is_directory);

/// Loads `path` and returns its descriptor if it is a plugin of this kind and name that this ashlard can run.
/// The result is a copy that has all the fields of the current revision.
Result<const Descriptor*> load_module(const std::string& path, PluginKind kind, const std::string& name);

}  // namespace ashlar::host
