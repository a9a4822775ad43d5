#include "bench/servers.h"

#include <algorithm>
#include <fstream>
#include <sstream>

#include <netdb.h>
#include <unistd.h>

#include "common/sockets.h"

namespace ashlar::cli::bench {
namespace {

std::string proc_line(int process, const char* file) {
    std::string out;
    std::getline(std::ifstream("/proc/" + std::to_string(process) + "/" + file), out);
    return out;
}

/// Returns the user and system time of all threads of a process.
double cpu_seconds(int process) {
    const std::string line = proc_line(process, "stat");
    // Skip the program's name, which is in parentheses and may contain spaces.
    std::istringstream words(line.substr(std::min(line.size(), line.rfind(')') + 1)));
    constexpr int words_before = 11;
    std::string skipped;
    for (int i = 0; i < words_before; ++i) words >> skipped;
    double user = 0, system = 0;
    words >> user >> system;
    return (user + system) / static_cast<double>(::sysconf(_SC_CLK_TCK));
}

std::vector<std::string> addresses_of(const std::string& host) {
    std::vector<std::string> out;
    addrinfo* found = nullptr;
    if (::getaddrinfo(host.c_str(), nullptr, nullptr, &found) != 0) return out;
    for (const addrinfo* one = found; one != nullptr; one = one->ai_next) {
        char text[NI_MAXHOST] = {};
        if (::getnameinfo(one->ai_addr, one->ai_addrlen, text, sizeof text, nullptr, 0, NI_NUMERICHOST) == 0)
            out.emplace_back(text);
    }
    ::freeaddrinfo(found);
    return out;
}

}  // namespace

Servers::Servers(const std::vector<Endpoint>& endpoints) {
    const std::vector<Socket> sockets = tcp_sockets();
    const auto is_here = [&](const std::string& address, std::uint16_t port) -> const Socket* {
        for (const Socket& socket : sockets) {
            const bool is_any = socket.local == "0.0.0.0" || socket.local == "::";
            // A socket on the wildcard address matches only if the endpoint's address belongs to this machine.
            const bool is_own = address.starts_with("127.") || address == "::1" ||
                                std::ranges::any_of(sockets, [&](const auto& s) { return s.local == address; });
            if (socket.state == Socket::State::listening && socket.local_port == port &&
                (socket.local == address || (is_any && is_own)))
                return &socket;
        }
        return nullptr;
    };
    for (const Endpoint& endpoint : endpoints) {
        for (const std::string& address : addresses_of(endpoint.host)) {
            const Socket* socket = is_here(address, endpoint.port);
            const int owner = socket == nullptr ? 0 : owner_of(socket->inode);
            if (owner != 0 && std::ranges::find(processes_, owner, &Process::number) == processes_.end())
                processes_.push_back({owner, 0});
        }
    }
}

void Servers::begin() {
    for (Process& process : processes_) process.began_s = cpu_seconds(process.number);
}

std::vector<Server> Servers::used() const {
    std::vector<Server> out;
    for (const Process& process : processes_) {
        const std::string name = proc_line(process.number, "comm");
        if (name.empty()) continue;  // The process has exited, so its CPU time is unknown.
        out.push_back({name + " " + std::to_string(process.number), cpu_seconds(process.number) - process.began_s});
    }
    return out;
}

}  // namespace ashlar::cli::bench
