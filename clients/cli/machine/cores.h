// The processors of this machine, and how they are dealt to its nodes.
#pragma once

#include <string>
#include <vector>

namespace ashlar::cli::machine {

/// Those that this process may use, so ordered that neighbours share most: the threads of a core, then a socket.
/// `root` is where the system's files are; tests have their own.
std::vector<unsigned> processors_here(const std::string& root = "");
std::vector<unsigned> by_nearness(std::vector<unsigned> processors, const std::string& root);

/// node.cores for node `index` of `nodes`, from 0: "0-1,8-9". Empty where there is nothing to deal out. Pure.
std::string cores_of(const std::vector<unsigned>& processors, std::size_t index, std::size_t nodes);

}  // namespace ashlar::cli::machine
