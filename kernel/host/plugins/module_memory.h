// Makes a loaded module independent of its file.
//
// The dynamic linker maps a module from its file, so a command that overwrites the file in place, as cp does, would
// crash the process. Loading a copy instead would hide the module's path from debuggers and from $ORIGIN.
#pragma once

#include <string>

#include "ashlar/result.h"

namespace ashlar::host {

/// Replaces the memory of the module that was loaded from `path` with a copy at the same addresses. Does nothing if no
/// such module is loaded. Call it before the process starts a thread. After a failure, the module is still usable.
Result<void> detach_from_file(const std::string& path);

}  // namespace ashlar::host
