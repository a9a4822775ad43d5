#include "host/net/own_address.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <memory>
#include <utility>

#include "host/files/descriptor.h"

namespace ashlar::host {
namespace {

/// Formats an address without its IPv6 zone, which means nothing on other machines.
std::string text_of(const sockaddr* address) {
    char out[INET6_ADDRSTRLEN] = "";
    if (address->sa_family == AF_INET)
        ::inet_ntop(AF_INET, &reinterpret_cast<const sockaddr_in*>(address)->sin_addr, out, sizeof out);
    else if (address->sa_family == AF_INET6)
        ::inet_ntop(AF_INET6, &reinterpret_cast<const sockaddr_in6*>(address)->sin6_addr, out, sizeof out);
    return out;
}

bool is_for_others(const ifaddrs& one) {
    if (one.ifa_addr == nullptr || (one.ifa_flags & IFF_UP) == 0 || (one.ifa_flags & IFF_LOOPBACK) != 0) return false;
    if (one.ifa_addr->sa_family != AF_INET6) return one.ifa_addr->sa_family == AF_INET;
    return !IN6_IS_ADDR_LINKLOCAL(&reinterpret_cast<const sockaddr_in6*>(one.ifa_addr)->sin6_addr);
}

std::string host_of(const std::string& seed) {
    std::string out = seed.substr(0, seed.rfind(':'));
    if (out.size() > 2 && out.front() == '[' && out.back() == ']') out = out.substr(1, out.size() - 2);
    return out;
}

}  // namespace

std::vector<std::string> machine_addresses() {
    ifaddrs* all = nullptr;
    if (::getifaddrs(&all) != 0) return {};
    const std::unique_ptr<ifaddrs, void (*)(ifaddrs*)> held(all, ::freeifaddrs);
    std::vector<std::string> out;
    for (const ifaddrs* one = all; one != nullptr; one = one->ifa_next)
        if (is_for_others(*one)) out.push_back(text_of(one->ifa_addr));
    std::stable_partition(out.begin(), out.end(),
                          [](const std::string& address) { return address.find(':') == std::string::npos; });
    return out;
}

std::string address_towards(const std::string& address) {
    addrinfo wish{};
    wish.ai_socktype = SOCK_DGRAM;
    wish.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
    addrinfo* found = nullptr;
    if (::getaddrinfo(address.c_str(), "9", &wish, &found) != 0) return {};
    const std::unique_ptr<addrinfo, void (*)(addrinfo*)> held(found, ::freeaddrinfo);
    // Connecting a datagram socket selects a route without sending anything.
    const FileDescriptor probe(::socket(found->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    if (!probe.is_open()) return {};
    sockaddr_storage own{};
    socklen_t size = sizeof own;
    const bool is_found = ::connect(probe.get(), found->ai_addr, found->ai_addrlen) == 0 &&
                          ::getsockname(probe.get(), reinterpret_cast<sockaddr*>(&own), &size) == 0;
    return is_found ? text_of(reinterpret_cast<const sockaddr*>(&own)) : std::string();
}

ListenAddress supported_listen_address(ListenAddress wanted) {
    if (!wanted.any || wanted.host.find(':') == std::string::npos) return wanted;
    const FileDescriptor probe(::socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0));
    if (!probe.is_open() && errno == EAFNOSUPPORT) wanted.host = "0.0.0.0";
    return wanted;
}

SeedRoutes::SeedRoutes(std::vector<std::string> own, LookUp look_up, Towards towards)
    : own_(std::move(own)), look_up_(std::move(look_up)), towards_(std::move(towards)) {}

bool SeedRoutes::find(const std::vector<std::string>& seeds) {
    leads_.assign(own_.size(), 0);
    is_seed_.assign(own_.size(), false);
    missing_.clear();
    for (const std::string& seed : seeds) {
        const auto addresses = look_up_(host_of(seed));
        std::vector<bool> leads(own_.size(), false);
        bool is_known = false;
        bool is_own = false;
        for (const std::string& there : addresses ? *addresses : std::vector<std::string>()) {
            // A seed that is this node itself is not counted, because it says nothing about routes to other machines.
            if (const auto at = std::ranges::find(own_, there); at != own_.end()) {
                is_seed_[static_cast<std::size_t>(at - own_.begin())] = is_own = true;
                continue;
            }
            if (there.starts_with("127.") || there == "::1") is_own = true;
            const auto from = std::ranges::find(own_, towards_(there));
            if (from != own_.end()) leads[static_cast<std::size_t>(from - own_.begin())] = is_known = true;
        }
        if (!is_known && !is_own) missing_.push_back(seed);
        for (std::size_t i = 0; i < own_.size() && !is_own; ++i) leads_[i] += leads[i] ? 1 : 0;
    }
    return std::ranges::any_of(leads_, [](std::size_t count) { return count != 0; });
}

std::string SeedRoutes::best() const {
    if (own_.empty()) return {};
    const auto most = std::ranges::max_element(leads_);
    if (most != leads_.end() && *most != 0) return own_[static_cast<std::size_t>(most - leads_.begin())];
    const auto self = std::ranges::find(is_seed_, true);
    return own_[self == is_seed_.end() ? 0 : static_cast<std::size_t>(self - is_seed_.begin())];
}

}  // namespace ashlar::host
