#include "machine/node_files.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <filesystem>

#include <boost/json.hpp>

#include "machine/cores.h"

namespace ashlar::cli::machine {
namespace {

constexpr std::uint64_t one_mebibyte = 1 << 20;
constexpr std::uint64_t node_memory_least = 128 * one_mebibyte;
constexpr unsigned last_port = 65'535;

constexpr std::array address_settings{"listen.clients",   "listen.admin",           "listen.http",
                                      "listen.api",       "listen.peers",           "listen.background",
                                      "listen.advertise", "listen.advertise_peers", "listen.advertise_background"};
/// Every run of `machine setup` recomputes these settings and the addresses, so that they follow changes to the shared
/// configuration and to the number of nodes.
constexpr std::array derived_settings{"node.name",     "node.cores",         "node.memory_bytes",
                                      "cluster.seeds", "security.bundle",    "security.certificate",
                                      "security.key",  "security.audit_file"};

/// Returns the distance between the ports of consecutive nodes, which is 10 for the default ports. It does not depend
/// on the number of nodes, so adding a node changes no other node's ports.
unsigned port_step(const InstalledNode& shared) {
    const auto collides = [&shared](unsigned step) {
        for (const char* one : address_settings) {
            for (const char* other : address_settings) {
                const unsigned low = port_of(shared.text(one)), high = port_of(shared.text(other));
                if (low != 0 && high > low && (high - low) % step == 0 && (high - low) / step < nodes_most) return true;
            }
        }
        return false;
    };
    unsigned step = 10;
    while (collides(step)) ++step;
    return step;
}

class MachinePlanner {
public:
    MachinePlanner(const WantedMachine& wanted, const Installed& installed, const Hardware& hardware,
                   const std::string& folder)
        : wanted_(wanted), installed_(installed), shared_(installed.shared), hardware_(hardware), folder_(folder) {
        const unsigned present = installed.nodes.empty() ? 1 : installed.nodes.rbegin()->first;
        count_ = wanted.nodes != 0
                     ? wanted.nodes
                     : std::max(suggested_nodes(hardware.processors.size(), installed.memory_bytes), present);
        has_ring_ = shared_.has_data ||
                    std::ranges::any_of(installed.nodes, [](const auto& node) { return node.second.has_data; });
    }

    Result<MachinePlan> plan() {
        if (auto possible = check(); !possible) return possible.failure();
        const std::string& before = present(1).text("node.machine");
        is_renamed_ = !wanted_.name.empty() && wanted_.name != before;
        out_.name = !wanted_.name.empty() ? wanted_.name : !before.empty() ? before : first_name();
        for (unsigned number = 1; number <= count_; ++number) {
            NodeFile& node = out_.nodes.emplace_back();
            node.number = number;
            keep_own(node);
            identify(node);
            if (auto placed = place(node); !placed) return placed.failure();
            share(node);
        }
        for (NodeFile& node : out_.nodes) connect(node);
        for (const auto& [number, node] : installed_.nodes)
            if (number > count_) out_.removed.push_back(number);
        return std::move(out_);
    }

private:
    /// Returns the node's installed settings and state. Node 1 exists even without a file of its own, in which case it
    /// uses the shared configuration.
    const InstalledNode& present(unsigned number) const {
        static const InstalledNode none;
        const auto found = installed_.nodes.find(number);
        return found != installed_.nodes.end() ? found->second : number == 1 ? shared_ : none;
    }
    std::uint64_t memory_each() const { return installed_.memory_bytes / 10 * 9 / count_; }

    Result<Done> check() const {
        for (const auto& [number, node] : installed_.nodes) {
            if (number <= count_ || !node.has_data) continue;
            return failed("node " + std::to_string(number) + " (" + node.text("node.name") + ") has data in " +
                          node.text("node.data_directory") + ", so the number of nodes cannot be reduced to " +
                          std::to_string(count_) + ". Remove the node from the cluster (ashlar cluster plan --leave " +
                          node.text("node.name") + "), stop it, move that directory away, and run this command again");
        }
        if (count_ > 1 && memory_each() < node_memory_least)
            return failed(std::to_string(count_) + " nodes would have only " +
                          std::to_string(memory_each() / one_mebibyte) +
                          " MiB of memory each, but a node needs at least 128 MiB: use fewer nodes");
        if (count_ > 1 && shared_.text("cluster.seeds").empty() && port_of(shared_.text("listen.background")) == 0)
            return failed(
                "listen.background uses port 0, so the nodes would not be able to find each other: set a fixed port");
        const bool founds = !has_ring_ && shared_.text("cluster.join") == "no";
        if (founds && wanted_.initial_size != 0 && wanted_.initial_size < count_)
            return misused("--initial-size " + std::to_string(wanted_.initial_size) +
                           " is too small: it counts the nodes of all machines, and this machine alone has " +
                           std::to_string(count_));
        return Done{};
    }

