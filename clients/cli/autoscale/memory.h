// Converts the autoscaler's state to and from a text that the nodes keep for the next autoscaler. Performs no I/O.
//
// `now` is a monotonic clock that restarts with the machine, so the text stores wall-clock times instead, using
// `time_of_day`. Both are in seconds.
#pragma once

#include <cstdint>
#include <string>

#include "autoscale/ordered_machines.h"
#include "autoscale/removed_machines.h"

namespace ashlar::cli::autoscale {

struct Memory {
    Orders ordered;
    RemovedMachines::Record removed;
};

/// Returns the state as text, which is empty if there is no state. Machines whose add commands are still running are
/// left out, because those commands end with this autoscaler and the next autoscaler runs them again.
std::string memory_text(const Memory& memory, std::int64_t now, std::int64_t time_of_day);
/// Parses the result of memory_text(). Skips lines that it does not understand, such as those of a later version.
Memory memory_of(const std::string& text, std::int64_t now, std::int64_t time_of_day);

}  // namespace ashlar::cli::autoscale
