// Checks the disk of the data directory: its file system, its sync latency and its free space.
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "doctor/block_device.h"
#include "doctor/doctor.h"

namespace ashlar::cli::doctor {
namespace {

namespace files = std::filesystem;
using std::chrono::steady_clock;

struct Mount {
    std::string point, kind, source, options;
};

/// Returns the mount that holds a path, which is the one with the longest matching mount point. If several are equal,
/// the last one hides the others.
Mount mount_of(const std::string& path) {
    std::ifstream mounts("/proc/self/mountinfo");
    Mount out;
    for (std::string line; std::getline(mounts, line);) {
        std::istringstream words(line);
        std::string skipped;
        Mount one;
        std::string word;
        words >> skipped >> skipped >> skipped >> skipped >> one.point >> one.options;
        while (words >> word && word != "-") {
        }
        std::string more;
        words >> one.kind >> one.source >> more;
        one.options += "," + more;
        const bool holds = one.point == "/" || path == one.point || path.starts_with(one.point + "/");
        if (holds && one.point.size() >= out.point.size()) out = one;
    }
    return out;
}

/// Whether the CPU has the flag "hypervisor", which Intel and AMD CPUs report in a virtual machine.
bool is_virtual_machine() {
    std::ifstream processor("/proc/cpuinfo");
    for (std::string line; std::getline(processor, line);)
        if (line.starts_with("flags")) return line.find(" hypervisor") != std::string::npos;
    return false;
}

bool is_on_plates(const std::string& source) {
    struct stat device {};
    if (is_virtual_machine() || ::stat(source.c_str(), &device) != 0 || !S_ISBLK(device.st_mode)) return false;
    return is_rotating("/sys/dev/block/" + std::to_string(major(device.st_rdev)) + ":" +
                       std::to_string(minor(device.st_rdev)));
}

/// Returns the directory or, if it does not exist before the node's first start, its nearest existing ancestor.
std::string nearest_directory(files::path path) {
    std::error_code unknown;
    while (path.has_relative_path() && !files::is_directory(path, unknown)) path = path.parent_path();
    const files::path real = files::canonical(path, unknown);
    return unknown ? path.string() : real.string();
}

struct Syncs {
    std::int64_t median_us = 0;
    std::int64_t slowest_us = 0;
    std::size_t count = 0;
    std::string problem;  ///< Why nothing could be measured.
};

/// Writes and syncs blocks as the node does in its commit log: over preallocated zeros, so that only the block itself
/// has to reach the disk. The file has no name, so it disappears even after a crash.
Syncs measure_syncs(const std::string& directory) {
    constexpr std::size_t block = 4096;
    constexpr std::size_t blocks = 256;
    constexpr auto time_most = std::chrono::seconds(2);
    Syncs out;
    const int file = ::open(directory.c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
    const std::string zeros(block * blocks, '\0');
    if (file < 0 || ::pwrite(file, zeros.data(), zeros.size(), 0) != static_cast<ssize_t>(zeros.size()) ||
        ::fsync(file) != 0) {
        out.problem = std::strerror(errno);
        if (file >= 0) ::close(file);
        return out;
    }
    const std::string text(block, 'x');
    std::vector<std::int64_t> took;
    const auto begun = steady_clock::now();
    for (std::size_t i = 0; i < blocks && steady_clock::now() - begun < time_most; ++i) {
        const auto before = steady_clock::now();
        if (::pwrite(file, text.data(), block, static_cast<off_t>(i * block)) < 0 || ::fdatasync(file) != 0) break;
        took.push_back(std::chrono::duration_cast<std::chrono::microseconds>(steady_clock::now() - before).count());
    }
    ::close(file);
    if (took.empty()) {
        out.problem = std::strerror(errno);
        return out;
    }
    std::sort(took.begin(), took.end());
    out.median_us = took[took.size() / 2];
    out.slowest_us = took.back();
    out.count = took.size();
    return out;
}

bool is_one_of(std::string_view word, std::string_view list) {
    std::istringstream words{std::string(list)};
    for (std::string one; words >> one;)
        if (one == word) return true;
    return false;
}

/// Checks the type and the mount options of the file system.
Check check_kind(const Mount& mount) {
    Check out{
        "file system", mount.kind + " on " + mount.point, {}, "set node.data_directory to a directory on a local disk"};
    std::string options = mount.options;
    std::replace(options.begin(), options.end(), ',', ' ');
    if (is_one_of(mount.kind, "tmpfs ramfs")) {
        out.harm = "The file system is in memory, so a reboot loses all data.";
    } else if (mount.kind == "overlay") {
        out.harm = "The file system is a container's writable layer, so the data is deleted with the container.";
        out.remedy = "mount a volume for node.data_directory";
    } else if (is_one_of(mount.kind, "nfs nfs4 cifs smb3 ceph 9p afs fuse.glusterfs fuse.sshfs")) {
        out.harm =
            "On a network file system, every sync waits for the network, and the node hangs while the file server is "
            "unreachable.";
    } else if (is_one_of("nobarrier", options) || is_one_of("barrier=0", options)) {
        out.harm = "The file system is mounted with nobarrier, so a power failure can lose acknowledged writes.";
        out.remedy = "remove nobarrier from its entry in /etc/fstab and remount it";
    } else {
        out.remedy.clear();
    }
    return out;
}

Check check_syncs(const std::string& directory, const Mount& mount) {
    const Syncs syncs = measure_syncs(directory);
    if (!syncs.problem.empty())
        return {"syncs", "not measured in " + directory + " (" + syncs.problem + "): run this command as root"};
    const bool rotates = is_on_plates(mount.source);
    Check out{"syncs", "median " + std::to_string(syncs.median_us) + " us, slowest " +
                           std::to_string(syncs.slowest_us) + " us, over " + std::to_string(syncs.count) +
                           " syncs in " + directory + (rotates ? " on a rotating disk" : "")};
    // A faster sync than this cannot have reached the disk: a platter turns at most 15,000 times a minute, and the
    // fastest flash memory takes 10 us for a write.
    const std::int64_t possible_us = rotates ? 1000 : 8;
    constexpr std::int64_t slow_us = 20'000;
    // check_kind() has already reported in-memory and network file systems.
    if (!mount.source.starts_with("/dev/")) return out;
    if (syncs.median_us < possible_us) {
        out.harm =
            "Syncs complete faster than this kind of disk allows, so a cache is acknowledging data that is not yet on "
            "disk. Unless the cache is battery-backed, a power failure can lose acknowledged writes.";
        out.remedy = "disable the write cache (sudo hdparm -W 0 " + mount.source +
                     "), or configure the host of this virtual machine to honour flushes";
    } else if (syncs.median_us > slow_us) {
        out.harm =
            "Writes will be slow: with sync.mode: always, each write waits for a sync before it is acknowledged.";
        out.remedy = "put the engine/ subdirectory of node.data_directory on a faster disk, or set sync.mode: interval";
    }
    return out;
}

Check check_space(const NodeSettings& settings, const std::string& directory) {
    constexpr std::uint64_t mib = 1 << 20;
    struct statvfs facts {};
    if (::statvfs(directory.c_str(), &facts) != 0) return {"disk space", std::strerror(errno)};
    const std::uint64_t free = static_cast<std::uint64_t>(facts.f_bavail) * facts.f_frsize;
    const std::uint64_t reserve = settings.disk_reserve_bytes;
    // `little` is the free space below which the node itself warns. See State::little_room() in the storage engine.
    const std::uint64_t size = free + static_cast<std::uint64_t>(facts.f_blocks - facts.f_bfree) * facts.f_frsize;
    const std::uint64_t share = std::min(size / 10, std::uint64_t{100} << 30);
    const std::uint64_t little = std::max(2 * reserve + 64 * mib, reserve + share);
    Check out{"disk space", std::to_string(free / mib) + " of " + std::to_string(size / mib) +
                                " MiB free; writes are refused below " + std::to_string(reserve / mib) + " MiB"};
    if (free >= little) return out;
    out.harm = free < reserve
                   ? "The node refuses writes."
                   : "The disk is nearly full. The node refuses writes once free space falls below the reserve.";
    out.remedy =
        "free up space on the disk that holds " + directory + ", or enlarge it; check with: df -h " + directory;
    return out;
}

}  // namespace

void check_disk(const NodeSettings& settings, Checks& checks) {
    // The commit log is in engine/, which may be a disk of its own.
    const std::string directory = nearest_directory(settings.text("node.data_directory") + "/engine");
    const Mount mount = mount_of(directory);
    checks.push_back(check_kind(mount));
    checks.push_back(check_syncs(directory, mount));
    checks.push_back(check_space(settings, directory));
}

}  // namespace ashlar::cli::doctor
