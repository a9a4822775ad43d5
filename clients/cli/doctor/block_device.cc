#include "doctor/block_device.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>

namespace ashlar::cli::doctor {
namespace {

namespace files = std::filesystem;

/// Recognises the virtual buses of QEMU and the clouds that use it, Xen and Hyper-V.
bool is_virtual(const std::string& path) {
    constexpr std::array buses{"/virtio", "/vbd-", "/vmbus", "/VMBUS"};
    return std::ranges::any_of(buses, [&](const char* bus) { return path.find(bus) != std::string::npos; });
}

/// Whether the disk's vendor is a hypervisor. VMware and others emulate disks on an ordinary bus.
bool is_of_hypervisor(const files::path& disk) {
    constexpr std::array makers{"QEMU", "VMware", "VBOX", "Msft", "Google", "Xen"};
    std::string maker;
    std::ifstream(disk / "device" / "vendor") >> maker;
    return std::ranges::find(makers, maker) != makers.end();
}

}  // namespace

bool is_rotating(const std::string& device) {
    std::error_code unknown;
    files::path disk = files::canonical(device, unknown);
    if (unknown) return false;
    // A partition is in the directory of its disk.
    if (files::exists(disk / "partition", unknown)) disk = disk.parent_path();
    files::directory_iterator parts(disk / "slaves", unknown);
    if (!unknown && parts != files::directory_iterator())
        return std::any_of(parts, {}, [](const auto& part) { return is_rotating(part.path().string()); });
    int rotates = 0;
    std::ifstream(disk / "queue" / "rotational") >> rotates;
    return rotates != 0 && !is_virtual(disk.string()) && !is_of_hypervisor(disk);
}

}  // namespace ashlar::cli::doctor