    std::string first_name() const {
        const InstalledNode& node = present(1);
        if (!shared_.text("node.name").empty()) return shared_.text("node.name");
        if (!node.stored_name.empty()) return node.stored_name;
        if (!is_renamed_ && !node.own("node.name").empty()) return node.own("node.name");
        return wanted_.name.empty() ? hardware_.host_name : wanted_.name;
    }

    void keep_own(NodeFile& node) const {
        for (const auto& [name, setting] : present(node.number).settings)
            if (setting.is_own) node.settings[name] = setting.text;
        for (const char* name : address_settings) node.settings.erase(name);
        for (const char* name : derived_settings) node.settings.erase(name);
        for (const auto& [name, setting] : shared_.settings)
            if (is_shared_out(setting)) node.settings.erase(name);
    }
    /// Whether the setting is an amount of memory for the whole machine, which must be divided among its nodes.
    static bool is_shared_out(const SettingInForce& setting) { return setting.is_memory && !setting.is_default; }

    void identify(NodeFile& node) const {
        const InstalledNode& before = present(node.number);
        const std::string number = std::to_string(node.number);
        const bool keeps_name = !before.own("node.name").empty() && (before.has_data || !is_renamed_);
        node.name = node.number == 1 ? first_name() : keeps_name ? before.own("node.name") : out_.name + "-n" + number;
        if (node.name != shared_.text("node.name")) node.settings["node.name"] = node.name;
        node.settings["node.machine"] = out_.name;
        node.settings["node.machine_nodes"] = std::to_string(count_);
        if (node.number == 1) return;
        const auto& given = wanted_.directories;
        const std::filesystem::path above =
            given.empty() ? shared_.text("node.data_directory") : given[(node.number - 2) % given.size()];
        node.settings.try_emplace("node.data_directory", (above / ("node-" + number)).string());
        if (const std::filesystem::path audit = shared_.text("security.audit_file"); !audit.empty())
            node.settings["security.audit_file"] =
                (audit.parent_path() / (audit.stem().string() + "-" + number + audit.extension().string())).string();
        if (shared_.text("security.mode") == "off") return;
        // Each node needs its own certificate, because its peers check the name in it.
        const std::string keys = folder_ + "/node-" + node.name;
        if (!shared_.text("security.bundle").empty()) {
            node.settings["security.bundle"] = keys + ".pem";
            return;
        }
        node.settings["security.certificate"] = keys + ".crt";
        node.settings["security.key"] = keys + ".key";
    }

    Result<Done> place(NodeFile& node) const {
        const unsigned shift = port_step(shared_) * (node.number - 1);
        for (const char* name : address_settings) {
            const std::string& address = shared_.text(name);
            const unsigned port = port_of(address);
            if (port == 0 || shift == 0) continue;
            if (port + shift > last_port)
                return failed("node " + std::to_string(node.number) + " would need port " +
                              std::to_string(port + shift) + " for " + name +
                              ": choose a lower port for that setting, or use fewer nodes");
            node.settings[name] = address.substr(0, address.rfind(':') + 1) + std::to_string(port + shift);
        }
        return Done{};
    }

    void share(NodeFile& node) const {
        if (count_ == 1) return;
        if (std::string cores = cores_of(hardware_.processors, node.number - 1, count_); !cores.empty())
            node.settings["node.cores"] = std::move(cores);
        node.settings["node.memory_bytes"] = std::to_string(memory_each() / one_mebibyte) + " MiB";
        for (const auto& [name, setting] : shared_.settings) {
            if (!is_shared_out(setting)) continue;
            const auto all = static_cast<std::uint64_t>(setting.number);
            if (all > 4 * one_mebibyte)
                node.settings[name] = std::to_string(std::max<std::uint64_t>(all / count_ / one_mebibyte, 4)) + " MiB";
        }
    }

