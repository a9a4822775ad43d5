// Finds the ashlard program, and its running processes.
#pragma once

#include <sys/types.h>

#include <string>

namespace ashlar::cli {

/// Returns `named` unless it is empty, or else the ashlard beside this program (installed or built), or the one in
/// PATH.
std::string daemon_program(const std::string& named = {});
/// Returns the process ID of the node that uses a data directory, or 0 if that node is not running.
pid_t daemon_in(const std::string& directory);

}  // namespace ashlar::cli
