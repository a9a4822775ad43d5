// Lists the CPUs of this machine and divides them among its nodes.
#pragma once

#include <string>
#include <vector>

namespace ashlar::cli::machine {

/// Returns the CPUs that this process may use, sorted by socket and core so that neighbours share the most hardware.
/// `root` is a prefix for /sys, for tests.
std::vector<unsigned> processors_here(const std::string& root = "");
std::vector<unsigned> by_nearness(std::vector<unsigned> processors, const std::string& root);

/// Returns the value of node.cores, such as "0-1,8-9", for node `index` (from 0) of `nodes`. Returns an empty string if
/// the nodes should not be pinned.
std::string cores_of(const std::vector<unsigned>& processors, std::size_t index, std::size_t nodes);

}  // namespace ashlar::cli::machine
