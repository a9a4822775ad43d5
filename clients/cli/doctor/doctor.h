// The checks of `ashlar doctor`. Each measures one property of this machine and says whether it will harm a node.
//
// The checks change nothing, and use only unnamed temporary files. The node's settings come from ashlard itself.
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
    std::string measured;  ///< The finding, with its numbers.
    std::string harm{};    ///< How the finding harms the node. Empty if the check passed.
    std::string remedy{};  ///< A command to run, or a setting to change.
};
using Checks = std::vector<Check>;

/// The settings that ashlard would run with here.
struct NodeSettings {
    struct Value {
        std::string text;
        std::int64_t number = 0;  ///< A size in bytes or a duration in microseconds.
        bool is_default = false;
    };
    std::map<std::string, Value> values;
    bool clustered = false;
    std::uint64_t descriptors = 0;   ///< The number of file descriptors that the node may need.
    std::uint64_t memory_bytes = 0;  ///< The memory that the node may use.
    std::string memory_remedy = "lower the size of the caches";
    std::uint64_t disk_reserve_bytes = 0;  ///< The free space that the storage engine keeps in reserve.
    /// The memory of the container or machine, which is the limit for a node that is not a systemd service.
    struct MemoryLimit {
        std::uint64_t bytes = 0;  ///< 0 if unknown.
        bool is_of_cgroup = false;
    } memory_limit;
    /// When the node's certificate expires, in seconds since 1970. 0 if it has none.
    std::int64_t certificate_ends = 0;
    std::string certificate_remedy;  ///< Empty unless the certificate expires soon.

    const std::string& text(const std::string& name) const { return values.at(name).text; }
    /// Returns a numeric setting, or 0 if it does not exist, as with the settings of another storage engine.
    std::uint64_t number(const std::string& name) const;
    /// Returns the address of "clients", "admin", "http", "api", "peers" or "background". Port 0 means that the
    /// listener is disabled or picks any free port.
    Endpoint listen(const std::string& port) const;
};

/// The node's systemd service and process, and their resource limits.
struct Service {
    std::map<std::string, std::string> properties;  ///< The properties of the systemd unit, by name.
    unsigned node = 1;                              ///< The node's number on this machine.
    std::string unit = "ashlard";
    bool is_installed = false;  ///< The systemd unit exists.
    uid_t user = 0;             ///< The user that the node runs as.
    gid_t group = 0;
    pid_t process = 0;  ///< 0 if the node is not running or this user cannot see it.
    std::uint64_t descriptors = 0;
    std::uint64_t memory_bytes = 0;  ///< 0 if only the machine's memory limits the service.
    bool may_swap = true;

    const std::string& property(const std::string& name) const;
};

Service read_service(unsigned node = 1);
/// Runs ashlard as the service's user to read the configuration. `file` may be empty. If ashlard rejects the
/// configuration, adds a failed check and returns nothing.
std::optional<NodeSettings> read_settings(const std::string& ashlard, const std::string& file, const Service& service,
                                          Checks& checks);
/// Fills in the process of the node with these settings, and its limits.
void find_process(const NodeSettings& settings, Service& service);

/// Reports whether the service is running and, if it has failed, why.
Check check_service(const Service& service);
/// Whether the node can use its data directory, as the service's user and in its sandbox.
Check check_data_directory(const NodeSettings& settings, const Service& service);
/// Reports whether clients need TLS, and whether the node's certificate expires soon.
Check check_security(const NodeSettings& settings);
Check check_clock();
Check check_descriptors(const NodeSettings& settings, const Service& service);
Check check_memory(const NodeSettings& settings, const Service& service);
Check check_swap(const Service& service);
void check_disk(const NodeSettings& settings, Checks& checks);
/// Checks that the node's ports are free. With `is_serving`, the node is running, so busy ports count as its own.
void check_ports(const NodeSettings& settings, const Service& service, bool is_serving, Checks& checks);
/// Returns true if at least one seed accepted a connection.
bool check_seeds(const NodeSettings& settings, Checks& checks);
/// Reports nodes that are connected to this one but cannot be reached from it.
void check_callers(const NodeSettings& settings, Checks& checks);
/// Checks the other nodes' clocks and liveness, as a running node reports them.
void check_others(const thrift::StatusResponse& status, bool is_seed_reached, Checks& checks);
/// Checks the nodes that share a machine, if there are any.
void check_neighbours(const NodeSettings& settings, const thrift::StatusResponse& status, Checks& checks);

}  // namespace ashlar::cli::doctor
