// Where the nodes of a playground are: names, data centres, ports, directories, configurations. The one place that lays
// out a cluster: the verb starts it, tests take theirs from it (--prepare, --json).
//
// lay_out() and the forms are pure; what they name is written by write_layout(). One thread.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include <boost/json.hpp>

#include "connection/connection.h"
#include "playground/options.h"

namespace ashlar::cli::play {

struct NodePlace {
    std::string name, datacentre, rack;
    Endpoint clients, admin, peers, background;
    Endpoint http;                       ///< port 0: the playground was made before nodes had it
    std::string directory, config, log;  ///< absolute
    bool waits = false;                  ///< not in the first ring: it waits to be taken in
    std::string machine = {};            ///< empty: it stands for one of its own
    Endpoint api = {};                   ///< Port 0 means that the playground does not enable the HTTP API.
    bool operator==(const NodePlace&) const = default;
};

struct Layout {
    std::string directory;  ///< absolute
    std::string cluster, program;
    int datacentres = 1;
    std::vector<NodePlace> nodes;  ///< the first data centre's first, and those that wait last
    std::string keys = {};         ///< the folder of `ashlar keys`; empty: without TLS
    bool operator==(const Layout&) const = default;
    /// Nodes of the first ring.
    std::size_t founders() const;
    /// Nodes on each machine.
    std::size_t together() const;
};

/// The table every playground has.
inline constexpr const char* table_name = "playground";

/// `port` gives a free one each time it is called; it is not asked when the nodes have addresses of their own.
Layout lay_out(const Playground& wanted, const std::string& directory, const std::string& program,
               const std::function<std::uint16_t()>& port);

/// Gives each node a port for the HTTP API, unless it already has one. With --prepare, or if --set names listen.api,
/// it removes the ports instead, so that the files also suit releases without that setting.
void assign_api_ports(Layout& layout, const Playground& wanted, const std::function<std::uint16_t()>& port);

/// YAML: what the layout decides, and the settings of every node.
std::string config_of(const Layout& layout, const NodePlace& node,
                      const std::vector<std::pair<std::string, std::string>>& settings);

/// "host:port,host:port", as --endpoints and --admin take them. Those of the first ring.
std::string all_endpoints(const Layout& layout, Endpoint NodePlace::*which);

boost::json::object json_layout(const Layout& layout);
/// What json_layout() gave; nothing of anything else.
std::optional<Layout> parse_layout(const boost::json::value& value);

/// What this program shows its nodes; empty: without TLS.
std::shared_ptr<const TlsKeys> operator_keys(const Layout& layout);

/// Makes the directories, and keys if the layout has any, and writes each node's configuration, the file `env` for a
/// shell, and the layout itself.
Result<Done> write_layout(const Layout& layout, const std::vector<std::pair<std::string, std::string>>& settings);
/// Configurations that somebody has changed since write_layout(). Each gets another name, which is given.
std::vector<std::string> put_edits_aside(const Layout& layout);
/// What write_layout() left in a directory; nothing where there is none.
Result<std::optional<Layout>> read_layout(const std::string& directory);

}  // namespace ashlar::cli::play
