#include "host/startup/unused_node.h"

#include "host/files/remove_tree.h"
#include "host/startup/data_check.h"
#include "host/startup/placement_check.h"
#include "kit/text.h"
#include "node/first_state.h"
#include "node/watermark.h"
#include "port/machine.h"

namespace ashlar::host {
namespace {

bool has_no_history(const ledger::State& state) {
    const ledger::Agreed& agreed = state.agreed;
    if (state.vote.epoch.value != 0) return false;
    return agreed.epoch().value == 0 ||
           (agreed.epoch().value == 1 && agreed.members().size() == 1 && state.is_member() && agreed.last_table <= 1);
}

/// Every write, including a remove, uses up a version counter. After an unclean stop, the counters in use are unknown.
bool metadata_shows_no_write(const ledger::State& state) {
    return state.agreed.epoch().value == 0 || (state.clean && state.counter_used == 0);
}

std::optional<node::Watermark> watermark_without_writes(Disk& disk, const ledger::State& state) {
    const auto found = node::WatermarkFiles::read(disk);
    if (!found || !*found || (*found)->node != state.node || (*found)->synced != 0) return std::nullopt;
    return *found;
}

/// Says how the stored node differs from one that started with an empty data directory, or returns an empty string.
std::string outdated_part(const Setup& setup, const Partitioner& partitioner, const StoredNode& stored,
                          const node::Identity& wanted) {
    const ledger::State& state = stored.ledger.state();
    if (state.cluster != wanted.cluster) return "cluster " + state.cluster;
    if (state.name != wanted.name) return "a node named " + state.name;
    if (state.engine != wanted.engine) return "a node with the storage engine " + state.engine;
    if (state.partitioner != wanted.partitioner) return "a node with the partitioner " + state.partitioner;
    if (state.agreed.epoch().value == 0) return {};
    if (wanted.joins || wanted.expect > 1) return "a standalone node";
    const std::vector<Member> members{
        {state.node, wanted.datacentre, wanted.rack, wanted.capacity, port::machine_number(wanted.machine)}};
    base::SeededRandom any(1);
    const auto first = node::first_agreed(wanted, members, any, partitioner);
    if (!first) return {};
    const auto placed = check_placement(setup, stored.files, state);
    const bool is_same = first->ring == state.agreed.ring && (placed || placed.error().code != Code::unsupported) &&
                         !state.agreed.tables.empty() &&
                         state.agreed.tables.front().resolver == wanted.default_resolver;
    return is_same ? "" : "a standalone node with other settings";
}

/// Deletes the files of an engine that is no longer configured, if the watermark among them proves that they are from
/// the node's last stop and hold no write. Returns whether it has done so.
Result<bool> discard_unused_engine(const ledger::State& state, Disk& engine_files) {
    const auto watermark = watermark_without_writes(engine_files, state);
    if (!metadata_shows_no_write(state) || !watermark || !watermark->is_final || watermark->life != state.life())
        return false;
    const auto names = engine_files.list("");
    if (!names) return names.error();
    for (const std::string& name : *names)
        if (is_file_of_engine(name))
            if (auto removed = remove_tree(engine_files, name); !removed) return removed.error();
    if (auto synced = engine_files.sync_directory(""); !synced) return synced.error();
    return true;
}

/// Confirms what seems_unused() suggests, and leaves engine/ fit for the configured engine.
Result<bool> release_engine(const StoredNode& stored, const node::Identity& wanted) {
    const ledger::State& state = stored.ledger.state();
    const auto names = stored.engine_files.list("");
    if (!names) return names.error();
    // An empty directory proves nothing, because the engine's disk may not be mounted.
    if (std::ranges::none_of(*names, is_file_of_engine)) return metadata_shows_no_write(state);
    return state.engine == wanted.engine ? stored.is_engine_unused()
                                         : discard_unused_engine(state, stored.engine_files);
}

}  // namespace

bool seems_unused(const ledger::State& state, Disk& files) {
    return has_no_history(state) && (metadata_shows_no_write(state) || watermark_without_writes(files, state));
}

Result<std::string> renew_if_unused(const Setup& setup, PluginSet& plugins, const StoredNode& stored,
                                    node::Identity& wanted, Random& random) {
    if (!stored.ledger.has_state() || !seems_unused(stored.ledger.state(), stored.files)) return std::string();
    node::Identity renewed = wanted;
    if (const auto name = name_of_new_node(setup.config)) renewed.name = *name;
    const std::string outdated = outdated_part(setup, plugins.partitioner(), stored, renewed);
    if (outdated.empty()) return std::string();
    const auto is_unused = release_engine(stored, renewed);
    if (!is_unused) return is_unused.error();
    if (!*is_unused) return std::string();
    wanted = std::move(renewed);
    if (auto kept = stored.ledger.store_now(node::first_state(wanted, random)); !kept) return kept.error();
    return kit::text("this data directory belonged to ", outdated,
                     " but holds no data: starting as a new node in cluster ", wanted.cluster);
}

}  // namespace ashlar::host
