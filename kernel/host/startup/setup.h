// Reads the configuration from files, environment and command line, checks it, and finds the plugins it may use.
//
// Main thread, before anything else. Finds all mistakes that can be found without the data directory or a socket, so
// --check-config and a start report the same. Fails with one line per mistake.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "host/config/config.h"
#include "host/config/flags.h"
#include "host/config/limits.h"
#include "host/net/listen_address.h"
#include "host/plugins/plugin_registry.h"

namespace ashlar::host {

struct Setup {
    Config config;
    PluginRegistry registry;
    ListenAddress clients{};
    ListenAddress admin{};
    ListenAddress peers{};
    ListenAddress background{};
    std::optional<ListenAddress> http{};    ///< nothing: metrics and health checks are off
    std::vector<std::string> http_names{};  ///< listen.http_names
    std::vector<std::string> seeds{};       ///< cluster.seeds
    bool clustered = false;                 ///< there may be other nodes: the ports `peers` and `background` are opened
    std::string reached_at{};               ///< own address for others, where a port listens on all; found at the start
    std::vector<std::string> resolvers{};   ///< conflict resolvers to load
    std::vector<std::string> warnings{};    ///< for the log

    /// The port for metrics is used only if it is free: nobody asked for it.
    bool http_is_default() const { return config.entry("listen.http").origin == "default"; }
    /// Other machines can reach at least one port that neither encrypts nor asks who they are.
    bool is_open_to_others() const {
        if (config.section("security").text("mode") == "required") return false;
        return !clients.loopback || !admin.loopback || (http && !http->loopback) ||
               (clustered && !(peers.loopback && background.loopback));
    }
};

Result<Setup> read_setup(const Flags& flags);
/// Reads the configuration of a running node again, with the plugins it has loaded. Any thread.
Result<Setup> read_setup_again(const Flags& flags, const PluginRegistry& registry);
/// The settings of the kernel and of every plugin that was found. `missing` says what is left out and why.
ConfigSchema whole_schema(const Flags& flags, std::string& missing);
/// The plugins in use that must be the same on all nodes of a cluster, with their versions, as one text to compare.
/// `replicator`: the one that the cluster places its keys with.
std::string cluster_parts(const Setup& setup, const std::string& replicator);
/// The settings of such a plugin that must be the same, too: not those that a ring keeps by itself.
std::string cluster_settings(const Setup& setup, PluginKind kind, const std::string& name);
/// The same of the partitioner and the replicator.
std::string cluster_settings(const Setup& setup, const std::string& replicator);

}  // namespace ashlar::host
