#include "host/startup/placement_check.h"

#include <algorithm>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "host/config/setting_value.h"
#include "host/metrics/metrics.h"
#include "host/plugins/plugin_instance.h"
#include "host/plugins/plugin_module.h"
#include "host/startup/placement_probes.h"
#include "host/startup/placement_record.h"
#include "kit/equal_claims.h"
#include "kit/joined.h"
#include "kit/text.h"
#include "ring/key_groups.h"

namespace ashlar::host {
namespace {

/// How a plugin differs from the record of the last run.
struct PluginChange {
    const RecordedPlugin& recorded;
    const Descriptor& plugin;
    Settings before{};                  ///< The recorded settings.
    std::vector<std::string> values{};  ///< Both values of each setting that has changed.
    std::vector<std::string> described{};
};

/// A setting that the recorded version did not have counts as its default. A recorded value that the present version
/// does not accept counts as unchanged, because it cannot be restored.
Settings::Value recorded_value(const RecordedPlugin& recorded, const SettingSpec& spec, const Settings& now) {
    auto found = recorded.settings.find(spec.name);
    if (found == recorded.settings.end() && spec.formerly != nullptr) found = recorded.settings.find(spec.formerly);
    const auto value = parse_setting(spec, found == recorded.settings.end() ? spec.default_value : found->second);
    return value ? *value : Settings::Value{now.integer(spec.name), now.text(spec.name)};
}

PluginChange change_of(const Setup& setup, const RecordedPlugin& recorded, const Descriptor& plugin) {
    PluginChange change{recorded, plugin};
    if (recorded.version != plugin.version)
        change.described.push_back(kit::text("its version was ", recorded.version, " and is now ", plugin.version));
    const Settings& now = settings_of(setup, plugin);
    for (const SettingSpec& spec : std::span(plugin.settings, plugin.settings_count)) {
        const Settings::Value was = recorded_value(recorded, spec, now);
        change.before.set(spec.name, was);
        if (comparable_value(change.before, spec) == comparable_value(now, spec)) continue;
        change.values.insert(change.values.end(), {was.text, now.text(spec.name)});
        change.described.push_back(kit::text(kind_name(plugin.kind), ".", plugin.name, ".", spec.name, " was '",
                                             was.text, "' and is now '", now.text(spec.name), "'"));
    }
    return change;
}

Error misplaces(const PluginChange& change, View verdict = "would place keys differently than before") {
    return fail(Code::unsupported,
                kit::text("the ", kind_name(change.plugin.kind), " ", change.plugin.name, " ", verdict, ": ",
                          kit::joined(change.described),
                          ". Undo this change, because stored keys would not be found. To place them differently, ",
                          change.plugin.kind == PluginKind::partitioner
                              ? "restore a backup into a new cluster"
                              : "switch to a replicator of another name with `ashlar cluster plan --replicator`"));
}

/// Creates the plugin with the recorded and with the configured settings, and asks `are_alike` about the two.
template <class Contract, class Compare>
Result<void> compare_instances(const Setup& setup, const PluginChange& change, Compare are_alike) {
    struct : Log {
        void write(LogLevel, View) noexcept override {}
    } log;
    Metrics meter;
    const auto make = [&](const Settings& settings) {
        return PluginInstance<Contract>::make(
            change.plugin, std::make_unique<PluginHost>(log, change.plugin.name, meter, 1, nullptr, nullptr), settings);
    };
    const auto before = make(change.before), now = make(settings_of(setup, change.plugin));
    if (!now) return now.error();
    if (!before) return misplaces(change, "rejects its previous settings, and may place keys differently");
    if (!are_alike(**before, **now)) return misplaces(change);
    return {};
}

/// Whether the location of the node's keys depends on this plugin. On a standalone node, no replicator matters.
bool is_in_use(const RecordedPlugin& plugin, const ledger::State& state) {
    if (plugin.kind == PluginKind::partitioner) return plugin.name == state.partitioner;
    const auto is_it = [&](const std::string& name) { return plugin.name == (name.empty() ? state.replicator : name); };
    const auto is_its_ring = [&](const port::FormerRing& former) { return is_it(former.replicator); };
    return state.agreed.members().size() > 1 &&
           (is_it(state.agreed.replicator) || std::ranges::any_of(state.agreed.move.former, is_its_ring));
}

/// Calls `check` for each plugin in use that differs from the record, and returns the first failure.
template <class Check>
Result<void> check_changes(const Setup& setup, Disk& files, const ledger::State& state, Check check) {
    if (state.agreed.epoch().value == 0) return {};
    const auto record = read_placement(files, state.node);
    if (!record) return record.error();
    for (const RecordedPlugin& recorded : *record) {
        // node::prepare() reports a plugin that is missing.
        const auto plugin = setup.registry.find(recorded.kind, recorded.name);
        if (!plugin || !is_in_use(recorded, state)) continue;
        const PluginChange change = change_of(setup, recorded, **plugin);
        if (change.described.empty()) continue;
        if (Result<void> harmless = check(change); !harmless) return harmless;
    }
    return {};
}

/// Reads a bounded number of entries from each of several token ranges. An unreadable range is skipped.
bool sample_has_its_tokens(const Snapshot& snapshot, const std::vector<port::Table>& tables,
                           const Partitioner& partitioner) {
    constexpr std::size_t ranges = 64, entries_per_range = 4096, bytes_per_range = 4 << 20;
    std::map<TableId, ring::Separator> separators;
    for (const port::Table& table : tables) separators[table.id] = ring::separator_of(table.group_by);
    for (std::size_t i = 0; i < ranges; ++i) {
        ScanRange range;
        range.tokens.first = kit::first_token(i, ranges);
        if (i + 1 < ranges) range.tokens.last = kit::first_token(i + 1, ranges) - 1;
        const auto cursor = snapshot.scan(range);
        for (std::size_t entries = 0, bytes = 0; cursor && entries < entries_per_range && bytes < bytes_per_range;
             ++entries) {
            if (const auto more = (*cursor)->next(); !more || !*more) break;
            const EntryKey at = (*cursor)->key();
            const auto table = separators.find(at.table);
            if (table != separators.end() && ring::token_of(partitioner, at.key, table->second) != at.token)
                return false;
            bytes += (*cursor)->entry().size();
        }
    }
    return true;
}

}  // namespace

Result<void> check_placement(const Setup& setup, Disk& files, const ledger::State& state) {
    return check_changes(setup, files, state, [&](const PluginChange& change) -> Result<void> {
        if (major_version(change.recorded.version) != major_version(change.plugin.version))
            return misplaces(change, "has another major version, which means that it places keys differently");
        if (change.values.empty()) return {};
        if (change.plugin.kind == PluginKind::partitioner)
            return compare_instances<Partitioner>(setup, change, [&](const auto& before, const auto& now) {
                return place_alike(before, now, change.values);
            });
        return compare_instances<Replicator>(
            setup, change, [&](const auto& before, const auto& now) { return place_alike(before, now, state.agreed); });
    });
}

Result<void> check_stored_tokens(const Setup& setup, Disk& files, const ledger::State& state,
                                 const Partitioner& partitioner, StorageEngine& engine) {
    return check_changes(setup, files, state, [&](const PluginChange& change) -> Result<void> {
        if (change.plugin.kind != PluginKind::partitioner ||
            sample_has_its_tokens(*engine.snapshot(), state.agreed.tables, partitioner))
            return {};
        return misplaces(change);
    });
}

}  // namespace ashlar::host
