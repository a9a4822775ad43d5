// Determines when a directory was last written, from the modification times of its files. A standalone node uses this
// time as a lower bound for the timestamps of new writes, in case its clock was set back.
//
// Call the function on the main thread at startup, before the node writes anything.
#pragma once

#include <string>

#include "ashlar/types.h"

namespace ashlar::host {

/// Returns the latest modification time of the files in the directory tree, or 0 if it has no readable file.
WallTime last_written(const std::string& directory);

}  // namespace ashlar::host
