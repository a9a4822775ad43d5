#include "server/offline/convert_command.h"

#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <sys/stat.h>
#include <sysexits.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <map>
#include <optional>

#include "base/seeded_random.h"
#include "host/files/data_directory.h"
#include "host/files/last_written.h"
#include "host/files/posix_file.h"
#include "host/log/console_log.h"
#include "host/metrics/metrics.h"
#include "host/os/clocks.h"
#include "host/os/process_limits.h"
#include "host/plugins/plugin_instance.h"
#include "host/startup/setup.h"
#include "kit/text.h"
#include "server/offline/engine_conversion.h"

namespace ashlar::server {
namespace {

constexpr Duration progress_interval = seconds(2);
/// The progress report reads the clock only once per this many entries.
constexpr std::uint64_t entries_per_clock_reading = 256;

/// A Joiner that keeps compaction from re-encoding entries, because the conversion verifies its copy byte for byte. The
/// conversion passes the time 0 to the engines' maintenance. When settle() sees that time, it returns the entry
/// unchanged instead of calling the resolver.
class VerbatimJoiner final : public Joiner {
public:
    VerbatimJoiner(const std::map<std::string, ConflictResolver*>& resolvers, node::DroppedTables dropped)
        : joiner_(resolvers, std::move(dropped)) {}
    Result<Bytes> join(TableId table, View a, View b) const noexcept override { return joiner_.join(table, a, b); }
    Result<Bytes> settle(TableId table, View entry, const Keep& keep) const noexcept override {
        if (keep.now.us == 0 && keep.forget_before.us == 0) return Bytes(entry);
        return joiner_.settle(table, entry, keep);
    }

private:
    node::EntryJoiner joiner_;
};

/// The installed engines, each with the settings that the node would give it.
class InstalledEngines final : public ConversionHost {
public:
    InstalledEngines(const host::Flags& flags, const host::Setup& setup, std::size_t open_files, std::uint64_t seed)
        : flags_(flags), setup_(setup), open_files_(open_files), random_(seed) {}

    /// Call this before the process drops root privileges, which reading the configuration may need.
    void read_settings();
    Result<void> load_resolvers(const ledger::Agreed& agreed);

    Result<Traits> traits(const std::string& engine) override;
    Result<std::shared_ptr<StorageEngine>> open(const std::string& engine, const std::string& directory) override;
    void report(Stage stage, std::uint64_t entries, std::uint64_t total) override;

private:
    Result<const Settings*> settings_of(const std::string& engine) const;

