#include "client/addresses.h"

#include <netdb.h>

#include <algorithm>
#include <array>
#include <memory>

#include "client/fault.h"

namespace ashlar::client {
namespace {

bool has_both_families(const std::vector<std::string>& addresses) {
    const auto is_ipv6 = [](const std::string& address) { return address.find(':') != std::string::npos; };
    return std::ranges::any_of(addresses, is_ipv6) && !std::ranges::all_of(addresses, is_ipv6);
}

}  // namespace

std::vector<std::string> resolve(const std::string& host) {
    std::vector<std::string> out;
    addrinfo wish{}, *found = nullptr;
    wish.ai_socktype = SOCK_STREAM;
    if (::getaddrinfo(host.c_str(), nullptr, &wish, &found) == 0) {
        const std::shared_ptr<addrinfo> owner(found, ::freeaddrinfo);
        for (const addrinfo* one = found; one != nullptr; one = one->ai_next) {
            std::array<char, NI_MAXHOST> text{};
            if (::getnameinfo(one->ai_addr, one->ai_addrlen, text.data(), text.size(), nullptr, 0, NI_NUMERICHOST) != 0)
                continue;
            if (std::find(out.begin(), out.end(), text.data()) == out.end()) out.emplace_back(text.data());
        }
    }
    if (out.empty()) throw Fault(Fault::Kind::unreachable, "Could not resolve host");
    return out;
}

std::vector<Endpoint> nodes_at(const Endpoint& named, const std::vector<std::string>& addresses) {
    if (addresses.size() == 1 || (addresses.size() == 2 && has_both_families(addresses)))
        return {{named.host, named.port, addresses}};
    std::vector<Endpoint> out;
    for (const std::string& address : addresses) out.push_back({named.host, named.port, {address}, true});
    return out;
}

std::vector<Endpoint> each_node(const std::vector<Endpoint>& endpoints) {
    std::vector<Endpoint> out;
    for (const Endpoint& named : endpoints) {
        std::vector<std::string> addresses;
        try {
            if (!named.shares_host) addresses = resolve(named.host);
        } catch (const Fault&) {
            // A name that did not resolve is kept, so that the attempt to connect reports the error.
        }
        if (addresses.size() < 2 || has_both_families(addresses))
            out.push_back(named);
        else
            std::ranges::copy(nodes_at(named, addresses), std::back_inserter(out));
    }
    return out;
}

}  // namespace ashlar::client
