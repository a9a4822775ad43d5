#include "host/startup/placement_check.h"

#include <algorithm>
#include <span>
#include <string>
#include <vector>

#include "host/config/setting_value.h"
#include "host/metrics/metrics.h"
#include "host/plugins/plugin_instance.h"
#include "host/plugins/plugin_module.h"
#include "host/startup/placement_probes.h"
#include "host/startup/placement_record.h"
#include "host/startup/placement_sample.h"
#include "kit/joined.h"
#include "kit/text.h"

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

/// Fails if the change is known to move keys, without reading any of them.
Result<void> check_change(const Setup& setup, const PluginChange& change, const ledger::Agreed& agreed) {
    if (major_version(change.recorded.version) != major_version(change.plugin.version))
        return misplaces(change, "has another major version, which means that it places keys differently");
    if (change.values.empty()) return {};
    if (change.plugin.kind == PluginKind::partitioner)
        return compare_instances<Partitioner>(setup, change, [&](const auto& before, const auto& now) {
            return place_alike(before, now, change.values);
        });
    return compare_instances<Replicator>(
        setup, change, [&](const auto& before, const auto& now) { return place_alike(before, now, agreed); });
}

/// Compares each recorded plugin that is in use with the loaded one. node::prepare() reports a plugin that is missing.
std::vector<PluginChange> changes_of(const Setup& setup, const std::vector<RecordedPlugin>& record,
                                     const ledger::State& state) {
    std::vector<PluginChange> changes;
    if (state.agreed.epoch().value == 0) return changes;
    for (const RecordedPlugin& recorded : record)
        if (const auto plugin = setup.registry.find(recorded.kind, recorded.name); plugin && is_in_use(recorded, state))
            changes.push_back(change_of(setup, recorded, **plugin));
    return changes;
}

std::string describe_misplaced(const TokenSample& sample, View partitioner) {
    return kit::text("the partitioner ", partitioner, " would not find ", sample.misplaced, " of ", sample.keys,
                     " sampled keys, because they were stored with another build of it or with other settings");
}

}  // namespace

Result<void> check_placement(const Setup& setup, Disk& files, const ledger::State& state) {
    const auto record = read_placement(files, state.node);
    if (!record) return {};  // confirm_placement() warns about it.
    for (const PluginChange& change : changes_of(setup, *record, state))
        if (auto harmless = check_change(setup, change, state.agreed); !harmless) return harmless;
    return {};
}

Result<void> confirm_placement(const Setup& setup, Disk& files, const ledger::State& state,
                               const Partitioner& partitioner, StorageEngine& engine, Log& log) {
    std::vector<RecordedPlugin> record;
    if (auto stored = read_placement(files, state.node))
        record = std::move(*stored);
    else
        log.write(LogLevel::warn, "the file placement cannot be read and counts as missing: " + stored.error().detail);
    const std::vector<PluginChange> changes = changes_of(setup, record, state);
    const auto change =
        std::ranges::find(changes, PluginKind::partitioner, [](const PluginChange& one) { return one.plugin.kind; });
    const bool is_recorded = change != changes.end(), has_changed = is_recorded && !change->described.empty();

    const auto take = [&](const SampleLimits& limits) {
        return sample_tokens(engine, state.agreed.tables, partitioner, limits);
    };
    const bool needs_full_sample = !is_recorded || has_changed;
    TokenSample sample = take(needs_full_sample ? full_sample : small_sample);
    if (!needs_full_sample && sample.is_all_misplaced()) sample = take(full_sample);

    if (has_changed && sample.misplaced > 0) return misplaces(*change);
    if (sample.is_all_misplaced())
        return fail(Code::unsupported,
                    describe_misplaced(sample, state.partitioner) +
                        ". Restore the plugin and the settings with which the data was written. To place the keys "
                        "differently, restore a backup into a new cluster");
    // Earlier releases accepted any change, so a node may hold keys from before and after one.
    if (sample.misplaced > 0)
        log.write(LogLevel::warn,
                  describe_misplaced(sample, state.partitioner) + ". If either has just changed, undo the change");
    // A first record of the wrong settings would make the next start refuse the right ones.
    if (!is_recorded && (sample.misplaced > 0 || (sample.keys == 0 && sample.has_gaps))) return {};
    // A node must start on a full disk, and tries again at its next start.
    if (const auto recorded = record_placement(files, state.node, setup); !recorded)
        log.write(LogLevel::warn,
                  "cannot record the settings of the partitioner and the replicator: " + recorded.error().detail);
    return {};
}

}  // namespace ashlar::host
