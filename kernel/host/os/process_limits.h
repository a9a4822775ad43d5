// Makes the process independent of the state its parent left it in: closed standard descriptors, fatal signals, a low
// limit on open files. Main thread, before anything else.
#pragma once

#include <cstddef>

namespace ashlar::host {

/// Opens /dev/null as each closed standard descriptor. Otherwise a data file could get its number and receive log
/// lines.
void hold_standard_descriptors();

/// Ignores signals that would end or stop the node for no good reason: closed pipes, terminals, file size limits,
/// SIGUSR1 and SIGUSR2.
void ignore_stray_signals();

/// Raises the limit on open files to the hard limit and returns it.
std::size_t raise_descriptor_limit();

/// From now on a crash leaves no memory of this process behind.
void forbid_core_dumps();

}  // namespace ashlar::host
