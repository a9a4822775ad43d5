#include "main/running_node.h"

#include <poll.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>

#include "ashlar/version.h"
#include "host/event_loop/clocks.h"
#include "host/files/last_written.h"
#include "host/http/monitoring_port.h"
#include "host/node_access.h"
#include "host/node_info.h"
#include "host/node_loop.h"
#include "host/peer_transports.h"
#include "host/security/key_watch.h"
#include "host/security/renewal.h"
#include "host/server/client_handler.h"
#include "host/server/listener.h"
#include "host/service/service_report.h"
#include "host/startup/advertised.h"
#include "host/startup/config_reload.h"
#include "host/startup/data_check.h"
#include "host/startup/process_limits.h"
#include "host/startup/start_progress.h"
#include "host/startup/startup_report.h"
#include "kit/text.h"
#include "node/first_start.h"

namespace ashlar::host {
namespace {

using Keys = std::shared_ptr<const TlsKeys>;

/// Takes the mode and keys of the configuration for new connections.
void secure(PortSecurity& security, const Config& config, Keys keys) {
    const Settings& wanted = config.section("security");
    security.use(security_mode_of(wanted.text("mode")), std::move(keys), RenewalAdvice(config));
    if (security.mode() == SecurityMode::required && wanted.text("core_dumps") == "no") forbid_core_dumps();
}

/// The parts that come before all others: they answer health checks while the data is read, which may take minutes.
struct StartingNode {
    explicit StartingNode(const Process& given) : process(given) {}
    /// Opens the port for monitoring, the data directory and the ledger.
    Result<void> open();

    const Process& process;
    const Instant began = steady_now();
    StartProgress progress{process.meter, process.service};
    Reactor reactor;
    PortSecurity security{reactor, process.log};
    MonitoringPort http{process.setup, reactor, process.meter, process.log, security};
    WallTime written{0};  ///< when the data was written last, before this start touched it
    std::unique_ptr<ledger::Ledger> ledger;
};

Result<void> StartingNode::open() {
    const std::string& data = process.setup.config.section("node").text("data_directory");
    progress.enter("loading the data in " + data);
    secure(security, process.setup.config, process.keys);
    const auto answers = http.open([this] { return progress.sentence(); });
    written = last_written(data);
    auto opened = DataDirectory::open(data, process.open_files);
    // Another process with this data directory has the port, too, and is what the operator must hear of.
    if (!opened) return opened.error();
    if (!answers) return answers;
    DataDirectory& directory = process.directory.emplace(std::move(*opened));
    directory.engine->tell_size(process.meter.metric("ashlar_disk_size_bytes",
                                                     "Size of the data disk, excluding the space reserved for root."));
    auto read = ledger::Ledger::open(*directory.own);
    if (!read) return read.error();
    ledger = std::move(*read);
    return {};
}

/// Its members are the parts of a node in the order in which they are made; they end in the reverse order. Parts that
/// act at the end of a turn do so in this order, too.
class RunningNode {
public:
    explicit RunningNode(StartingNode& start) : start_(start) {}
    Result<void> run();

private:
    // The steps of run(), in their order.
    Result<void> bind_ports();
    Result<void> find_identity();
    Result<void> open_engine();
    Result<void> make_node();
    void watch_signals();
    Result<void> serve_ports();
    Result<void> tell_ready();

    AdminInfo for_operators();
    std::size_t buffer_bytes() const {
        return static_cast<std::size_t>(config_.section("limits").integer("buffer_bytes"));
    }
    std::string health() const;
    KeyWatch::Handlers on_renewal();
    ConfigReload::Handlers on_reload();
    // Both return what is new about the keys, for the log.
    std::string use_keys(Keys keys);
    std::string use_settings(Keys keys);

