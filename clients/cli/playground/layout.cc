#include "playground/layout.h"

#include <algorithm>

namespace ashlar::cli::play {

namespace json = boost::json;

namespace {

constexpr std::uint16_t usual_port = 7311;  // clients; admin, peers, background and http follow
constexpr std::uint16_t usual_api_port = 7316;

/// "storage_engine.lsm.block_bytes" as objects within objects.
void set(json::object& into, std::string_view name, std::string_view value) {
    auto dot = name.find('.');
    if (dot == std::string_view::npos) {
        into[name] = value;
        return;
    }
    json::value& section = into[name.substr(0, dot)];
    if (!section.is_object()) section = json::object();
    set(section.as_object(), name.substr(dot + 1), value);
}

std::string seeds_of(const Layout& layout) {
    std::string out, last;
    for (const NodePlace& node : layout.nodes) {
        if (node.waits || node.datacentre == last) continue;
        last = node.datacentre;
        out += (out.empty() ? "" : ",") + node.background.text();
    }
    return out;
}

}  // namespace

Layout lay_out(const Playground& wanted, const std::string& directory, const std::string& program,
               const std::function<std::uint16_t()>& port) {
    Layout out{directory, "playground", program, wanted.datacentres, {}};
    for (const auto& [name, value] : wanted.settings) {
        if (name == "cluster.name") out.cluster = value;
    }
    if (wanted.secure) out.keys = directory + "/keys";
    const int founders = wanted.nodes * wanted.datacentres;
    for (int i = 0; i < founders + wanted.waiting * wanted.datacentres; ++i) {
        NodePlace node;
        node.waits = i >= founders;
        const int number = node.waits ? i - founders : i, of = node.waits ? wanted.waiting : wanted.nodes;
        node.name = "n" + std::to_string(i + 1);
        node.datacentre = "dc" + std::to_string(number / of + 1);
        node.rack = "r" + std::to_string(number % of + 1 + (node.waits ? wanted.nodes : 0));
        if (wanted.machines != 0) {
            // One rack, so that it is the machines that keep replicas apart.
            node.rack = "r1";
            node.machine = "m" + std::to_string(i / (wanted.nodes / wanted.machines) + 1);
        }
        std::uint16_t usual = usual_port;
        for (Endpoint* end : {&node.clients, &node.admin, &node.peers, &node.background, &node.http}) {
            end->host = wanted.addresses.empty() ? "127.0.0.1" : wanted.addresses[static_cast<std::size_t>(i)];
            end->port = wanted.addresses.empty() ? port() : usual++;
        }
        node.directory = directory + "/" + node.name;
        node.config = node.directory + "/ashlar.yaml";
        node.log = node.directory + "/ashlard.log";
        out.nodes.push_back(std::move(node));
    }
    return out;
}

void assign_api_ports(Layout& layout, const Playground& wanted, const std::function<std::uint16_t()>& port) {
    const bool is_set = std::ranges::any_of(wanted.settings, [](const auto& one) { return one.first == "listen.api"; });
    // The ports of a kept playground look free while its nodes are stopped.
    const auto is_taken = [&layout](std::uint16_t number) {
        return number != 0 && std::ranges::any_of(layout.nodes, [number](const NodePlace& node) {
                   const auto ends = {node.clients, node.admin, node.peers, node.background, node.http, node.api};
                   return std::ranges::count(ends, number, &Endpoint::port) != 0;
               });
    };
    for (NodePlace& node : layout.nodes) {
        if (wanted.prepare || is_set) {
            node.api = {};
        } else if (node.api.port == 0 && node.clients.port == usual_port) {
            node.api = {node.clients.host, usual_api_port};
        } else if (node.api.port == 0) {
            std::uint16_t number = port();
            while (is_taken(number)) number = port();
            node.api = {node.clients.host, number};
        }
    }
}

std::string config_of(const Layout& layout, const NodePlace& node,
                      const std::vector<std::pair<std::string, std::string>>& settings) {
    json::object tree;
    if (layout.datacentres > 1) set(tree, "replicator.use", "datacentre_aware");
    // An empty listen.api is the default. It is left out because releases before 0.15.0 reject the setting.
    for (const auto& [name, value] : settings)
        if (name != "listen.api" || !value.empty()) set(tree, name, value);
    set(tree, "cluster.name", layout.cluster);
    set(tree, "node.name", node.name);
    set(tree, "node.data_directory", node.directory + "/data");
    set(tree, "node.datacentre", node.datacentre);
    set(tree, "node.rack", node.rack);
    if (!node.machine.empty()) {
        set(tree, "node.machine", node.machine);
        set(tree, "node.machine_nodes", std::to_string(layout.together()));
    }
    set(tree, "listen.clients", node.clients.text());
    set(tree, "listen.admin", node.admin.text());
    set(tree, "listen.http", node.http.text());
    if (node.api.port != 0) set(tree, "listen.api", node.api.text());
    if (!layout.keys.empty()) {
        set(tree, "security.mode", "required");
        set(tree, "security.bundle", layout.keys + "/node-" + node.name + ".pem");
    }
    if (layout.nodes.size() > 1) {
        set(tree, "cluster.seeds", seeds_of(layout));
        if (node.waits)
            set(tree, "cluster.join", "manual");
        else
            set(tree, "cluster.initial_size", std::to_string(layout.founders()));
        set(tree, "listen.peers", node.peers.text());
        set(tree, "listen.background", node.background.text());
    }
    // JSON's objects and strings are YAML's, too.
    std::string out = "# Regenerated at every start. To change a setting, use `ashlar playground --set NAME=VALUE`.\n";
    for (const auto& section : tree) out += std::string(section.key()) + ": " + json::serialize(section.value()) + "\n";
    return out;
}

std::string all_endpoints(const Layout& layout, Endpoint NodePlace::*which) {
    std::string out;
    for (const NodePlace& node : layout.nodes)
        if (!node.waits) out += (out.empty() ? "" : ",") + (node.*which).text();
    return out;
}

std::size_t Layout::founders() const {
    return static_cast<std::size_t>(std::ranges::count(nodes, false, &NodePlace::waits));
}

std::size_t Layout::together() const {
    const std::string& first = nodes.front().machine;
    return first.empty() ? 1 : static_cast<std::size_t>(std::ranges::count(nodes, first, &NodePlace::machine));
}

json::object json_layout(const Layout& layout) {
    json::array nodes;
    for (const NodePlace& node : layout.nodes) {
        nodes.push_back({{"name", node.name},
                         {"datacentre", node.datacentre},
                         {"rack", node.rack},
                         {"clients", node.clients.text()},
                         {"admin", node.admin.text()},
                         {"peers", node.peers.text()},
                         {"background", node.background.text()},
                         {"http", node.http.text()},
                         {"directory", node.directory},
                         {"config", node.config},
                         {"log", node.log},
                         {"command", {layout.program, "--config", node.config}}});
        if (node.api.port != 0) nodes.back().as_object()["api"] = node.api.text();
        if (node.waits) nodes.back().as_object()["waits"] = true;
        if (!node.machine.empty()) nodes.back().as_object()["machine"] = node.machine;
    }
    json::object out = {{"directory", layout.directory},
                        {"cluster", layout.cluster},
                        {"program", layout.program},
                        {"datacentres", layout.datacentres},
                        {"endpoints", all_endpoints(layout, &NodePlace::clients)},
                        {"admin", all_endpoints(layout, &NodePlace::admin)},
                        {"nodes", std::move(nodes)}};
    if (!layout.keys.empty()) out["keys"] = layout.keys;
    return out;
}

std::optional<Layout> parse_layout(const json::value& value) try {
    const json::object& given = value.as_object();
    auto text = [](const json::object& object, const char* name) { return std::string(object.at(name).as_string()); };
    Layout out{text(given, "directory"),
               text(given, "cluster"),
               text(given, "program"),
               static_cast<int>(given.at("datacentres").as_int64()),
               {}};
    if (given.contains("keys")) out.keys = text(given, "keys");
    for (const json::value& one : given.at("nodes").as_array()) {
        const json::object& entry = one.as_object();
        NodePlace node;
        for (auto [name, member] : {std::pair{"name", &NodePlace::name},
                                    {"datacentre", &NodePlace::datacentre},
                                    {"rack", &NodePlace::rack},
                                    {"directory", &NodePlace::directory},
                                    {"config", &NodePlace::config},
                                    {"log", &NodePlace::log}}) {
            node.*member = text(entry, name);
        }
        for (auto [name, member] : {std::pair{"clients", &NodePlace::clients},
                                    {"admin", &NodePlace::admin},
                                    {"peers", &NodePlace::peers},
                                    {"background", &NodePlace::background},
                                    {"http", &NodePlace::http},
                                    {"api", &NodePlace::api}}) {
            const bool is_optional = member == &NodePlace::http || member == &NodePlace::api;
            if (is_optional && !entry.contains(name)) continue;  // older files have no such port
            auto endpoint = parse_endpoints(text(entry, name), 0);
            if (!endpoint) return std::nullopt;
            node.*member = endpoint->front();
        }
        node.waits = entry.contains("waits");
        if (entry.contains("machine")) node.machine = text(entry, "machine");
        if (!entry.contains("http")) node.http = {node.clients.host, 0};
        out.nodes.push_back(std::move(node));
    }
    return out.nodes.empty() ? std::nullopt : std::optional(out);
} catch (const std::exception&) {
    // A member is missing or of another kind: somebody else's file.
    return std::nullopt;
}

}  // namespace ashlar::cli::play
