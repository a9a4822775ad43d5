// Checks that this machine has the node's addresses, and that no other process uses its ports.
#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <fstream>

#include "common/sockets.h"
#include "doctor/doctor.h"

namespace ashlar::cli::doctor {
namespace {

std::string name_of(pid_t process) {
    std::string out;
    std::getline(std::ifstream("/proc/" + std::to_string(process) + "/comm"), out);
    return out;
}

/// Whether the machine has this address, which is tested by binding to it. Host names always pass.
bool is_here(const std::string& host) {
    sockaddr_in v4{};
    sockaddr_in6 v6{};
    v4.sin_family = AF_INET;
    v6.sin6_family = AF_INET6;
    const bool is_v4 = ::inet_pton(AF_INET, host.c_str(), &v4.sin_addr) == 1;
    if (!is_v4 && ::inet_pton(AF_INET6, host.c_str(), &v6.sin6_addr) != 1) return true;
    const int file = ::socket(is_v4 ? AF_INET : AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const auto* address = is_v4 ? reinterpret_cast<const sockaddr*>(&v4) : reinterpret_cast<const sockaddr*>(&v6);
    const bool out = ::bind(file, address, is_v4 ? sizeof v4 : sizeof v6) == 0 || errno != EADDRNOTAVAIL;
    ::close(file);
    return out;
}

/// Returns the consequence of a port being unavailable.
std::string harm_of(const std::string& setting, const NodeSettings& settings) {
    return setting == "listen.http" && settings.values.at(setting).is_default
               ? "The node starts without metrics and health checks."
               : "The node cannot start.";
}

Check check_port(const std::string& setting, const Endpoint& at, const NodeSettings& settings, const Service& service,
                 bool is_serving) {
    Check out{"port " + std::to_string(at.port), setting + " is " + at.text() + ", available"};
    if (!is_here(at.host)) {
        out.measured = setting + " is " + at.text() + ", but this machine does not have that address";
        out.harm = harm_of(setting, settings);
        out.remedy = "run `ip address` to list this machine's addresses, and correct " + setting;
        return out;
    }
    for (const Socket& one : tcp_sockets()) {
        if (one.state != Socket::State::listening || one.local_port != at.port) continue;
        if (one.local != at.host && !is_any(one.local) && !is_any(at.host)) continue;
        const pid_t owner = owner_of(one.inode);
        if ((owner != 0 && owner == service.process) || (owner == 0 && is_serving)) {
            out.measured = setting + " is " + at.text() + ", in use by the node";
            return out;
        }
        const std::string who = owner == 0 ? "another process (run as root to see which)"
                                           : "process " + std::to_string(owner) + " (" + name_of(owner) + ")";
        out.measured = setting + " is " + at.text() + ", already in use by " + who;
        out.harm = harm_of(setting, settings);
        out.remedy = "stop that process, or set " + setting + " to another port";
        return out;
    }
    std::uint16_t free_from = 1024;
    std::ifstream("/proc/sys/net/ipv4/ip_unprivileged_port_start") >> free_from;
    const bool may_have_any =
        service.user == 0 || service.property("AmbientCapabilities").find("cap_net_bind_service") != std::string::npos;
    if (at.port >= free_from || may_have_any) return out;
    out.measured = setting + " is " + at.text() + ", a privileged port that only root can open";
    out.harm = harm_of(setting, settings);
    out.remedy = "set " + setting + " to port " + std::to_string(free_from) + " or higher";
    return out;
}

}  // namespace

void check_ports(const NodeSettings& settings, const Service& service, bool is_serving, Checks& checks) {
    std::vector<std::string> names{"clients", "admin", "http", "api"};
    if (settings.clustered) names.insert(names.end(), {"peers", "background"});
    for (const std::string& name : names)
        if (const Endpoint at = settings.listen(name); at.port != 0)
            checks.push_back(check_port("listen." + name, at, settings, service, is_serving));
}

}  // namespace ashlar::cli::doctor