    const host::Flags& flags_;
    const host::Setup& setup_;
    const std::size_t open_files_;
    base::SeededRandom random_;
    std::shared_ptr<host::Metrics> meter_ = std::make_shared<host::Metrics>();
    host::ConsoleLog log_{LogLevel::warn, meter_};
    std::map<std::string, Result<host::Setup>> setups_;  ///< One setup for each engine, with that engine selected.
    std::map<std::string, host::PluginInstance<ConflictResolver>> resolvers_;
    std::optional<VerbatimJoiner> joiner_;
    Instant next_report_;
};

/// Reads the configuration once for each installed engine, with that engine selected. A single read is not enough,
/// because it yields the disk reserve of the selected engine only.
void InstalledEngines::read_settings() {
    for (const std::string& engine : setup_.registry.names(PluginKind::storage_engine)) {
        host::Flags flags = flags_;
        flags.set.push_back("storage_engine.use=" + engine);
        setups_.emplace(engine, host::read_setup_again(flags, setup_.registry));
    }
}

Result<const Settings*> InstalledEngines::settings_of(const std::string& engine) const {
    if (auto found = setup_.registry.find(PluginKind::storage_engine, engine); !found) return found.error();
    const Result<host::Setup>& setup = setups_.at(engine);
    if (!setup) return setup.error();
    return &setup->config.section("storage_engine." + engine);
}

Result<void> InstalledEngines::load_resolvers(const ledger::Agreed& agreed) {
    std::map<std::string, ConflictResolver*> loaded;
    for (const port::Table& table : agreed.tables) {
        if (loaded.contains(table.resolver)) continue;
        const auto descriptor = setup_.registry.find(PluginKind::conflict_resolver, table.resolver);
        if (!descriptor)
            return fail(Code::unsupported,
                        kit::text("table '", table.name, "' needs its conflict resolver: ", descriptor.error().detail));
        const std::string section = "conflict_resolver." + table.resolver;
        auto made = host::PluginInstance<ConflictResolver>::make(
            **descriptor, std::make_unique<host::PluginHost>(log_, section, *meter_, random_.next(), nullptr, nullptr),
            setup_.config.section(section));
        if (!made) return made.error();
        loaded[table.resolver] = resolvers_.emplace(table.resolver, std::move(*made)).first->second.get();
    }
    joiner_.emplace(loaded, node::DroppedTables::of(agreed));
    return {};
}

Result<ConversionHost::Traits> InstalledEngines::traits(const std::string& engine) {
    if (const auto settings = settings_of(engine); !settings) return settings.error();
    const Descriptor& descriptor = **setup_.registry.find(PluginKind::storage_engine, engine);
    Traits traits{(descriptor.capabilities & persistent) != 0};
    const host::Config& config = setups_.at(engine)->config;
    for (const auto* reserve : config.engine_resources(Resource::Kind::disk_reserve))
        traits.disk_reserve_bytes += static_cast<std::uint64_t>(config.number(reserve->name));
    return traits;
}

Result<std::shared_ptr<StorageEngine>> InstalledEngines::open(const std::string& engine, const std::string& directory) {
    struct Opened {
        std::unique_ptr<host::PosixDisk> disk;
        host::PluginInstance<StorageEngine> engine;
    };
    const auto settings = settings_of(engine);
    if (!settings) return settings.error();
    const std::string& data = setup_.config.section("node").text("data_directory");
    auto disk = host::PosixDisk::on(kit::text(data, "/engine", directory.empty() ? "" : "/", directory), open_files_);
    if (!disk) return disk.error();
    auto made = host::PluginInstance<StorageEngine>::make(
        **setup_.registry.find(PluginKind::storage_engine, engine),
        std::make_unique<host::PluginHost>(log_, "storage_engine." + engine, *meter_, random_.next(), disk->get(),
                                           &*joiner_),
        **settings);
    if (!made) return made.error();
    const auto opened = std::make_shared<Opened>(Opened{std::move(*disk), std::move(*made)});
    return std::shared_ptr<StorageEngine>(opened, opened->engine.get());
}

void InstalledEngines::report(Stage stage, std::uint64_t entries, std::uint64_t total) {
    if (entries % entries_per_clock_reading != 0 || (entries != 0 && host::steady_now() < next_report_)) return;
    next_report_ = host::steady_now() + progress_interval;
    std::string line = "replacing the old files";
    if (stage != Stage::replacing) {
        line = kit::text(stage == Stage::copying ? "copying: " : "verifying: ", entries);
        line += entries >= total ? " entries"
                                 : kit::text(" of ", stage == Stage::copying ? "about " : "", total, " entries (",
                                             entries * 100 / total, "%)");
    }
    std::fprintf(stderr, "%s\n", line.c_str());
}

/// Switches from root to the user who owns the node metadata, so that the new files belong to the node's user.
Result<void> become_owner(const std::string& data) {
    const std::string path = kit::text(data, "/", ledger::Ledger::name);
    struct stat file {};
    if (::lstat(path.c_str(), &file) != 0) {
        if (errno == ENOENT)
            return fail(Code::not_found,
                        kit::text("no node has stored data in ", data,
                                  ". Check node.data_directory; a new node only needs the setting storage_engine.use"));
        if (errno != EACCES) return host::disk_error("examine", path, errno);
        return fail(Code::not_authorized,
                    kit::text("you may not read ", data, ": run the command as root or as the node's user"));
    }
    if (file.st_uid == ::geteuid()) return {};
    if (::setgroups(0, nullptr) == 0 && ::setgid(file.st_gid) == 0 && ::setuid(file.st_uid) == 0) return {};
    const passwd* owner = ::getpwuid(file.st_uid);
    return fail(Code::not_authorized, kit::text("the data in ", data, " belongs to the user ",
                                                owner != nullptr ? owner->pw_name : std::to_string(file.st_uid),
                                                ": run the command as root or as that user"));
}

/// A node detects that the clock was set back by finding a data file whose modification time is in the future. The
/// conversion is about to delete the old files, so if their time `written` is in the future, this copies it to the lock
/// file.
void keep_modification_time(const std::string& data, WallTime written) {
    if (written <= host::wall_now()) return;
    const timespec times[] = {{0, UTIME_OMIT}, {written.us / 1'000'000, written.us % 1'000'000 * 1000}};
    (void)::utimensat(AT_FDCWD, (data + "/lock").c_str(), times, AT_SYMLINK_NOFOLLOW);
}

Result<Conversion> convert_directory(const host::Flags& flags, const host::Setup& setup, std::uint64_t seed) {
    const std::string& data = setup.config.section("node").text("data_directory");
    // Two engines are open at once, so each gets only a part of the descriptors.
    const std::size_t open_files = host::raise_descriptor_limit() / 4;
    InstalledEngines engines(flags, setup, open_files, seed);
    engines.read_settings();
    if (auto became = become_owner(data); !became) return became.error();
    ::umask(0077);
    const WallTime written = host::last_written(data);
    auto directory = host::DataDirectory::open(data, open_files, setup.config.number("node.check_fstab") != 0);
    if (!directory && directory.error().code == Code::closed)
        return fail(Code::closed,
                    "the node must be stopped, and only one conversion can run: " + directory.error().detail);
    if (!directory) return directory.error();
    keep_modification_time(data, written);
    const auto ledger = ledger::Ledger::open(*directory->own);
    if (!ledger) return ledger.error();
    if (!(*ledger)->has_state()) return fail(Code::not_found, "the node metadata is missing in " + data);
    if (auto loaded = engines.load_resolvers((*ledger)->state().agreed); !loaded) return loaded.error();
    return convert_engine(**ledger, *directory->own, *directory->engine, flags.engine, engines);
}

std::string outcome_text(const Conversion& conversion, const std::string& target) {
    switch (conversion.outcome) {
        case Conversion::Outcome::converted:
            return kit::text("converted ", conversion.copied.entries - conversion.copied.hints, " entries and ",
                             conversion.copied.hints, " hints from ", conversion.source, " to ", target);
        case Conversion::Outcome::nothing_stored:
            return kit::text("switched to ", target, " without data, because ", conversion.source,
                             " keeps nothing on disk; in a cluster, the node will be rebuilt from the other replicas");
        case Conversion::Outcome::resumed:
            return "finished the interrupted conversion to " + target;
        case Conversion::Outcome::unnecessary:
            break;
    }
    return "the node already uses " + target;
}

}  // namespace

int run_convert_command(const host::Flags& flags, std::uint64_t seed) {
    const auto refuse = [](const Error& error, int exit_code) {
        std::fprintf(stderr, "ashlard: %s\n", error.detail.c_str());
        return exit_code;
    };
    const auto setup = host::read_setup(flags);
    if (!setup) return refuse(setup.error(), 2);
    if (auto found = setup->registry.find(PluginKind::storage_engine, flags.engine); !found)
        return refuse(found.error(), 2);
    const auto conversion = convert_directory(flags, *setup, seed);
    if (!conversion) return refuse(conversion.error(), conversion.error().code == Code::no_space ? EX_TEMPFAIL : 1);
    std::puts(outcome_text(*conversion, flags.engine).c_str());
    if (setup->config.section("storage_engine").text("use") != flags.engine)
        std::printf("set storage_engine.use to %s before you start the node\n", flags.engine.c_str());
    return 0;
}

}  // namespace ashlar::server
