// The TCP sockets of this machine, as the kernel lists them for everybody.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <sys/types.h>

namespace ashlar::cli {

struct Socket {
    enum class State { connected, listening, other };
    State state = State::other;
    std::string local;  ///< an address; one of IPv4 in the form of IPv6 as IPv4
    std::string remote;
    std::uint16_t local_port = 0;
    std::string inode;  ///< by which a process has it open
};

std::vector<Socket> tcp_sockets();
/// The process that has the socket open; 0: only root can tell.
pid_t owner_of(const std::string& inode);
/// Returns 0 if a port of 127.0.0.1 can be bound, or else the errno. A process that listens there notices nothing.
int probe_loopback_port(std::uint16_t port);

/// Whether a listening address stands for all addresses of the machine.
inline bool is_any(const std::string& host) {
    return host == "0.0.0.0" || host == "::";
}

}  // namespace ashlar::cli
