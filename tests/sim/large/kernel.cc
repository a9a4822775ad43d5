#include "large/kernel.h"

#include <algorithm>
#include <utility>

#include "features/attach.h"
#include "kit/text.h"
#include "large/switch.h"

namespace ashlar::sim::large {
namespace {

constexpr const char* partitioner_name = "equal_partitions";
constexpr const char* resolver_name = "dotted_version_vector";
constexpr const char* engine_name = "lsm";
constexpr std::uint32_t seed_nodes = 3;

template <class Contract>
Result<void> make(Made<Contract>& out, PluginKind kind, const std::string& name, Host& host,
                  const std::map<std::string, std::string>& settings = {}) {
    const Descriptor* descriptor = find_plugin(kind, name);
    if (descriptor == nullptr) return fail(Code::not_found, kit::text("there is no plugin '", name, "' of that kind"));
    auto made = make_plugin<Contract>(*descriptor, host, settings);
    if (!made) return made.error();
    out = std::move(*made);
    return {};
}

node::Identity identity_of(const Options& options, std::uint32_t port) {
    const std::uint32_t machine = port / options.nodes_per_machine;
    node::Identity out;
    out.name = node_name(port);
    out.rack = kit::text("rack", machine % options.racks + 1);
    if (options.nodes_per_machine > 1) out.machine = kit::text("machine-", machine);
    out.joins = port >= options.nodes;
    out.expect = out.joins ? 1 : options.nodes;
    out.partitioner = partitioner_name;
    out.engine = engine_name;
    out.replicator = options.replicator;
    out.default_resolver = resolver_name;
    out.resolvers = {resolver_name};
    return out;
}

wire::RosterEntry entry_of(const Options& options, std::uint32_t port, const node::Identity& identity) {
    wire::RosterEntry out;
    out.name = identity.name;
    out.datacentre = identity.datacentre;
    out.rack = identity.rack;
    out.machine = identity.machine;
    if (!out.machine.empty()) out.machine_nodes = options.nodes_per_machine;
    out.link_at = Switch::address(port, port::Channel::link);
    out.background_at = Switch::address(port, port::Channel::background);
    const std::string host = out.link_at.substr(0, out.link_at.find(':'));
    out.clients_at = host + ":7311";
    out.admin_at = host + ":7312";
    out.http_at = host + ":7315";
    if (identity.joins) out.join = wire::JoinMode::manual;
    out.parts = kit::text("partitioner ", partitioner_name, " 1; replicator ", options.replicator, " 1");
    return out;
}

}  // namespace

std::string node_name(std::uint32_t port) {
    return kit::text("node-", port);
}

Kernel::Kernel(std::uint64_t seed) : host_(ledger_disk_, no_joiner_, seed) {}

Result<std::unique_ptr<Kernel>> Kernel::start(const Options& options, std::uint32_t port, Log& log) {
    auto kernel = std::make_unique<Kernel>(SeededRandom(options.seed * 65'536 + port).next());
    for (const char* directory : {"node", "engine"})
        if (auto made = kernel->disk_.make_directory(directory); !made) return made.error();
    if (auto made = kernel->make_plugins(options); !made) return made.error();
    if (auto made = kernel->make_node(options, port, log); !made) return made.error();
    return kernel;
}

Result<void> Kernel::make_plugins(const Options& options) {
    for (const Result<void>& made : {make(partitioner_, PluginKind::partitioner, partitioner_name, host_,
                                          {{"partitions", std::to_string(options.partitions)}}),
                                     make(replicator_, PluginKind::replicator, options.replicator, host_),
                                     make(detector_, PluginKind::failure_detector, options.detector, host_),
                                     make(resolver_, PluginKind::conflict_resolver, resolver_name, host_)})
        if (!made) return made;
    joiner_.emplace(std::map<std::string, ConflictResolver*>{{resolver_name, resolver_.get()}});
    engine_host_.emplace(engine_disk_, *joiner_, host_.random().next());
    // Keep the engine's buffers tiny, because the nodes store no data and all of them share this process's memory.
    return make(engine_, PluginKind::storage_engine, engine_name, *engine_host_,
                {{"memtable_bytes", "64 KiB"}, {"block_cache_bytes", "64 KiB"}});
}

Result<void> Kernel::make_node(const Options& options, std::uint32_t port, Log& log) {
    auto ledger = ledger::Ledger::open(ledger_disk_);
    if (!ledger) return ledger.error();
    ledger_ = std::move(*ledger);
    node::Parts parts;
    parts.identity = identity_of(options, port);
    if (auto prepared = node::prepare(*ledger_, parts.identity, host_.random(), *partitioner_); !prepared)
        return prepared;
    if (auto begun = node::start_incarnation(*ledger_); !begun) return begun;
    parts.partitioner = partitioner_.get();
    parts.partitioner_capabilities = capabilities_of(PluginKind::partitioner, partitioner_name);
    parts.replicator = replicator_.get();
    parts.replicators[options.replicator] = {replicator_.get(), "1", {}};
    static const auto shared_cache = std::make_shared<ring::RingCache>();
    if (options.shares_lists) parts.ring_cache = shared_cache;
    parts.detector = detector_.get();
    parts.resolvers = {{resolver_name, resolver_.get()}};
    parts.resolver_capabilities[resolver_name] = capabilities_of(PluginKind::conflict_resolver, resolver_name);
    parts.default_resolver = resolver_name;
    parts.engine = engine_.get();
    parts.engine_name = engine_name;
    parts.ledger = ledger_.get();
    parts.log = &log;
    parts.meter = &host_.meter();
    parts.random = &host_.random();
    parts.cluster.cluster = parts.identity.cluster;
    for (std::uint32_t seed = 0; seed < std::min(seed_nodes, options.nodes); ++seed)
        parts.cluster.seeds.push_back(Switch::address(seed, port::Channel::background));
    parts.self = entry_of(options, port, parts.identity);
    parts.self.node = sender().node;
    parts.self.incarnation = sender().incarnation;
    node_.emplace(std::move(parts));
    features::attach_all(*node_, nullptr);
    modules_.emplace(*node_);
    return {};
}

}  // namespace ashlar::sim::large
