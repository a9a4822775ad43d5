// The daemon: reads the command line and the configuration, loads plugins, and runs the node (running_node.h).
//
// Exit status: 0 after a clean stop, 1 if it cannot start or run, 2 for a bad configuration or command line, 75 if it
// cannot start now and may later, as with a full disk.
#include <sys/random.h>
#include <sys/stat.h>
#include <sysexits.h>
#include <unistd.h>

#include <cstdio>
#include <optional>
#include <string>
#include <vector>

#include "ashlar/version.h"
#include "base/seeded_random.h"
#include "host/config/manual.h"
#include "host/files/data_directory.h"
#include "host/log/console_log.h"
#include "host/log/journal.h"
#include "host/os/clocks.h"
#include "host/os/cores.h"
#include "host/os/heap_limit.h"
#include "host/os/process_limits.h"
#include "host/plugins/plugin_faults.h"
#include "host/security/key_files.h"
#include "host/startup/data_check.h"
#include "host/startup/descriptor_shares.h"
#include "host/startup/memory_plan.h"
#include "host/startup/plugin_set.h"
#include "host/startup/setup.h"
#include "kit/text.h"
#include "server/main/ready_file.h"
#include "server/main/running_node.h"
#include "server/offline/backup_reader.h"
#include "server/offline/convert_command.h"
#include "server/offline/hand_over.h"
#include "server/offline/ring_simulator.h"
#include "server/offline/setup_json.h"
#include "server/systemd/service_manager.h"

