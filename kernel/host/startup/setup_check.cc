#include "host/startup/setup_check.h"

#include <algorithm>
#include <utility>

#include "ashlar/conflict_resolver.h"
#include "host/config/setting_value.h"
#include "host/net/own_address.h"
#include "host/os/cores.h"
#include "host/plugins/plugin_module.h"
#include "host/security/misplaced_tokens.h"
#include "kit/setting_text.h"
#include "port/request.h"

namespace ashlar::host {
namespace {

std::vector<std::string> split_list(const std::string& text) {
    std::vector<std::string> out;
    for (const View item : kit::comma_parts(text))
        if (!item.empty()) out.emplace_back(item);
    return out;
}

/// Collects errors about settings, one per line.
class SetupCheck {
public:
    explicit SetupCheck(const Config& config) : config_(config) {}
    void against(std::string_view name, std::string_view reason) {
        if (!words_.empty()) words_ += "\n";
        words_ += config_.complaint(name, reason);
    }
    void need(bool holds, std::string_view name, std::string_view reason) {
        if (!holds) against(name, reason);
    }
    const std::string& words() const { return words_; }

private:
    const Config& config_;
    std::string words_;
};

void judge_address(const Config& config, const std::string& which, ListenAddress& out, SetupCheck& judge) {
    const bool is_secured = config.section("security").text("mode") == "required";
    const Settings& listen = config.section("listen");
    auto parsed = parse_address(listen.text(which));
    if (!parsed) return judge.against("listen." + which, parsed.error().detail);
    out = supported_listen_address(*parsed);
    judge.need(
        out.loopback || is_secured || listen.text("insecure_without_tls") == "yes-i-know", "listen." + which,
        kit::text("'", listen.text(which),
                  "' is reachable from other machines, but traffic is neither encrypted nor authenticated: set "
                  "security.mode: required, listen on 127.0.0.1, or set listen.insecure_without_tls: yes-i-know"));
}

/// Checks a name's length, because names are sent between nodes in fields of bounded size.
void judge_name(const Config& config, const char* section, const char* setting, SetupCheck& judge) {
    constexpr std::size_t name_max = 255;
    std::size_t size = config.section(section).text(setting).size();
    std::string name = kit::text(section, ".", setting);
    judge.need(size != 0 || name == "node.name" || name == "node.machine", name, "must not be empty");
    judge.need(size <= name_max, name, kit::text("is longer than ", name_max, " bytes"));
}

void judge_host_port(const std::string& text, std::string_view setting, SetupCheck& judge) {
    constexpr std::size_t address_max = 300;
    std::size_t colon = text.rfind(':');
    judge.need(colon != std::string::npos && colon != 0 && colon + 1 != text.size() && text.size() <= address_max,
               setting, kit::text("'", text, "' is not host:port"));
}

/// Whether the seeds include another node. The list may also contain this node's own address.
bool names_others(const std::vector<std::string>& seeds, const Settings& listen) {
    return std::ranges::any_of(seeds, [&](const std::string& seed) {
        return seed != listen.text("background") && seed != listen.text("advertise_background");
    });
}

void judge_cluster(Setup& setup, SetupCheck& judge) {
    const Config& config = setup.config;
    setup.seeds = split_list(config.section("cluster").text("seeds"));
    for (const std::string& seed : setup.seeds) judge_host_port(seed, "cluster.seeds", judge);
    const bool expects_others = config.section("cluster").integer("initial_size") > 1;
    const std::string& join = config.section("cluster").text("join");
    const bool joins = join != "no";
    judge.need(!joins || names_others(setup.seeds, config.section("listen")), "cluster.join",
               "requires cluster.seeds: set that to the listen.background addresses of some nodes in the cluster");
    judge.need(joins || expects_others || !names_others(setup.seeds, config.section("listen")), "cluster.initial_size",
               "is 1, but cluster.seeds lists other nodes: set it to the number of nodes in the initial ring, with the "
               "same value on every node");
    setup.clustered = !setup.seeds.empty() || expects_others;
    if (!setup.clustered) return;
    judge_address(config, "peers", setup.peers, judge);
    judge_address(config, "background", setup.background, judge);
    const bool is_secured = config.section("security").text("mode") == "required";
    judge.need(join != "auto" || is_secured || (setup.peers.loopback && setup.background.loopback), "cluster.join",
               "auto requires authenticated nodes on addresses other than loopback: set security.mode: required, or "
               "set this to manual and add the node with `ashlar cluster plan --join`");
    const Settings& listen = config.section("listen");
    if (const std::string& peers = listen.text("advertise_peers"); !peers.empty()) {
        // This must be an IP address, because the request transport does not resolve host names.
        auto parsed = parse_address(peers);
        if (!parsed) judge.against("listen.advertise_peers", parsed.error().detail);
    }
    if (const std::string& background = listen.text("advertise_background"); !background.empty())
        judge_host_port(background, "listen.advertise_background", judge);
}

/// Whether two listen addresses overlap, so that the second could not be bound.
bool collide(const ListenAddress& one, const ListenAddress& other) {
    const auto is_six = [](const ListenAddress& at) { return at.host.find(':') != std::string::npos; };
    // The wildcard [::] also covers all IPv4 addresses.
    const bool meet = is_six(one) == is_six(other) || (one.any && is_six(one)) || (other.any && is_six(other));
    return one.port != 0 && one.port == other.port && meet && (one.any || other.any || one.host == other.host);
}

void judge_ports(const Setup& setup, SetupCheck& judge) {
    std::vector<std::pair<const char*, const ListenAddress*>> ports{{"listen.clients", &setup.clients},
                                                                    {"listen.admin", &setup.admin},
                                                                    {"listen.peers", &setup.peers},
                                                                    {"listen.background", &setup.background}};
    if (setup.http && !setup.http_is_default()) ports.emplace_back("listen.http", &*setup.http);
    if (setup.api) ports.emplace_back("listen.api", &*setup.api);
    for (std::size_t i = 1; i < ports.size(); ++i)
        for (std::size_t before = 0; before < i; ++before)
            judge.need(!collide(*ports[i].second, *ports[before].second), ports[i].first,
                       kit::text("port ", ports[i].second->port, " is already used by ", ports[before].first,
                                 ": give each listener its own port"));
}

void judge_plugins(Setup& setup, SetupCheck& judge) {
    const Config& config = setup.config;
    for (PluginKind kind : all_kinds) {
        std::string section(kind_name(kind));
        auto found = setup.registry.find(kind, config.section(section).text("use"));
        if (!found) judge.against(section + ".use", found.error().detail);
    }
    const Settings& resolver = config.section("conflict_resolver");
    setup.resolvers = split_list(resolver.text("load"));
    bool is_loaded = setup.resolvers.empty();
    for (const std::string& name : setup.resolvers) {
        is_loaded = is_loaded || name == resolver.text("use");
        auto found = setup.registry.find(PluginKind::conflict_resolver, name);
        if (!found) judge.against("conflict_resolver.load", found.error().detail);
    }
    judge.need(is_loaded, "conflict_resolver.load",
               kit::text("does not include '", resolver.text("use"), "', the value of conflict_resolver.use"));
    const auto engine = setup.registry.find(PluginKind::storage_engine, config.section("storage_engine").text("use"));
    const auto used = setup.registry.find(PluginKind::conflict_resolver, resolver.text("use"));
    const bool is_serial = used && ((*used)->capabilities & ordered_by_leader) != 0;
    judge.need(!is_serial || !engine || ((*engine)->capabilities & persistent) != 0, "conflict_resolver.use",
               "is serial, which requires a persistent storage engine such as lsm");
    if (setup.resolvers.empty()) setup.resolvers = setup.registry.names(PluginKind::conflict_resolver);
}

/// Runs the checks that need no plugin.
void judge_values(Setup& setup, SetupCheck& judge) {
    const Config& config = setup.config;
    judge_address(config, "clients", setup.clients, judge);
    judge_address(config, "admin", setup.admin, judge);
    const Settings& listen = config.section("listen");
    if (!listen.text("http").empty()) judge_address(config, "http", setup.http.emplace(), judge);
    if (!listen.text("api").empty()) judge_address(config, "api", setup.api.emplace(), judge);
    setup.http_names = split_list(listen.text("http_names"));
    if (!listen.text("advertise").empty()) {
        auto advertised = listen.text("advertise").rfind(':');
        judge.need(advertised != std::string::npos && advertised != 0, "listen.advertise", "is not host:port");
    }
    judge.need(config.section("node").text("data_directory").starts_with("/"), "node.data_directory",
               "must be an absolute path");
    judge_name(config, "node", "name", judge);
    judge_name(config, "node", "datacentre", judge);
    judge_name(config, "node", "rack", judge);
    judge_name(config, "node", "machine", judge);
    judge_name(config, "cluster", "name", judge);
    const Settings& node = config.section("node");
    judge.need(node.integer("machine_nodes") == 1 || !node.text("machine").empty(), "node.machine_nodes",
               "requires node.machine, because otherwise several replicas of a key could be placed on this machine");
    if (const auto cores = parse_cores(node.text("cores")); !cores) judge.against("node.cores", cores.error().detail);
    if (auto window = parse_window(config.section("repair").text("window")); !window)
        judge.against("repair.window", window.error().detail);
    judge.need(!contains_token(config.section("security").text("revoked")), "security.revoked",
               "contains a token instead of its ID: write serial: followed by the ID that `ashlar token list` shows");
    const Settings& limits = config.section("limits");
    judge.need(limits.integer("siblings_warn") <= limits.integer("siblings_refuse"), "limits.siblings_warn",
               "must not exceed limits.siblings_refuse");
    judge.need(limits.duration("request_timeout") <= limits.duration("request_timeout_max"), "limits.request_timeout",
               "must not exceed limits.request_timeout_max");
    judge.need(
        limits.integer("frame_bytes") >= limits.integer("entry_bytes") + limits.integer("context_bytes") + 4096,
        "limits.frame_bytes",
        "is smaller than limits.entry_bytes + limits.context_bytes + 4 KiB, so the largest request would not fit");
}

}  // namespace

std::string check_kernel(Setup& setup) {
    SetupCheck judge(setup.config);
    judge_values(setup, judge);
    judge_cluster(setup, judge);
    judge_ports(setup, judge);
    return judge.words();
}

std::string check_all(Setup& setup) {
    SetupCheck judge(setup.config);
    judge_values(setup, judge);
    judge_cluster(setup, judge);
    judge_ports(setup, judge);
    judge_plugins(setup, judge);
    return judge.words();
}

}  // namespace ashlar::host
