#include "server/main/running_node.h"

#include <poll.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>

#include "ashlar/version.h"
#include "host/files/last_written.h"
#include "host/os/clocks.h"
#include "host/os/process_limits.h"
#include "host/runtime/heap_trimmer.h"
#include "host/runtime/node_alarms.h"
#include "host/runtime/node_host.h"
#include "host/security/key_watch.h"
#include "host/security/renewal.h"
#include "host/startup/config_reload.h"
#include "kit/text.h"
#include "node/interfaces.h"
#include "server/admin_api/admin_handler.h"
#include "server/http_api/api_port.h"
#include "server/inspect/stop_check.h"
#include "server/main/startup_report.h"
#include "server/monitoring/monitoring_port.h"
#include "server/offline/engine_conversion.h"
#include "server/status/node_info.h"
#include "server/systemd/service_report.h"
#include "server/systemd/start_progress.h"

namespace ashlar::server {
namespace {

using Keys = std::shared_ptr<const host::TlsKeys>;

/// Applies the configured security mode and `keys` to new connections.
void secure(host::PortSecurity& security, const host::Config& config, Keys keys) {
    const Settings& wanted = config.section("security");
    security.use(host::security_mode_of(wanted.text("mode")), std::move(keys), host::RenewalAdvice(config));
    if (security.mode() == host::SecurityMode::required && wanted.text("core_dumps") == "no") host::forbid_core_dumps();
}

/// The parts that are created first, so that health checks are answered while the data is loaded, which may take
/// minutes.
struct StartingNode {
    explicit StartingNode(const Process& given) : process(given) {}
    /// Opens the port for monitoring, the data directory and the node metadata.
    Result<void> open();

    const Process& process;
    const Instant began = host::steady_now();
    StartProgress progress{process.meter, process.service, process.setup.config.section("storage_engine").text("use")};
    host::Reactor reactor;
    host::PortSecurity security{reactor, process.log};
    MonitoringPort http{process.setup, reactor, process.meter, process.log, security};
    WallTime written{0};  ///< When the data was last written before this start.
    std::unique_ptr<ledger::Ledger> ledger;
};

Result<void> StartingNode::open() {
    const std::string& data = process.setup.config.section("node").text("data_directory");
    progress.enter("loading the data in " + data);
    secure(security, process.setup.config, process.keys);
    const auto answers = http.open([this] { return progress.sentence(); });
    written = host::last_written(data);
    auto opened =
        host::DataDirectory::open(data, process.open_files, process.setup.config.number("node.check_fstab") != 0);
    // Report the data directory's error first. If another process holds the directory, it also holds the port, and the
    // port's error would be misleading.
    if (!opened) return opened.error();
    if (!answers) return answers;
    host::DataDirectory& directory = process.directory.emplace(std::move(*opened));
    directory.engine->tell_size(process.meter.metric("ashlar_disk_size_bytes",
                                                     "Size of the data disk, excluding the space reserved for root."));
    directory.engine->report_direct_reads(
        process.meter.metric("ashlar_disk_direct_reads", "1 while reads bypass the page cache, and 0 otherwise."));
    const std::string& direct_reads = process.setup.config.section("storage").text("direct_reads");
    directory.engine->set_direct_reads(direct_reads == "always"  ? host::DirectReads::always
                                       : direct_reads == "never" ? host::DirectReads::never
                                                                 : host::DirectReads::automatic,
                                       process.setup.memory.limit.bytes);
    auto read = ledger::Ledger::open(*directory.own);
    if (!read) return read.error();
    ledger = std::move(*read);
    if (const auto discarded = discard_unfinished_copy(*ledger, *directory.engine); !discarded)
        process.log.write(LogLevel::warn,
                          "cannot delete the files of an interrupted engine conversion: " + discarded.error().detail);
    else if (*discarded)
        process.log.write(LogLevel::info, "deleted the files that an interrupted engine conversion had left behind");
    return {};
}

/// A NodeHost with everything that operators need around it. The members are destroyed in reverse order.
class RunningNode {
public:
    explicit RunningNode(StartingNode& start) : start_(start) {}
    Result<void> run();

private:
    // The steps of run(), in order.
    Result<void> bind_ports();
    void watch_for_alarms();
    void watch_signals();
    Result<void> serve_ports();
    Result<void> announce_ready();

    AdminInfo for_operators();
    std::string health() const;
    host::KeyWatch::Handlers on_renewal();
    host::ConfigReload::Handlers on_reload();
    // These two apply reloaded credentials or settings, and describe how the credentials changed, for the log.
    std::string use_keys(Keys keys);
    std::string use_settings(Keys keys);

    StartingNode& start_;
    const Process& process_ = start_.process;
    host::Setup& setup_ = process_.setup;
    const host::Config& config_ = setup_.config;
    host::ConsoleLog& log_ = process_.log;
    host::Metrics& meter_ = process_.meter;
    host::Reactor& reactor_ = start_.reactor;
    host::PortSecurity& security_ = start_.security;
    ledger::Ledger& ledger_ = *start_.ledger;

