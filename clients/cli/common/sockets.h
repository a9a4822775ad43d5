// Lists the TCP sockets of this machine from /proc/net, which needs no privileges.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <sys/types.h>

namespace ashlar::cli {

struct Socket {
    enum class State { connected, listening, other };
    State state = State::other;
    std::string local;  ///< The local address. IPv4-mapped IPv6 addresses are shown as IPv4.
    std::string remote;
    std::uint16_t local_port = 0;
    std::string inode;  ///< Identifies the socket among a process's open files.
};

std::vector<Socket> tcp_sockets();
/// Returns the process that has the socket open, or 0 if none is found. Only root sees other users' processes.
pid_t owner_of(const std::string& inode);
/// Returns 0 if a port of 127.0.0.1 can be bound, or else the errno. A process that listens there notices nothing.
int probe_loopback_port(std::uint16_t port);

/// Whether a listening address stands for all addresses of the machine.
inline bool is_any(const std::string& host) {
    return host == "0.0.0.0" || host == "::";
}

}  // namespace ashlar::cli
