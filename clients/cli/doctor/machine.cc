// Checks the machine's clock, file descriptor limit, memory and swap.
#include <sys/timex.h>
#include <unistd.h>

#include <cmath>
#include <cstdlib>
#include <fstream>
#include <sstream>

#include "common/process.h"
#include "doctor/doctor.h"

namespace ashlar::cli::doctor {
namespace {

constexpr std::uint64_t mib = 1 << 20;

std::string mebibytes(std::uint64_t bytes) {
    return std::to_string(bytes / mib) + " MiB";
}

/// Returns the instructions for adding a line to the unit's override file.
std::string unit_setting(const std::string& line) {
    return "run sudo systemctl edit ashlard, add the lines [Service] and " + line + ", then restart the service";
}

std::uint64_t swap_bytes() {
    std::ifstream swaps("/proc/swaps");
    std::string line;
    std::getline(swaps, line);  // Skips the header.
    std::uint64_t out = 0;
    while (std::getline(swaps, line)) {
        std::istringstream words(line);
        std::string device;
        std::string kind;
        std::uint64_t kib = 0;
        if (words >> device >> kind >> kib) out += kib << 10;
    }
    return out;
}

/// Returns the clock's maximum error in milliseconds, or nothing if chrony is not running or not synchronised.
std::optional<std::int64_t> off_by_chrony() {
    std::istringstream line(run_program({"chronyc", "-c", "tracking"}).out);
    std::vector<std::string> fields;
    for (std::string field; std::getline(line, field, ',');) fields.push_back(field);
    constexpr std::size_t offset = 4, delay = 10, dispersion = 11, leap = 13;
    if (fields.size() <= leap || fields[leap].starts_with("Not synchronised")) return std::nullopt;
    const auto seconds = [&](std::size_t field) { return std::abs(std::strtod(fields[field].c_str(), nullptr)); };
    return std::llround(1000 * (seconds(offset) + seconds(delay) / 2 + seconds(dispersion)));
}

}  // namespace

Check check_clock() {
    timex clock{};
    const bool is_synchronised = ::adjtimex(&clock) >= 0 && (clock.status & STA_UNSYNC) == 0;
    Check out{"clock", "synchronised, at most " + std::to_string(clock.maxerror / 1000) + " ms off"};
    if (is_synchronised) return out;
    // Without the option rtcsync, chrony keeps the clock right but does not mark it as synchronised in the kernel.
    if (const auto off_ms = off_by_chrony()) {
        out.measured = "synchronised by chrony, at most " + std::to_string(*off_ms) + " ms off";
        return out;
    }
    out.measured = "not synchronised, according to the kernel";
    out.harm = "The clock determines when values expire and, with last_write_wins, which write wins.";
    out.remedy = "sudo timedatectl set-ntp true (requires systemd-timesyncd or chrony: sudo apt install chrony)";
    return out;
}

Check check_descriptors(const NodeSettings& settings, const Service& service) {
    Check out{"descriptors", std::to_string(service.descriptors) + " open files allowed, " +
                                 std::to_string(settings.descriptors) + " needed"};
    if (service.descriptors >= settings.descriptors) return out;
    out.harm =
        "The node accepts fewer connections than limits.connections allows and has to reopen SSTables repeatedly.";
    out.remedy = service.is_installed ? unit_setting("LimitNOFILE=" + std::to_string(settings.descriptors))
                                      : "run ulimit -n " + std::to_string(settings.descriptors) +
                                            " before starting the node, or set LimitNOFILE= in the service's unit";
    return out;
}

Check check_memory(const NodeSettings& settings, const Service& service) {
    std::uint64_t allowed =
        static_cast<std::uint64_t>(::sysconf(_SC_PHYS_PAGES)) * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
    const char* whose = "the machine has ";
    if (service.memory_bytes != 0 && service.memory_bytes < allowed) {
        allowed = service.memory_bytes;
        whose = "the service is limited to ";
    } else if (!service.is_installed && settings.memory_limit.is_of_cgroup) {
        allowed = settings.memory_limit.bytes;
        whose = "this container is limited to ";
    }
    if (const std::uint64_t own = settings.number("node.memory_bytes"); own != 0 && own < allowed) {
        allowed = own;
        whose = "node.memory_bytes is ";
    }
    Check out{"memory",
              whose + mebibytes(allowed) + "; the node is configured to use up to " + mebibytes(settings.memory_bytes)};
    if (settings.memory_bytes <= allowed) return out;
    out.harm = "Under load, the node can run out of memory and be killed by the kernel.";
    out.remedy = settings.memory_remedy + (settings.memory_remedy.empty() ? "" : ", or ") + "give the node more memory";
    return out;
}

Check check_swap(const Service& service) {
    const std::uint64_t swap = swap_bytes();
    if (swap == 0) return {"swap", "none"};
    int swappiness = 60;
    std::ifstream("/proc/sys/vm/swappiness") >> swappiness;
    Check out{"swap", mebibytes(swap) + ", vm.swappiness is " + std::to_string(swappiness)};
    if (!service.may_swap) {
        out.measured += ", but the service does not use swap (MemorySwapMax=0)";
        return out;
    }
    constexpr int swappiness_most = 10;  // Higher values swap even while memory is free.
    if (swappiness <= swappiness_most) return out;
    out.harm = "A node that has been swapped out can take seconds to respond, so other nodes consider it down.";
    out.remedy = "echo vm.swappiness=1 | sudo tee /etc/sysctl.d/60-ashlar.conf && sudo sysctl --system";
    return out;
}

}  // namespace ashlar::cli::doctor
