#include "host/startup/advertised.h"

#include <chrono>
#include <thread>

#include "host/net/dns_resolver.h"
#include "host/net/own_address.h"
#include "kit/joined.h"
#include "kit/text.h"

namespace ashlar::host {
namespace {

/// The search for this node's address is retried for 20 seconds, during which health checks are still answered.
constexpr int tries = 40;
constexpr std::chrono::milliseconds between_tries{500};

}  // namespace

void find_own_address(Setup& setup, Log& log) {
    const Settings& listen = setup.config.section("listen");
    bool is_needed = false;
    bool takes_six = true;
    const auto look_at = [&](const char* setting, const ListenAddress& port) {
        if (!port.any || !listen.text(setting).empty()) return;
        is_needed = true;
        takes_six = takes_six && port.host != "0.0.0.0";
    };
    look_at("advertise", setup.clients);
    if (setup.clustered) {
        look_at("advertise_peers", setup.peers);
        look_at("advertise_background", setup.background);
    }
    if (!is_needed) return;
    std::vector<std::string> own = machine_addresses();
    if (!takes_six) std::erase_if(own, [](const std::string& one) { return one.find(':') != std::string::npos; });
    if (own.empty()) own.emplace_back("127.0.0.1");
    SeedRoutes routes(own, look_up, address_towards);
    bool is_found = own.size() == 1 || setup.seeds.empty() || routes.find(setup.seeds) || routes.missing().empty();
    for (int n = 1; n < tries && !is_found; ++n) {
        std::this_thread::sleep_for(between_tries);
        is_found = routes.find(setup.seeds) || routes.missing().empty();
    }
    setup.reached_at = routes.best();
    if (!is_found)
        log.write(LogLevel::warn,
                  kit::text("no route to cluster.seeds (", kit::joined(routes.missing()), "): advertising ",
                            setup.reached_at, ", one of the local addresses ", kit::joined(own),
                            ". If that is the wrong address, restart the node, or set listen.advertise, "
                            "listen.advertise_peers and listen.advertise_background"));
    else if (own.size() > 1)
        log.write(LogLevel::info,
                  kit::text("advertising ", setup.reached_at, ", one of the local addresses ", kit::joined(own)));
}

std::string advertised(const Setup& setup, const char* setting, const std::string& bound) {
    const std::string& named = setup.config.section("listen").text(setting);
    if (!named.empty()) return named;
    const auto parsed = parse_address(bound);
    if (!parsed || !parsed->any || setup.reached_at.empty()) return bound;
    return address_text(setup.reached_at, parsed->port);
}

std::string on_host_of(const std::string& advertised, const std::string& bound) {
    const auto parsed = parse_address(bound);
    if (!parsed || !parsed->any) return bound;
    return kit::text(advertised.substr(0, advertised.rfind(':')), ":", parsed->port);
}

}  // namespace ashlar::host