    StartingNode& start_;
    const Process& process_ = start_.process;
    Setup& setup_ = process_.setup;
    const Config& config_ = setup_.config;
    PluginSet& plugins_ = process_.plugins;
    ConsoleLog& log_ = process_.log;
    Metrics& meter_ = process_.meter;
    DataDirectory& directory_ = *process_.directory;
    Reactor& reactor_ = start_.reactor;
    PortSecurity& security_ = start_.security;
    ledger::Ledger& ledger_ = *start_.ledger;

    // What the steps find out.
    std::string clients_at_;
    std::string admin_at_;
    LastStop last_stop_ = LastStop::none;
    node::Identity self_;  ///< never changes once it is found: the threads that read keys look at its name
    const StorageEngine* engine_ = nullptr;
    std::string mistake_;  ///< in the configuration, since a reload
    Meter::Counter& refused_reloads_ = meter_.metric(
        "ashlar_reloads_refused_total",
        "Configuration reloads that were rejected because of an error. A restart would fail with the same error.");

    /// Requests that wait for their answer. Handlers add them and the loop answers them, so it outlives both.
    PendingCalls calls_;
    /// The node reads its hash trees from it, and saves them there when it stops.
    repair::TreeFile trees_{*directory_.own};
    /// Made last, by make_node(). It stands before the loop, whose worker threads must end before their work does.
    std::unique_ptr<node::Node> node_;
    /// Before all that sends: at the end of a turn the node makes its replies and messages first.
    NodeLoop loop_{reactor_, ReplyWriter(calls_),
                   static_cast<std::uint32_t>(config_.section("threads").integer("read"))};
    /// Before the transports, which must not listen to revoked nodes even then.
    NodeAccess access_{reactor_, security_, ledger_, config_, log_};
    /// They ask the other members about this node before it is made.
    PeerTransports transports_{{reactor_, loop_, process_.random, meter_, log_}, setup_, security_};
    /// What handlers and pages may tell of the parts above.
    NodeInfo info_{setup_,    ledger_, node_, meter_, transports_, loop_, loop_.now().steady, loop_.sync_times(),
                   security_, log_};
    // Handlers and budgets outlive the listeners, which close their connections when they end.
    ClientHandler client_handler_{calls_, loop_, client_info(info_), deadline_rules(config_)};
    AdminHandler admin_handler_{calls_, loop_, for_operators()};
    BufferBudget client_budget_{buffer_bytes()};
    /// A separate budget: operators must be able to connect when clients have used up theirs.
    BufferBudget admin_budget_{16 << 20};
    Listener clients_{
        {reactor_, client_handler_, client_budget_, meter_, log_, &security_}, "clients", client_limits(config_)};
    Listener admin_{
        {reactor_, admin_handler_, admin_budget_, meter_, log_, &security_}, "admin", admin_limits(config_)};
    /// Tells systemd how the node is, from the loop: one that is stuck tells nothing, and is started again.
    ServiceReport report_{reactor_, process_.service, [this] { return health(); }};
    // These two change the parts above while the node runs, so they end first.
    KeyWatch renewals_{reactor_, log_, on_renewal()};
    ConfigReload reload_{reactor_, process_.flags, setup_, process_.descriptors, log_, on_reload()};
};

Result<void> RunningNode::run() {
    // A port that is taken refuses the start before the data is changed.
    if (auto bound = bind_ports(); !bound) return bound;
    if (auto found = find_identity(); !found) return found;
    if (auto opened = open_engine(); !opened) return opened;
    if (auto made = make_node(); !made) return made;
    watch_signals();
    renewals_.begin();
    if (auto served = serve_ports(); !served) return served;
    if (auto told = tell_ready(); !told) {
        if (told.error().code != Code::no_space) return told;
        log_.write(LogLevel::error,
                   "the node is serving, but the ready file could not be written: " + told.error().detail);
    }
    report_.ready();
    loop_.run();
    log_.write(LogLevel::info, "stopped");
    return {};
}

Result<void> RunningNode::bind_ports() {
    auto clients_at = clients_.bind(setup_.clients);
    if (!clients_at) return clients_at.error();
    clients_at_ = std::move(*clients_at);
    auto admin_at = admin_.bind(setup_.admin);
    if (!admin_at) return admin_at.error();
    admin_at_ = std::move(*admin_at);
    if (auto bound = transports_.bind(); !bound) return bound;
    // After the listeners, which send the replies of a turn at its end.
    reactor_.at_turn_end([this] {
        if (!calls_.requests().any_answered()) return;
        const Instant now = steady_now();
        start_.http.note_traffic(now);
        calls_.requests().end_turn(now);
    });
    return {};
}

/// Checks the configuration against the ledger, and makes the ledger at the first start.
Result<void> RunningNode::find_identity() {
    if (setup_.clustered) start_.progress.enter("looking for a local address with a route to the other nodes");
    find_own_address(setup_, log_);
    last_stop_ = last_stop(ledger_);
    auto self = identity(setup_, ledger_, clients_at_);
    if (!self) return self.error();
    self_ = std::move(*self);
    if (process_.keys)
        if (auto own = check_owner(config_, *process_.keys, self_.name); !own) return own;
    self_.replicators = plugins_.replicators();
    for (const std::string& unused :
         {unused_ring_setting(setup_, ledger_, plugins_.partitioner()), unused_replicator(setup_, ledger_)})
        if (!unused.empty()) log_.write(LogLevel::warn, unused);
    if (auto whole = check_metadata_present(ledger_, plugins_.engine_keeps(), *directory_.engine); !whole) return whole;
    const std::string earlier = ledger_.has_state() ? ledger_.state().cluster : self_.cluster;
    if (auto prepared = node::prepare(ledger_, self_, process_.random, plugins_.partitioner()); !prepared)
        return prepared;
    if (earlier != self_.cluster)
        log_.write(LogLevel::info, kit::text("this data directory belonged to cluster ", earlier,
                                             " but holds no data: starting as a new node in cluster ", self_.cluster));
    return {};
}

Result<void> RunningNode::open_engine() {
    if (auto there = check_engine(ledger_, plugins_.engine_keeps(), *directory_.engine); !there) return there;
    if (auto made = plugins_.make_engine(*directory_.engine, ledger_.state().agreed); !made) return made;
    return trees_.take(ledger_.state(), plugins_.engine_keeps() == node::EngineKeeps::all);
}

/// Begins a new incarnation, later than any that the other members remember, and announces it.
Result<void> RunningNode::make_node() {
    if (setup_.clustered) start_.progress.enter("checking this node's identity with the other nodes");
    auto past = transports_.check_identity(ledger_.state(), clients_at_);
    if (!past) return past.error();
    if (ledger_.state().agreed.members().size() == 1) past->wall = start_.written;
    const node::EngineKeeps keeps = plugins_.engine_keeps();
    if (auto begun = node::start_incarnation(ledger_, keeps, node::lease_block, *past); !begun) return begun.error();
    node::Parts parts;
    parts.past = std::move(*past);
    plugins_.fill(parts);
    engine_ = parts.engine;
    parts.engine_disk = directory_.engine.get();
    parts.ledger = &ledger_;
    parts.engine_is_persistent = keeps == node::EngineKeeps::all;
    parts.trees = keeps == node::EngineKeeps::all ? &trees_ : nullptr;
    parts.log = &log_;
    parts.meter = &meter_;
    parts.random = &process_.random;
    parts.limits = node_limits(config_);
    parts.identity = self_;
    parts.cluster = transports_.rules();
    parts.consensus.replace_dead_node_after = config_.section("cluster").duration("replace_dead_node_after");
    parts.self = transports_.self(ledger_.state(), clients_at_);
    parts.self.http_at = start_.http.reached_at(parts.self.clients_at);
    if (auto served = transports_.serve(parts.self, loop_); !served) return served;
    parts.past.duplicate_at = transports_.duplicate_at();
    node_ = std::make_unique<node::Node>(std::move(parts));
    loop_.set_node(*node_);
    access_.serve(node_->guard(), [this] { transports_.security_changed(); });
    loop_.on_busy([this] { return start_.http.client_times(loop_.now().steady); });
    return {};
}

void RunningNode::watch_signals() {
    loop_.delay_stop(config_.section("node").duration("stop_delay"), [this] {
        log_.write(LogLevel::info, kit::text("stopping in ", config_.entry("node.stop_delay").text,
                                             " (node.stop_delay); send another signal to skip the delay"));
    });
    loop_.on_stop([this] {
        report_.stopping();
        log_.write(LogLevel::info, "stopping: closing the ports and syncing all data to disk");
        clients_.stop_accepting();
        admin_.stop_accepting();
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
    const auto io_threads = static_cast<std::size_t>(config_.section("threads").integer("io"));
    if (auto served = clients_.serve(io_threads); !served) return served;
    if (auto served = admin_.serve(); !served) return served;
    if (auto served = start_.http.serve(info_, calls_, [this] { return loop_.is_stopping(); }); !served) return served;
    log_.write(LogLevel::info, start_line(last_stop_, state.incarnation, node_->facts().engine, engine_->figures(),
                                          steady_now() - start_.began));
    return {};
}

/// Writes the ready line to standard output and to the ready file. The queued log lines are written first, so that a
/// program that waits for the ready line finds the log complete.
Result<void> RunningNode::tell_ready() {
    const std::string line =
        kit::text("ready: clients ", clients_at_, " admin ", admin_at_, transports_.told(), start_.http.told());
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
    return health_line(info_) + (mistake_.empty() ? "" : "; a restart would fail: " + mistake_);
}

KeyWatch::Handlers RunningNode::on_renewal() {
    return {.reader = [this]() -> std::function<Result<Keys>()> {
                if (security_.mode() == SecurityMode::off) return {};
                // A copy, since a reload may change the configuration while the keys are read.
                return [this, config = config_] { return read_own_keys(config, self_.name); };
            },
            .in_use = [this] { return security_.keys(); },
            .changed =
                [this](Keys keys) {
                    log_.write_fields(LogLevel::info,
                                      "loaded the renewed certificate files: " + use_keys(std::move(keys)),
                                      {{"audit", "config"}});
                }};
}

ConfigReload::Handlers RunningNode::on_reload() {
    return {.read_keys = [this](const Config& config) { return read_own_keys(config, self_.name); },
            .changed = [this](Keys keys) { return use_settings(std::move(keys)); },
            .ended =
                [this](const std::string& mistake) {
                    mistake_ = mistake;
                    if (!mistake.empty()) refused_reloads_.add();
                    report_.ready();
                }};
}

std::string RunningNode::use_keys(Keys keys) {
    KeyChange change;
    if (keys && security_.keys()) change = change_of(*security_.keys(), *keys, RenewalAdvice(config_));
    secure(security_, config_, std::move(keys));
    access_.security_changed();
    transports_.security_changed();
    clients_.security_changed();
    admin_.security_changed();
    if (!change.lost.empty()) log_.write(LogLevel::warn, change.lost);
    return change.told;
}

std::string RunningNode::use_settings(Keys keys) {
    renewals_.forget();
    std::string told = use_keys(std::move(keys));
    log_.set_least(log_level_of(config_.section("log").text("level")));
    clients_.limit(client_limits(config_));
    admin_.limit(admin_limits(config_));
    client_handler_.set_rules(deadline_rules(config_));
    client_budget_.limit = buffer_bytes();
    return told;
}

}  // namespace

Result<void> serve(const Process& process) {
    StartingNode starting(process);
    if (auto opened = starting.open(); !opened) return opened;
    return RunningNode(starting).run();
}

Result<Keys> read_own_keys(const Config& config, const std::string& node, KeyUse use) {
    auto keys = read_keys(config, use);
    if (!keys || !*keys) return keys;
    if (auto own = check_owner(config, **keys, node); !own) keys = own.error();
    return keys;
}

}  // namespace ashlar::host
