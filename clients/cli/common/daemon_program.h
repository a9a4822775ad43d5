// Finds the ashlard program, and its running processes.
#pragma once

#include <sys/types.h>

#include <string>

namespace ashlar::cli {

/// Returns `named` unless it is empty, or else the ashlard beside this program (installed or built), or the one in
/// PATH.
std::string daemon_program(const std::string& named = {});
/// Returns the node that has recorded its process ID in a data directory, or 0 if it no longer runs.
pid_t daemon_in(const std::string& directory);

}  // namespace ashlar::cli
