#include "playground/free_ports.h"

#include "common/sockets.h"

namespace ashlar::cli::play {
namespace {

constexpr std::uint16_t lowest = 15'000, beyond = 32'000;
constexpr int tries = 10'000;

}  // namespace

std::uint16_t FreePorts::next() {
    std::uniform_int_distribution<std::uint16_t> range(lowest, beyond - 1);
    for (int i = 0; i < tries; ++i) {
        std::uint16_t port = range(chance_);
        if (!given_.contains(port) && probe_loopback_port(port) == 0 && given_.insert(port).second) return port;
    }
    return 0;
}

}  // namespace ashlar::cli::play
