// Reads the service's state and resource limits from systemd.
#include <grp.h>
#include <pwd.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <charconv>
#include <fstream>
#include <sstream>

#include "common/daemon_program.h"
#include "common/process.h"
#include "doctor/doctor.h"

namespace ashlar::cli::doctor {
namespace {

/// Parses a number from a systemd property. Returns 0 for "infinity".
std::uint64_t whole_number(std::string_view text) {
    std::uint64_t out = 0;
    std::from_chars(text.data(), text.data() + text.size(), out);
    return out;
}

std::uint64_t descriptors_of(pid_t process) {
    std::ifstream limits("/proc/" + std::to_string(process) + "/limits");
    constexpr std::string_view wanted = "Max open files";
    for (std::string line; std::getline(limits, line);) {
        std::istringstream words(line.starts_with(wanted) ? line.substr(wanted.size()) : "");
        std::string soft;
        std::string hard;
        if (words >> soft >> hard) return whole_number(hard);
    }
    return 0;
}

void look_up_user(Service& out) {
    const passwd* found = ::getpwnam(out.property("User").c_str());
    if (found == nullptr) return;
    out.user = found->pw_uid;
    out.group = found->pw_gid;
    if (const group* given = ::getgrnam(out.property("Group").c_str())) out.group = given->gr_gid;
}

/// Explains the exit codes with which systemd reports that it could not start the service.
std::string failed_step(std::uint64_t exit) {
    switch (exit) {
        case 200:
            return "its working directory is missing";
        case 203:
            return "its executable is missing or cannot be run";
        case 217:
            return "its user does not exist";
        case 226:
            return "a directory listed in its unit, such as in ReadWritePaths= or BindPaths=, does not exist";
        case 238:
            return "systemd could not create its data directory (StateDirectory=)";
        default:
            return {};
    }
}

std::string why_failed(const Service& service) {
    const std::string& status = service.property("StatusText");
    const std::uint64_t exit = whole_number(service.property("ExecMainStatus"));
    const std::string step = failed_step(exit);
    if (!step.empty()) return step + " (" + std::to_string(exit) + ")";
    const std::string& result = service.property("Result");
    if (result == "oom-kill") return "it ran out of memory (MemoryMax=)";
    if (result == "watchdog") return "it was unresponsive for longer than WatchdogSec=";
    if (result == "start-limit-hit") return "it was restarted too many times" + (status.empty() ? "" : "; " + status);
    return status.empty() ? result + ", exit code " + std::to_string(exit) : status;
}

}  // namespace

const std::string& Service::property(const std::string& name) const {
    static const std::string none;
    const auto found = properties.find(name);
    return found == properties.end() ? none : found->second;
}

Service read_service(unsigned node) {
    Service out;
    out.node = node;
    if (node != 1) out.unit += "@" + std::to_string(node);
    std::istringstream shown(
        run_program(
            {"systemctl", "show",
             "--property=LoadState,ActiveState,SubState,Result,ExecMainStatus,StatusText,User,Group,LimitNOFILE,"
             "MemoryMax,MemorySwapMax,ProtectSystem,ProtectHome,ReadWritePaths,BindPaths,StateDirectory,"
             "AmbientCapabilities",
             out.unit})
            .out);
    for (std::string line; std::getline(shown, line);)
        if (const std::size_t equals = line.find('='); equals != std::string::npos)
            out.properties[line.substr(0, equals)] = line.substr(equals + 1);
    out.user = ::geteuid();
    out.group = ::getegid();
    out.is_installed = out.property("LoadState") == "loaded";
    if (!out.is_installed) return out;
    out.descriptors = whole_number(out.property("LimitNOFILE"));
    out.memory_bytes = whole_number(out.property("MemoryMax"));
    out.may_swap = out.property("MemorySwapMax") != "0";
    look_up_user(out);
    return out;
}

void find_process(const NodeSettings& settings, Service& service) {
    service.process = daemon_in(settings.text("node.data_directory"));
    if (service.process != 0) {
        service.descriptors = descriptors_of(service.process);
        struct stat owner {};
        const std::string process = "/proc/" + std::to_string(service.process);
        if (!service.is_installed && ::stat(process.c_str(), &owner) == 0) {
            service.user = owner.st_uid;
            service.group = owner.st_gid;
        }
    } else if (!service.is_installed) {
        rlimit own{};
        ::getrlimit(RLIMIT_NOFILE, &own);
        service.descriptors = own.rlim_max;
    }
}

Check check_service(const Service& service) {
    const std::string& state = service.property("ActiveState");
    const std::string& status = service.property("StatusText");
    Check out{"service", ""};
    if (!service.is_installed) {
        out.measured = service.process != 0
                           ? "not managed by systemd; the node is running as process " + std::to_string(service.process)
                           : "no systemd service is installed, and no node is running";
    } else if (state == "failed") {
        out.measured = "failed: " + why_failed(service);
        out.harm = "The node is not running.";
        out.remedy = "fix the reported problem (for details: sudo journalctl -u " + service.unit +
                     " -n 50), then run sudo systemctl restart " + service.unit;
    } else if (state == "activating" && service.property("Result") != "success") {
        out.measured = "restarting repeatedly: " + why_failed(service);
        out.harm = "The node is not serving requests.";
        out.remedy = "fix the reported problem; systemd will retry shortly";
    } else if (state == "inactive") {
        out.measured = "installed but stopped; to start it: sudo systemctl start " + service.unit;
    } else {
        out.measured = (state == "active" ? "running" : state) + (status.empty() ? "" : "; " + status);
    }
    return out;
}

}  // namespace ashlar::cli::doctor
