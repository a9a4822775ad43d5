#include "host/startup/data_check.h"

#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "base/seeded_random.h"
#include "host/config/setting_value.h"
#include "host/files/posix_disk.h"
#include "host/files/read_only_disk.h"
#include "host/files/volumes.h"
#include "host/startup/advertised.h"
#include "host/startup/placement_check.h"
#include "host/startup/unused_node.h"
#include "kit/equal_claims.h"
#include "kit/text.h"
#include "node/watermark.h"

namespace ashlar::host {
namespace {

/// Returns a message prefix that names the setting in `section` whose value is `parts`, or else the section itself.
std::string blamed(const Config& config, const std::string& section, std::size_t parts) {
    for (const Config::Entry& entry : config.entries())
        if (entry.name.starts_with(section + ".") && entry.text == kit::text(parts))
            return config.complaint(entry.name, "");
    return section + ": ";
}

}  // namespace

Result<std::string> name_of_new_node(const Config& config) {
    const std::string& configured = config.section("node").text("name");
    if (!configured.empty()) return configured;
    char machine[256] = {};
    ::gethostname(machine, sizeof machine - 1);
    if (machine[0] == '\0') return std::string("node");
    SettingSpec any{};
    any.type = SettingType::text;
    if (auto good = parse_setting(any, machine); !good)
        return fail(Code::invalid_request, "the host name of this machine " + good.error().detail + ": set node.name");
    return std::string(machine);
}

Result<node::Identity> identity(const Setup& setup, const ledger::Ledger& ledger, const std::string& clients_at) {
    const Config& config = setup.config;
    const bool keeps_name = ledger.has_state() && config.section("node").text("name").empty();
    auto name = keeps_name ? ledger.state().name : name_of_new_node(config);
    if (!name) return name.error();
    node::Identity out;
    out.cluster = config.section("cluster").text("name");
    out.name = std::move(*name);
    out.datacentre = config.section("node").text("datacentre");
    out.rack = config.section("node").text("rack");
    out.machine = config.section("node").text("machine");
    out.capacity = static_cast<std::uint32_t>(config.section("node").integer("capacity"));
    out.expect = static_cast<std::uint32_t>(config.section("cluster").integer("initial_size"));
    out.joins = config.section("cluster").text("join") != "no";
    out.address = advertised(setup, "advertise", clients_at);
    out.partitioner = config.section("partitioner").text("use");
    out.replicator = config.section("replicator").text("use");
    out.engine = config.section("storage_engine").text("use");
    out.default_resolver = config.section("conflict_resolver").text("use");
    out.resolvers = setup.resolvers;
    return out;
}

std::string unused_ring_setting(const Setup& setup, const ledger::Ledger& ledger, const Partitioner& partitioner) {
    const std::string& used = setup.config.section("partitioner").text("use");
    // No warning is needed if the partitioner itself differs, because node::prepare() reports that as an error.
    if (!ledger.has_state() || ledger.state().agreed.epoch().value == 0 || ledger.state().partitioner != used)
        return {};
    const Ring& ring = ledger.state().agreed.ring;
    PlanRequest request;
    request.members = ring.members;
    const bool keeps_first = ((*setup.registry.find(PluginKind::partitioner, used))->capabilities & plans_by_ring) != 0;
    if (!keeps_first) request.current = &ring;
    const auto planned = partitioner.plan(request);
    if (!planned || planned->claims.size() == ring.claims.size()) return {};
    // Do not warn if `ashlar cluster plan --partitions` has added partitions: the setting is only the initial count.
    if (keeps_first && planned->claims.size() < ring.claims.size() && kit::has_equal_partitions(ring)) return {};
    return kit::text(blamed(setup.config, "partitioner." + used, planned->claims.size()), "the ring has ",
                     ring.claims.size(), " partitions, but these settings specify ", planned->claims.size(),
                     keeps_first
                         ? ": the ring keeps its partitions, and this node uses them"
                         : ". A plan created on this node would repartition the ring: restore the previous value");
}

std::string unused_replicator(const Setup& setup, const ledger::Ledger& ledger) {
    const std::string& configured = setup.config.section("replicator").text("use");
    const std::string used = ledger.has_state() ? node::replicator_of(ledger.state(), configured) : configured;
    if (used == configured) return {};
    return setup.config.complaint("replicator.use",
                                  kit::text("the cluster uses the replicator ", used,
                                            ", so this node uses it too. Set that value here, or switch the cluster "
                                            "with `ashlar cluster plan --replicator ",
                                            configured, "`"));
}

bool is_file_of_engine(const std::string& name) {
    return name != "lost+found" && !name.starts_with(node::WatermarkFiles::name);
}

Result<void> check_metadata_present(const ledger::Ledger& ledger, node::EngineKeeps keeps, Disk& engine) {
    if (keeps != node::EngineKeeps::all || ledger.has_state()) return {};
    const auto files = engine.list("");
    if (!files || std::ranges::none_of(*files, is_file_of_engine)) return {};
    return fail(Code::corrupt,
                "the node metadata (the file `ledger` in node.data_directory) is missing, but engine/ contains data: "
                "restore the whole data directory as it was when the node last ran. If that is impossible, start with "
                "a completely empty data directory. In a cluster, the node then replaces its former self and is "
                "rebuilt from the other replicas");
}

Result<void> check_engine(const ledger::Ledger& ledger, node::EngineKeeps keeps, Disk& engine) {
    // A `counter_lease` of 0 means that the node has never opened an engine, so an empty directory is expected.
    if (keeps != node::EngineKeeps::all || !ledger.has_state() || ledger.state().counter_lease == 0) return {};
    const auto files = engine.list("");
    if (!files || std::ranges::any_of(*files, is_file_of_engine)) return {};
    return fail(
        Code::corrupt,
        "the directory engine/ in node.data_directory is empty, but this node has stored data there: mount its disk or "
        "restore the whole data directory. If the data is lost, start with a completely empty data directory. In a "
        "cluster, the node then replaces its former self and is rebuilt from the other replicas");
}

std::optional<StoredIdentity> stored_node(const Config& config) {
    auto disk = PosixDisk::on(config.section("node").text("data_directory"));
    if (!disk) return std::nullopt;
    ReadOnlyDisk dry(**disk);
    const auto ledger = ledger::Ledger::open(dry);
    if (!ledger || !(*ledger)->has_state()) return std::nullopt;
    const ledger::State& state = (*ledger)->state();
    return StoredIdentity{state.cluster, state.name, state.agreed.epoch().value != 0 && !seems_unused(state, dry)};
}

Result<void> check_data(const Setup& setup, PluginSet& plugins, std::vector<std::string>& warnings) {
    const std::string& path = setup.config.section("node").text("data_directory");
    const Partitioner& partitioner = plugins.partitioner();
    std::error_code unknown;
    const auto kind = std::filesystem::status(path, unknown).type();
    if (kind == std::filesystem::file_type::regular)
        return fail(Code::invalid_request,
                    setup.config.complaint("node.data_directory", path + " is a file, not a directory"));
    const auto above = std::filesystem::path(path).parent_path();
    if (const auto missing = setup.config.number("node.check_fstab") != 0 ? missing_volume(path) : std::nullopt)
        warnings.push_back(
            setup.config.complaint("node.data_directory", "the node cannot start, because " + missing->message()));
    else if (kind == std::filesystem::file_type::not_found && !std::filesystem::is_directory(above, unknown))
        warnings.push_back(setup.config.complaint(
            "node.data_directory",
            kit::text("the node would fail to start on this machine: ", above.string(), " does not exist")));
    auto disk = PosixDisk::on(path);
    if (!disk) return {};
    ReadOnlyDisk dry(**disk);
    auto ledger = ledger::Ledger::open(dry);
    // The user who runs the check may lack permission to read the node's files.
    if (!ledger && ledger.error().code == Code::io) return {};
    if (!ledger) return ledger.error();
    auto self = identity(setup, **ledger, setup.config.section("listen").text("clients"));
    if (!self) return self.error();
    self->replicators = plugins.replicators();
    base::SeededRandom random(1);
    auto engine = PosixDisk::on(path + "/engine");
    if (engine) {
        ReadOnlyDisk dry_engine(**engine);
        // The engine cannot be opened here, because the node may be running.
        const StoredNode stored{**ledger, dry, dry_engine, [] { return true; }};
        if (auto renewed = renew_if_unused(setup, plugins, stored, *self, random); !renewed) return renewed.error();
    }
    if (std::string unused = unused_ring_setting(setup, **ledger, partitioner); !unused.empty())
        warnings.push_back(std::move(unused));
    if (std::string unused = unused_replicator(setup, **ledger); !unused.empty()) warnings.push_back(std::move(unused));
    if (engine) {
        if (auto whole = check_metadata_present(**ledger, plugins.engine_keeps(), **engine); !whole) return whole;
        if (auto there = check_engine(**ledger, plugins.engine_keeps(), **engine); !there) return there;
    }
    if (auto prepared = node::prepare(**ledger, *self, random, partitioner); !prepared) return prepared;
    return check_placement(setup, dry, (*ledger)->state());
}

}  // namespace ashlar::host
