// Reads the properties of a disk from sysfs.
#pragma once

#include <string>

namespace ashlar::cli::doctor {

/// Whether the device, given by its directory under /sys/class/block, is a rotating disk. Virtual disks never count,
/// because they claim to rotate regardless of the hardware. A device-mapper device counts if any of its disks does.
bool is_rotating(const std::string& device);

}  // namespace ashlar::cli::doctor