namespace ashlar::server {
namespace {

std::uint64_t random_seed() {
    std::uint64_t seed = 0;
    if (::getrandom(&seed, sizeof seed, 0) != sizeof seed) std::abort();
    return seed;
}

int refuse_config(const Error& error, ServiceManager* service = nullptr) {
    host::print_lines(LogLevel::error, error.detail);
    if (service != nullptr) service->status("cannot start: " + error.detail);
    return 2;
}

/// Reports why the node cannot start, and returns an exit status that says whether a retry may succeed.
int refuse_start(const Error& error, host::ConsoleLog& log, ServiceManager& service) {
    const bool may_pass = error.code == Code::no_space || error.code == Code::overloaded ||
                          error.code == Code::unavailable || error.code == Code::timed_out;
    log.last_word(LogLevel::error, "cannot serve: " + error.detail);
    service.status(kit::text(may_pass ? "cannot start yet, will retry: " : "cannot start: ", error.detail));
    if (!may_pass) return 1;
    // Pause before exiting, because systemd gives up on a service that keeps exiting at once, and a temporary problem
    // must not keep a node down permanently.
    constexpr unsigned pause_s = 30;
    if (service.is_present()) ::sleep(pause_s);
    return EX_TEMPFAIL;
}

/// Implements --check-config: reports the errors that would prevent a start, without changing anything.
int check(const host::Setup& setup, host::PluginSet& plugins) {
    std::vector<std::string> warnings = setup.warnings;
    const auto fits = host::check_data(setup, plugins, warnings);
    for (const std::string& warning : warnings) std::fprintf(stderr, "warning: %s\n", warning.c_str());
    if (!fits) return refuse_config(fits.error());
    std::puts("ok");
    return 0;
}

int start(const host::Flags& flags) {
    const bool checks = flags.act == host::Flags::Act::check_config;
    ReadyFile ready_file(checks ? std::string() : flags.ready_file);
    if (!checks) host::exit_on_stop_signals();
    std::optional<ServiceManager> service;
    if (!checks) service.emplace();
    auto setup = host::read_setup(flags);
    if (!setup) return refuse_config(setup.error(), service ? &*service : nullptr);
    host::name_plugins_at_invariants(setup->registry, ASHLAR_BUNDLED_PLUGINS);
    if (!checks) host::detach_plugins(*setup);
    // Pin the process before any thread starts, so that all threads inherit the CPU set.
    const std::string cores_note = checks ? "" : host::bind_to_cores(setup->config.section("node").text("cores"));
    host::limit_heaps(setup->memory.limit.bytes, setup->memory.is_tight);
    const std::size_t descriptors = host::raise_descriptor_limit();
    const host::DescriptorShares shares = host::share_descriptors(setup->config, descriptors, setup->clustered);
    auto meter = std::make_shared<host::Metrics>();
    host::ConsoleLog log(host::log_level_of(setup->config.section("log").text("level")), meter);
    base::SeededRandom random(random_seed());
    std::optional<host::DataDirectory> directory;
    auto plugins = host::PluginSet::make(*setup, log, *meter, random);
    if (!plugins) return refuse_config(plugins.error(), service ? &*service : nullptr);
    auto keys = read_own_keys(setup->config, setup->config.section("node").text("name"),
                              checks ? host::KeyUse::check : host::KeyUse::serve);
    if (checks && !keys && keys.error().code == Code::not_found)
        setup->warnings.push_back(keys.error().detail);
    else if (!keys)
        return refuse_config(keys.error(), service ? &*service : nullptr);
    if (keys && *keys && setup->clustered)
        if (std::string note = host::owner_note(setup->config, **keys); !note.empty()) setup->warnings.push_back(note);
    if (std::string note = host::memory_note(setup->memory); !note.empty()) setup->warnings.push_back(note);
    if (checks) return check(*setup, **plugins);

    for (const std::string& warning : setup->warnings) log.write(LogLevel::warn, warning);
    if (setup->is_open_to_others())
        log.write(LogLevel::warn,
                  "listening on a non-loopback address without encryption or authentication, because "
                  "listen.insecure_without_tls is set");
    for (const std::string& note : {shares.note, cores_note})
        if (!note.empty()) log.write(LogLevel::warn, note);
    ::umask(0077);
    auto ended = serve({flags, *setup, directory, **plugins, log, *meter, random, descriptors, shares.files, *service,
                        ready_file, *keys});
    return ended ? 0 : refuse_start(ended.error(), log, *service);
}

int print_setup(const host::Flags& flags) {
    const auto setup = host::read_setup(flags);
    if (!setup) return refuse_config(setup.error());
    // A user who cannot read the TLS files may still see the settings.
    const auto keys = host::read_keys(setup->config, host::KeyUse::check);
    std::puts(setup_json(*setup, keys && *keys ? keys->get() : nullptr, host::wall_now()).c_str());
    return 0;
}

int print_memory_plan(const host::Flags& flags) {
    const auto setup = host::read_setup(flags);
    if (!setup) return refuse_config(setup.error());
    std::fputs(host::memory_table(setup->memory).c_str(), stdout);
    if (const std::string note = host::memory_note(setup->memory); !note.empty())
        std::fprintf(stderr, "warning: %s\n", note.c_str());
    return 0;
}

/// Implements --give-to, which the systemd service and the container run as root before the node starts.
int give(const host::Flags& flags) {
    const auto setup = host::read_setup(flags);
    if (!setup) return 2;  // The start that follows reports the error.
    const auto given = hand_over(setup->config, flags.user);
    if (!given) std::fprintf(stderr, "ashlard: %s\n", given.error().detail.c_str());
    return given ? 0 : 1;
}

/// Prints the text that `make` generates from the whole schema. Returns 1, with a message, if a part of the schema was
/// not found.
int print_whole(const host::Flags& flags, std::string (*make)(const host::ConfigSchema&)) {
    std::string missing;
    std::fputs(make(host::whole_schema(flags, missing)).c_str(), stdout);
    if (missing.empty()) return 0;
    std::fprintf(stderr, "ashlard: %s\n", missing.c_str());
    return 1;
}

int run_program(int count, char** arguments) {
    host::hold_standard_descriptors();
    host::ignore_stray_signals();
    host::name_crashing_plugins();
    auto flags = host::parse_flags({arguments + 1, arguments + count});
    if (!flags) {
        ServiceManager service;
        return refuse_config(flags.error(), &service);
    }
    switch (flags->act) {
        case host::Flags::Act::help:
            std::fputs(host::usage, stdout);
            return 0;
        case host::Flags::Act::version:
            std::puts("ashlard " ASHLAR_VERSION);
            return 0;
        case host::Flags::Act::explain:
            return print_whole(*flags, host::manual);
        case host::Flags::Act::print_default_config:
            return print_whole(*flags, host::default_config);
        case host::Flags::Act::read_backup:
            return read_backup(*flags);
        case host::Flags::Act::simulate_ring:
            return simulate_ring(*flags);
        case host::Flags::Act::config_json:
            return print_setup(*flags);
        case host::Flags::Act::memory_plan:
            return print_memory_plan(*flags);
        case host::Flags::Act::give_to:
            return give(*flags);
        case host::Flags::Act::convert_engine:
            return run_convert_command(*flags, random_seed());
        case host::Flags::Act::serve:
        case host::Flags::Act::check_config:
            break;
    }
    return start(*flags);
}

}  // namespace
}  // namespace ashlar::server

int main(int count, char** arguments) {
    return ashlar::server::run_program(count, arguments);
}
