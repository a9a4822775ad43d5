#include "host/startup/plugin_set.h"

#include "host/plugins/plugin_module.h"
#include "kit/text.h"

namespace ashlar::host {
namespace {

/// Prefixes a plugin's error about a setting with the place where the setting was set, which the plugin does not know.
Error with_place(const Config& config, const std::string& section, Error error) {
    if (error.code != Code::invalid_request) return error;
    for (const Config::Entry& entry : config.entries()) {
        if (entry.origin == "default" || !entry.name.starts_with(section + ".")) continue;
        if (error.detail.find(entry.name.substr(section.size() + 1)) != std::string::npos)
            return fail(error.code, config.complaint(entry.name, error.detail));
    }
    return error;
}

}  // namespace

template <class Contract>
Result<PluginInstance<Contract>> PluginSet::make_one(PluginKind kind, const std::string& name, Disk* disk) {
    auto descriptor = setup_.registry.find(kind, name);
    if (!descriptor) return descriptor.error();
    std::string section = kit::text(kind_name(kind), ".", name);
    auto world = std::make_unique<PluginHost>(log_, section, meter_, seeds_.next(), disk,
                                              disk != nullptr ? joiner_.get() : nullptr);
    auto made = PluginInstance<Contract>::make(**descriptor, std::move(world), setup_.config.section(section));
    if (!made) return with_place(setup_.config, section, made.error());
    return made;
}

Result<std::unique_ptr<PluginSet>> PluginSet::make(const Setup& setup, Log& log, Meter& meter, Random& seeds) {
    std::unique_ptr<PluginSet> set(new PluginSet(setup, log, meter, seeds));
    if (auto made = set->make_policies(); !made) return made.error();
    return set;
}

Result<void> PluginSet::make_policies() {
    auto used = [&](const char* kind) { return setup_.config.section(kind).text("use"); };
    auto partitioner = make_one<Partitioner>(PluginKind::partitioner, used("partitioner"), nullptr);
    if (!partitioner) return partitioner.error();
    partitioner_.emplace(std::move(*partitioner));
    checked_partitioner_ = std::make_unique<CheckedPartitioner>(**partitioner_, used("partitioner"));
    auto replicator = make_one<Replicator>(PluginKind::replicator, used("replicator"), nullptr);
    if (!replicator) return replicator.error();
    replicators_.emplace(used("replicator"), std::move(*replicator));
    for (const std::string& name : setup_.registry.names(PluginKind::replicator)) {
        if (replicators_.contains(name)) continue;
        if (auto other = make_one<Replicator>(PluginKind::replicator, name, nullptr))
            replicators_.emplace(name, std::move(*other));
        else
            log_.write(LogLevel::warn, kit::text("the replicator ", name, " cannot be used: ", other.error().detail));
    }
    for (const auto& [name, plugin] : replicators_)
        serialised_[name] = std::make_unique<SerialisedReplicator>(*plugin.get(), name);
    auto detector = make_one<FailureDetector>(PluginKind::failure_detector, used("failure_detector"), nullptr);
    if (!detector) return detector.error();
    detector_.emplace(std::move(*detector));
    for (const std::string& name : setup_.resolvers) {
        auto resolver = make_one<ConflictResolver>(PluginKind::conflict_resolver, name, nullptr);
        if (!resolver) return resolver.error();
        if (EarlierResolver::is_needed(**setup_.registry.find(PluginKind::conflict_resolver, name)))
            earlier_resolvers_[name] = std::make_unique<EarlierResolver>(**resolver);
        resolvers_.emplace(name, std::move(*resolver));
    }
    return {};
}

Result<void> PluginSet::make_engine(Disk& disk, const ledger::Agreed& agreed) {
    if (engine_) return {};
    std::map<std::string, ConflictResolver*> resolvers;
    for (const auto& [name, resolver] : resolvers_) resolvers[name] = resolver.get();
    joiner_ = std::make_unique<node::EntryJoiner>(resolvers, node::DroppedTables::of(agreed));

    // Describe the statistics that mean the same for every engine, and on which the alerts rely.
    meter_.describe("disk_free_bytes", "ashlar_disk_free_bytes", "Free space on the data disk.", {});
    meter_.describe("disk_reserve_bytes", "ashlar_disk_reserve_bytes",
                    "Writes are rejected when the free space on the data disk falls below this value.", {});
    meter_.describe("disk_fullness", "ashlar_disk_fullness",
                    "0 if the disk has enough space, 1 if it is nearly full, 2 if it is full and writes are rejected.",
                    {});
    const std::string& name = setup_.config.section("storage_engine").text("use");
    auto engine = make_one<StorageEngine>(PluginKind::storage_engine, name, &disk);
    if (!engine) return engine.error();
    engine_.emplace(std::move(*engine));
    const Descriptor& module = **setup_.registry.find(PluginKind::storage_engine, name);
    if (EarlierEngine::is_needed(module)) earlier_ = std::make_unique<EarlierEngine>(**engine_, module);
    return {};
}

node::EngineKeeps PluginSet::engine_keeps() const {
    const std::string& name = setup_.config.section("storage_engine").text("use");
    const Descriptor& engine = **setup_.registry.find(PluginKind::storage_engine, name);
    return (engine.capabilities & persistent) != 0 ? node::EngineKeeps::all : node::EngineKeeps::nothing;
}

std::vector<std::string> PluginSet::replicators() const {
    std::vector<std::string> out;
    for (const auto& [name, replicator] : replicators_) out.push_back(name);
    return out;
}

std::uint64_t PluginSet::partitioner_capabilities() const {
    const std::string& used = setup_.config.section("partitioner").text("use");
    return (*setup_.registry.find(PluginKind::partitioner, used))->capabilities;
}

void PluginSet::fill(node::Parts& parts) const {
    parts.partitioner = checked_partitioner_.get();
    parts.partitioner_capabilities = partitioner_capabilities();
    parts.replicator = serialised_.at(setup_.config.section("replicator").text("use")).get();
    for (const auto& [name, replicator] : serialised_)
        parts.replicators[name] = {replicator.get(), (*setup_.registry.find(PluginKind::replicator, name))->version,
                                   cluster_settings(setup_, PluginKind::replicator, name)};
    parts.detector = detector_->get();
    for (const auto& [name, resolver] : resolvers_) {
        const auto earlier = earlier_resolvers_.find(name);
        parts.resolvers[name] = earlier != earlier_resolvers_.end() ? earlier->second.get() : resolver.get();
        parts.resolver_capabilities[name] = (*setup_.registry.find(PluginKind::conflict_resolver, name))->capabilities;
    }
    parts.engine = &engine();
    parts.engine_name = setup_.config.section("storage_engine").text("use");
    parts.default_resolver = setup_.config.section("conflict_resolver").text("use");
}

}  // namespace ashlar::host