    std::string admin_at_;
    const LastStop last_stop_ = last_stop(ledger_);
    std::string config_error_;  ///< The configuration error that the last reload found, if any.
    Meter::Counter& refused_reloads_ = meter_.metric(
        "ashlar_reloads_refused_total",
        "Configuration reloads that were rejected because of an error. A restart would fail with the same error.");

    host::NodeHost host_{setup_, process_.plugins, *process_.directory, ledger_, reactor_, security_,
                         log_,   meter_,           process_.random};
    host::NodeLoop& loop_ = host_.loop();
    std::optional<OperatorModules> modules_;
    std::optional<TokenAuthenticator> tokens_;
    std::optional<host::DiskProbe> disk_probe_;
    std::optional<host::NodeAlarms> alarms_;
    host::HeapTrimmer heap_trimmer_{reactor_, setup_.memory.limit.bytes, setup_.memory.is_tight};
    NodeInfo info_{setup_,
                   ledger_,
                   host_.node(),
                   modules_,
                   meter_,
                   host_.transports(),
                   loop_,
                   loop_.now().steady,
                   loop_.sync_times(),
                   security_,
                   log_,
                   tokens_};
    // The handler and the budget outlive the listener, which closes its connections when it is destroyed.
    AdminHandler admin_handler_{host_.calls(), loop_, for_operators()};
    /// A separate budget: operators must be able to connect when clients have used up theirs.
    host::BufferBudget admin_budget_{16 << 20};
    host::Listener admin_{
        {reactor_, admin_handler_, admin_budget_, meter_, log_, &security_}, "admin", host::admin_limits(config_)};
    ApiPort api_{info_, reactor_, meter_, security_, host_.calls(), loop_, host_.buffers()};
    /// Reports the node's state to systemd from the event loop, so that a stuck loop trips the watchdog and is
    /// restarted.
    ServiceReport report_{reactor_, process_.service, [this] { return health(); }};
    // These two members modify the ones above while the node runs, so they are declared last and destroyed first.
    host::KeyWatch renewals_{reactor_, log_, on_renewal()};
    host::ConfigReload reload_{reactor_, process_.flags, setup_, process_.descriptors, log_, on_reload()};
};

Result<void> RunningNode::run() {
    // Bind the ports first, so that a port in use prevents the start before any data changes.
    if (auto bound = bind_ports(); !bound) return bound;
    const host::NodeHost::Start start{
        start_.written, [this](std::string stage) { start_.progress.enter(std::move(stage)); },
        [this](const std::string& clients_at) { return start_.http.reached_at(clients_at); }, admin_at_};
    if (auto started = host_.start(start); !started) return started;
    modules_.emplace(*host_.node(), process_.directory->own.get());
    tokens_.emplace(host_.node()->guard(), meter_);
    loop_.on_busy([this](port::BusyMeasured& busy) {
        busy.clients = start_.http.client_times(loop_.now().steady);
        EngineHealth health;
        host_.node()->storage().engine.health(health);
        busy.resources.backlog_percent = health.maintenance_backlog_percent.value_or(0);
        // More nodes would not help a compaction that fails on a damaged file.
        if (health.damaged_files == 0) busy.resources.slowdown_percent = health.write_slowdown_percent;
        busy.resources.memory_milli = health.memory_used_milli;
    });
    watch_for_alarms();
    watch_signals();
    renewals_.begin();
    if (auto served = serve_ports(); !served) return served;
    if (auto told = announce_ready(); !told) {
        if (told.error().code != Code::no_space) return told;
        log_.write(LogLevel::error,
                   "the node is serving, but the ready file could not be written: " + told.error().detail);
    }
    report_.ready();
    loop_.run();
    api_.finish_responses();
    log_.write(LogLevel::info, "stopped");
    return {};
}

Result<void> RunningNode::bind_ports() {
    if (auto bound = host_.bind([this](Instant now) { start_.http.note_traffic(now); }); !bound) return bound;
    auto admin_at = admin_.bind(setup_.admin);
    if (!admin_at) return admin_at.error();
    admin_at_ = std::move(*admin_at);
    return api_.bind();
}

void RunningNode::watch_for_alarms() {
    host::DiskProbe& disk =
        disk_probe_.emplace(reactor_, config_.section("node").text("data_directory"), loop_.sync_times());
    alarms_.emplace(reactor_, disk, host_.node()->storage().engine, meter_, log_, host_.node()->peers().members.self());
    modules_->stop_check->test_disk_with([&disk](Instant moment) { return disk.confirms(moment); });
}

void RunningNode::watch_signals() {
    loop_.delay_stop(config_.section("node").duration("stop_delay"), [this] {
        log_.write(LogLevel::info, kit::text("stopping in ", config_.entry("node.stop_delay").text,
                                             " (node.stop_delay); send another signal to skip the delay"));
    });
    loop_.on_stop([this] {
        report_.stopping();
        log_.write(LogLevel::info, "stopping: closing the ports and syncing all data to disk");
        host_.stop_accepting();
        admin_.stop_accepting();
        api_.stop_accepting();
        process_.ready_file.remove();
    });
    loop_.on_end([this] {
        log_.write(LogLevel::warn, "second stop signal: exiting immediately");
        (void)log_.drain(seconds(1));
    });
    loop_.on_hangup([this] {
        process_.service.reloading();
        reload_.begin();
    });
}

Result<void> RunningNode::serve_ports() {
    const ledger::State& state = ledger_.state();
    log_.always({{"node", state.name}, {"cluster", state.cluster}});
    if (const std::string& path = config_.section("security").text("audit_file"); !path.empty())
        log_.audit_to(path, state.name);
    log_.write(LogLevel::info,
               kit::text("ashlard " ASHLAR_VERSION ": node ", state.name, " (", kit::hex16(state.node.value),
                         ") of cluster ", state.cluster, ", incarnation ", state.incarnation, ", ",
                         state.agreed.tables.size(), " tables in ", config_.section("node").text("data_directory")));
    if (auto served = host_.serve(); !served) return served;
    if (auto served = admin_.serve(); !served) return served;
    const auto is_stopping = [this] { return loop_.is_stopping(); };
    if (auto served = api_.serve(is_stopping); !served) return served;
    if (auto served = start_.http.serve(info_, host_.calls(), is_stopping); !served) return served;
    log_.write(LogLevel::info, start_line(last_stop_, state.incarnation, host_.node()->facts().engine,
                                          host_.node()->storage().engine.figures(), host::steady_now() - start_.began));
    return {};
}

/// Writes the ready line to standard output and to the ready file. The queued log lines are written first, so that a
/// program that waits for the ready line finds the log complete.
Result<void> RunningNode::announce_ready() {
    const std::string line = kit::text("ready: clients ", host_.clients_at(), " admin ", admin_at_,
                                       host_.transports().told(), start_.http.told(), api_.ready_text());
    constexpr Duration patience = seconds(1);
    (void)log_.drain(patience);
    pollfd out{STDOUT_FILENO, POLLOUT, 0};
    // The node must not wait for a standard output that nobody reads.
    int able = -1;
    do able = ::poll(&out, 1, static_cast<int>(patience.us / 1000));
    while (able < 0 && errno == EINTR);
    if (able == 1) {
        std::printf("%s\n", line.c_str());
        std::fflush(stdout);
    } else {
        log_.write(LogLevel::warn, "standard output is not being read, so the ready line is logged instead: " + line);
    }
    return process_.ready_file.write(line);
}

AdminInfo RunningNode::for_operators() {
    AdminInfo out = admin_info(info_);
    out.open_console = [this](const port::User& user) { return start_.http.open_console(user); };
    return out;
}

std::string RunningNode::health() const {
    return health_line(info_) + (config_error_.empty() ? "" : "; a restart would fail: " + config_error_);
}

host::KeyWatch::Handlers RunningNode::on_renewal() {
    return {.reader = [this]() -> std::function<Result<Keys>()> {
                if (security_.mode() == host::SecurityMode::off) return {};
                // Capture a copy, because a reload may change the configuration while the files are read.
                return [this, config = config_] { return read_own_keys(config, host_.name()); };
            },
            .in_use = [this] { return security_.keys(); },
            .changed =
                [this](Keys keys) {
                    log_.write_fields(LogLevel::info,
                                      "loaded the renewed certificate files: " + use_keys(std::move(keys)),
                                      {{"audit", "config"}});
                }};
}

host::ConfigReload::Handlers RunningNode::on_reload() {
    return {.read_keys = [this](const host::Config& config) { return read_own_keys(config, host_.name()); },
            .changed = [this](Keys keys) { return use_settings(std::move(keys)); },
            .ended =
                [this](const std::string& mistake) {
                    config_error_ = mistake;
                    if (!mistake.empty()) refused_reloads_.add();
                    report_.ready();
                }};
}

std::string RunningNode::use_keys(Keys keys) {
    host::KeyChange change;
    if (keys && security_.keys()) change = host::change_of(*security_.keys(), *keys, host::RenewalAdvice(config_));
    secure(security_, config_, std::move(keys));
    host_.security_changed();
    admin_.security_changed();
    if (!change.lost.empty()) log_.write(LogLevel::warn, change.lost);
    return change.told;
}

std::string RunningNode::use_settings(Keys keys) {
    renewals_.forget();
    std::string told = use_keys(std::move(keys));
    log_.set_least(host::log_level_of(config_.section("log").text("level")));
    host_.limits_changed();
    api_.limits_changed();
    admin_.limit(host::admin_limits(config_));
    return told;
}

}  // namespace

Result<void> serve(const Process& process) {
    StartingNode starting(process);
    if (auto opened = starting.open(); !opened) return opened;
    return RunningNode(starting).run();
}

Result<Keys> read_own_keys(const host::Config& config, const std::string& node, host::KeyUse use) {
    auto keys = host::read_keys(config, use);
    if (!keys || !*keys) return keys;
    if (auto own = host::check_owner(config, **keys, node); !own) keys = own.error();
    return keys;
}

}  // namespace ashlar::server