    std::string seed_of(const NodeFile& node) const {
        const std::string& told = node.text(installed_, "listen.advertise_background");
        const std::string& address = told.empty() ? node.text(installed_, "listen.background") : told;
        return host_of(address).empty() ? "127.0.0.1:" + std::to_string(port_of(address)) : address;
    }

    /// Sets how the node finds its cluster: it either forms the first ring with the others or waits to be added.
    void connect(NodeFile& node) {
        const InstalledNode& before = present(node.number);
        auto& settings = node.settings;
        const bool is_alone = shared_.text("cluster.seeds").empty();
        if (is_alone && count_ > 1)
            settings["cluster.seeds"] = seed_of(out_.nodes[0]) + "," + seed_of(out_.nodes[1]);
        else if (is_alone && has_ring_ && !before.own("cluster.seeds").empty())
            settings["cluster.seeds"] = before.own("cluster.seeds");
        if (node.text(installed_, "cluster.seeds").empty()) settings.erase("cluster.join");
        if (!has_ring_) settings.erase("cluster.initial_size");
        const bool is_decided =
            node.text(installed_, "cluster.join") != "no" || settings.contains("cluster.initial_size");
        if (!is_decided && has_ring_) {
            // Once a ring exists, make the nodes wait until an operator adds them. Do this for the first node too if it
            // has seeds, so that it cannot form a second ring after losing its disk.
            if (node.number != 1 || settings.contains("cluster.seeds")) settings["cluster.join"] = "manual";
        } else if (!is_decided) {
            const auto machines = static_cast<unsigned>(shared_.settings.at("cluster.initial_size").number);
            out_.initial_size = wanted_.initial_size != 0 ? wanted_.initial_size : machines * count_;
            if (out_.initial_size != machines) settings["cluster.initial_size"] = std::to_string(out_.initial_size);
        }
        out_.waits = out_.waits || (!before.has_data && node.text(installed_, "cluster.join") == "manual");
    }

    const WantedMachine& wanted_;
    const Installed& installed_;
    const InstalledNode& shared_;
    const Hardware& hardware_;
    const std::string& folder_;
    unsigned count_ = 1;
    bool has_ring_ = false;  ///< A node here is or was in a ring, so new nodes must not form another.
    bool is_renamed_ = false;
    MachinePlan out_;
};

}  // namespace

unsigned port_of(const std::string& address) {
    const std::size_t colon = address.rfind(':');
    unsigned out = 0;
    if (colon != std::string::npos) std::from_chars(address.data() + colon + 1, address.data() + address.size(), out);
    return out;
}

std::string host_of(const std::string& address) {
    std::string host = address.substr(0, address.rfind(':'));
    if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
    return host == "0.0.0.0" || host == "::" ? std::string() : host;
}

const std::string& NodeFile::text(const Installed& installed, const std::string& setting) const {
    const auto own = settings.find(setting);
    return own != settings.end() ? own->second : installed.shared.text(setting);
}

std::string NodeFile::written() const {
    std::string out =
        "# Node " + std::to_string(number) +
        " of this machine: overrides for ../ashlar.yaml and ../conf.d, written by `ashlar machine setup`.\n"
        "# Settings that you add here are kept; ports, certificate paths, cores and memory are recomputed each time.\n";
    // A JSON string is also a valid YAML string.
    for (const auto& [setting, value] : settings)
        out += setting + ": " + boost::json::serialize(boost::json::string_view(value)) + "\n";
    return out;
}

unsigned suggested_nodes(std::size_t processors, std::uint64_t memory_bytes) {
    const std::uint64_t fit = std::min<std::uint64_t>((processors + 2) / 4, memory_bytes / (1024 * one_mebibyte));
    return static_cast<unsigned>(std::clamp<std::uint64_t>(fit, 1, nodes_most));
}

Result<MachinePlan> plan_machine(const WantedMachine& wanted, const Installed& installed, const Hardware& hardware,
                                 const std::string& nodes_folder) {
    return MachinePlanner(wanted, installed, hardware, nodes_folder).plan();
}

}  // namespace ashlar::cli::machine
