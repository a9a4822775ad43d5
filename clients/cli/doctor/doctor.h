// What `ashlar doctor` looks at: each check measures one thing of this machine, and says whether it will hurt a node.
//
// Nothing is changed: a check that needs a file takes one without a name. The settings come from ashlard itself.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "AshlarAdmin.h"
#include "connection/library.h"

namespace ashlar::cli::doctor {

struct Check {
    std::string name;
    std::string measured;  ///< with its numbers
    std::string harm{};    ///< why it hurts; empty: it does not
    std::string remedy{};  ///< a command, or what to change
};
using Checks = std::vector<Check>;

/// The settings that ashlard would run with here.
struct NodeSettings {
    struct Value {
        std::string text;
        std::int64_t number = 0;  ///< of a size in bytes, of a time in microseconds
        bool is_default = false;
    };
    std::map<std::string, Value> values;
    bool clustered = false;
    std::uint64_t descriptors = 0;   ///< that it may need
    std::uint64_t memory_bytes = 0;  ///< that it may take
    std::string memory_remedy = "lower the size of the caches";
    std::uint64_t disk_reserve_bytes = 0;  ///< of its storage engine
    /// For a node that is no service: of this container, or of the machine.
    struct MemoryLimit {
        std::uint64_t bytes = 0;  ///< 0: not known
        bool is_of_cgroup = false;
    } memory_limit;
    std::int64_t certificate_ends = 0;  ///< that of the node, in seconds since 1970; 0: it has none
    std::string certificate_remedy;     ///< empty: it holds for long enough

    const std::string& text(const std::string& name) const { return values.at(name).text; }
    /// 0: no such setting, as of another storage engine.
    std::uint64_t number(const std::string& name) const;
    /// Where the node listens: "clients", "admin", "http", "peers" or "background". Port 0: nowhere, or anywhere.
    Endpoint listen(const std::string& port) const;
};

/// What the system allows the service, and the process of the node.
struct Service {
    std::map<std::string, std::string> properties;  ///< of systemd's unit, by their names there
    unsigned node = 1;                              ///< which of this machine's
    std::string unit = "ashlard";
    bool is_installed = false;  ///< as a unit of systemd
    uid_t user = 0;             ///< as whom the node runs
    gid_t group = 0;
    pid_t process = 0;  ///< 0: it does not run, or only root can tell
    std::uint64_t descriptors = 0;
    std::uint64_t memory_bytes = 0;  ///< 0: no limit but the machine's
    bool may_swap = true;

    const std::string& property(const std::string& name) const;
};

Service read_service(unsigned node = 1);
/// Runs ashlard on the configuration, as the service's user; `file` may be empty. A configuration it refuses is a check
/// of its own, and there are no settings then.
std::optional<NodeSettings> read_settings(const std::string& ashlard, const std::string& file, const Service& service,
                                          Checks& checks);
/// Of the node with these settings, and what it may use.
void find_process(const NodeSettings& settings, Service& service);

/// Whether it runs, and why not.
Check check_service(const Service& service);
/// Whether the node can use its data directory, as the service's user and in its sandbox.
Check check_data_directory(const NodeSettings& settings, const Service& service);
/// How clients connect, and whether the node's certificate ends soon.
Check check_security(const NodeSettings& settings);
Check check_clock();
Check check_descriptors(const NodeSettings& settings, const Service& service);
Check check_memory(const NodeSettings& settings, const Service& service);
Check check_swap(const Service& service);
void check_disk(const NodeSettings& settings, Checks& checks);
/// `is_serving`: the node answers on its admin port, so that ports in use are its own.
void check_ports(const NodeSettings& settings, const Service& service, bool is_serving, Checks& checks);
/// True: at least one seed took a connection.
bool check_seeds(const NodeSettings& settings, Checks& checks);
/// Nodes that are connected to this one, and cannot be reached from it.
void check_callers(const NodeSettings& settings, Checks& checks);
/// What a running node knows of the others.
void check_others(const thrift::StatusResponse& status, bool is_seed_reached, Checks& checks);
/// And of those that share a machine. Nothing where none do.
void check_neighbours(const NodeSettings& settings, const thrift::StatusResponse& status, Checks& checks);

}  // namespace ashlar::cli::doctor
