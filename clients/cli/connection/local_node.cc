#include "connection/local_node.h"

#include <unistd.h>

#include <optional>
#include <string>
#include <vector>

#include <boost/json.hpp>

#include "common/daemon_program.h"
#include "common/process.h"
#include "common/sockets.h"

namespace ashlar::cli {
namespace {

bool is_missed(const Route& route) {
    return route.is_usual && probe_loopback_port(route.endpoints.front().port) != EADDRINUSE;
}

/// Points the route at the address in the setting listen.NAME, where `name` is "clients" or "admin".
void use_configured_address(const boost::json::value& settings, const std::string& name, Route& route) {
    const boost::json::value* found = settings.as_object().if_contains("listen." + name);
    if (found == nullptr) return;
    auto parsed = parse_endpoints(boost::json::value_to<std::string>(found->at("value")), 0);
    if (parsed && parsed->front().port != 0) route.endpoints = {parsed->front()};
}

/// Returns the settings of the node installed on this machine, from `ashlard --config-json`, or nothing if there is
/// none.
std::optional<boost::json::value> read_settings() {
    if (::access("/etc/ashlar", X_OK) != 0) return std::nullopt;
    std::vector<std::string> command{daemon_program(), "--config-json"};
    Printed printed = run_program(command);
    if (printed.exit != 0) {
        // ashlard rejects a cluster configuration that lacks the advertised addresses. In a container, those addresses
        // are passed only to the running node, so try again with placeholders. Also set the initial cluster size,
        // because one of the seeds may be the node itself.
        command.insert(command.end(), {"--set", "cluster.initial_size=2"});
        for (const char* address : {"advertise", "advertise_peers", "advertise_background"})
            command.insert(command.end(), {"--set", std::string("listen.") + address + "=127.0.0.1:1"});
        printed = run_program(command);
    }
    std::error_code wrong;
    const boost::json::value read = boost::json::parse(printed.out, wrong);
    if (printed.exit != 0 || wrong) return std::nullopt;
    return read.at("settings");
}

}  // namespace

void find_local_node(Common& common) {
    if (!is_missed(common.clients) && !is_missed(common.admin)) return;
    const auto settings = read_settings();
    if (!settings) return;
    if (is_missed(common.clients)) use_configured_address(*settings, "clients", common.clients);
    if (is_missed(common.admin)) use_configured_address(*settings, "admin", common.admin);
}

std::shared_ptr<const TlsKeys> keys_of_local_node() {
    const auto settings = read_settings();
    if (!settings) return nullptr;
    return keys_of_node([&](const std::string& name) {
        const boost::json::value* found = settings->as_object().if_contains(name);
        return found == nullptr ? std::string() : boost::json::value_to<std::string>(found->at("value"));
    });
}

std::shared_ptr<const TlsKeys> keys_of_node(const std::function<std::string(const std::string&)>& setting) {
    // A name without a slash refers to a systemd credential of the service.
    const auto path_in = [&](const char* name) {
        std::string path = setting(name);
        return path.empty() || path.find('/') != std::string::npos ? path : "/run/credentials/ashlard.service/" + path;
    };
    const std::string bundle = path_in("security.bundle");
    using client::KeyPaths;
    const KeyPaths paths = bundle.empty() ? KeyPaths{path_in("security.key"), path_in("security.certificate"),
                                                     path_in("security.authority")}
                                          : KeyPaths{bundle, bundle, bundle};
    if (paths.key.empty()) return nullptr;
    const auto keys = TlsKeys::make(paths, tls_option, true);
    return keys ? *keys : nullptr;
}

}  // namespace ashlar::cli
