// Reads the configuration from the files, the environment and the command line, validates it, and finds the available
// plugins.
//
// This runs on the main thread before anything else. It finds every error that can be found without the data directory
// or a socket, so --check-config and a start report the same errors, one per line.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "host/config/config.h"
#include "host/config/flags.h"
#include "host/config/limits.h"
#include "host/net/listen_address.h"
#include "host/plugins/plugin_registry.h"
#include "host/startup/memory_plan.h"

namespace ashlar::host {

struct Setup {
    Config config;
    PluginRegistry registry;
    ListenAddress clients{};
    ListenAddress admin{};
    ListenAddress peers{};
    ListenAddress background{};
    std::optional<ListenAddress> http{};    ///< Unset if listen.http is empty, which disables HTTP.
    std::optional<ListenAddress> api{};     ///< Unset if listen.api is empty, which disables the HTTP API.
    std::vector<std::string> http_names{};  ///< The parsed listen.http_names.
    std::vector<std::string> seeds{};       ///< The parsed cluster.seeds.
    bool clustered = false;    ///< Whether there may be other nodes, so that `peers` and `background` are opened.
    std::string reached_at{};  ///< The address to advertise for wildcard ports; see find_own_address().
    std::vector<std::string> resolvers{};  ///< The conflict resolvers to load.
    std::vector<std::string> warnings{};   ///< Warnings for the log.
    MemoryPlan memory{};

    /// Whether listen.http has its default value. If so, the node starts without HTTP when the port is in use.
    bool http_is_default() const { return config.entry("listen.http").origin == "default"; }
    /// Whether other machines can reach at least one port without encryption and authentication.
    bool is_open_to_others() const {
        if (config.section("security").text("mode") == "required") return false;
        return !clients.loopback || !admin.loopback || (http && !http->loopback) || (api && !api->loopback) ||
               (clustered && !(peers.loopback && background.loopback));
    }
};

Result<Setup> read_setup(const Flags& flags);
/// Reads the configuration of a running node again, with the plugins that it has loaded. May be called on any thread.
Result<Setup> read_setup_again(const Flags& flags, const PluginRegistry& registry);
/// Returns the schema of the kernel and of every plugin that was found. `missing` is set to what was omitted, and why.
ConfigSchema whole_schema(const Flags& flags, std::string& missing);
/// Makes the loaded plugins independent of their files, and adds a warning to `setup` where that fails. The plugins of
/// this program's own build tree are left as they are, because profilers find a module's symbols through its file.
void detach_plugins(Setup& setup);
/// Returns the plugins that may decide where keys live: the configured partitioner, and every loaded replicator.
std::vector<const Descriptor*> placing_plugins(const Setup& setup);
const Settings& settings_of(const Setup& setup, const Descriptor& plugin);
/// Returns a setting's value in a form that does not depend on how it was written.
std::string comparable_value(const Settings& settings, const SettingSpec& spec);
/// Turns "1.4.0" into "1".
inline View major_version(View version) {
    return version.substr(0, version.find('.'));
}
/// Lists the names and versions of the plugins that must be the same on all nodes, as one text that nodes can compare.
/// `replicator` is the replicator that the cluster uses. As far as there is room, the text ends with a description of
/// each of the placing_plugins(), such as "replicator/mine version 1, skip '2'", which earlier releases ignore.
std::string cluster_parts(const Setup& setup, const std::string& replicator);
/// Returns the settings of a partitioner or replicator that must be the same on all nodes. The text is empty for a
/// partitioner whose settings the ring itself records.
std::string cluster_settings(const Setup& setup, PluginKind kind, const std::string& name);
/// Returns the settings of both the partitioner and the replicator that must be the same on all nodes.
std::string cluster_settings(const Setup& setup, const std::string& replicator);

}  // namespace ashlar::host
