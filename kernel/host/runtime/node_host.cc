#include "host/runtime/node_host.h"

#include "ashlar/version.h"
#include "features/attach.h"
#include "host/os/clocks.h"
#include "host/security/key_files.h"
#include "host/startup/advertised.h"
#include "host/startup/data_check.h"
#include "host/startup/placement_check.h"
#include "host/startup/unused_node.h"
#include "kit/text.h"
#include "kit/token_function.h"

namespace ashlar::host {
namespace {

/// Returns the client addresses of the ring's members, in the ring's order. If a member's address is not known yet,
/// this node's address takes its place, so that clients send that member's requests here.
std::vector<std::string> reachable_addresses(const node::Node& node, NodeId self) {
    std::vector<std::string> out;
    for (const Member& member : node.ring().members) {
        const std::string_view address = node.clients_at(member.node);
        out.emplace_back(address.empty() ? node.clients_at(self) : address);
    }
    return out;
}

UserFacts user_facts(const ledger::Agreed& state, const port::User& user) {
    UserFacts out{user.name(), {}, state.settings.named_only, state.settings.tables_named_only};
    const kit::Rights everywhere = access::granted(state, user, nullptr);
    if (everywhere != kit::right::none) out.rights.emplace_back("", kit::rights_text(everywhere));
    for (const port::Table& table : state.tables)
        if (const kit::Rights more = access::granted(state, user, &table) & ~everywhere; more != kit::right::none)
            out.rights.emplace_back(table.name, kit::rights_text(more));
    return out;
}

}  // namespace

NodeHost::NodeHost(Setup& setup, PluginSet& plugins, DataDirectory& directory, ledger::Ledger& ledger, Reactor& reactor,
                   PortSecurity& security, ConsoleLog& log, Meter& meter, Random& random)
    : setup_(setup),
      plugins_(plugins),
      directory_(directory),
      ledger_(ledger),
      reactor_(reactor),
      security_(security),
      log_(log),
      meter_(meter),
      random_(random) {}

Result<void> NodeHost::bind(std::function<void(Instant)> answered) {
    auto clients_at = clients_.bind(setup_.clients);
    if (!clients_at) return clients_at.error();
    clients_at_ = std::move(*clients_at);
    // This runs after the listeners have sent the replies of the turn, so the latencies include the sending.
    reactor_.at_turn_end([this, answered = std::move(answered)] {
        if (!calls_.requests().any_answered()) return;
        const Instant now = steady_now();
        answered(now);
        calls_.requests().end_turn(now);
    });
    return transports_.bind();
}

Result<void> NodeHost::start(const Start& start) {
    if (auto found = find_identity(start); !found) return found;
    if (auto opened = open_engine(); !opened) return opened;
    return make_node(start);
}

Result<void> NodeHost::serve() {
    return clients_.serve(static_cast<std::size_t>(config_.section("threads").integer("io")));
}

void NodeHost::security_changed() {
    access_.security_changed();
    transports_.security_changed();
    clients_.security_changed();
}

void NodeHost::limits_changed() {
    clients_.limit(client_limits(config_));
    handler_.set_rules(deadline_rules(config_));
    budget_.limit = static_cast<std::size_t>(config_.section("limits").integer("buffer_bytes"));
    if (node_ != nullptr) node_->set_rebalance_rate(node_limits(config_).rebalance_bytes_per_second);
}

/// Checks the configuration against the node metadata (the ledger), or creates that metadata at the first start.
Result<void> NodeHost::find_identity(const Start& start) {
    if (setup_.clustered) start.progress("looking for a local address with a route to the other nodes");
    find_own_address(setup_, log_);
    auto self = identity(setup_, ledger_, clients_at_);
    if (!self) return self.error();
    self_ = std::move(*self);
    const auto is_engine_unused = [this]() -> Result<bool> {
        if (auto made = plugins_.make_engine(*directory_.engine, ledger_.state().agreed); !made) return made.error();
        return plugins_.engine().applied() == 0;
    };
    const auto renewal = renew_if_unused(
        setup_, plugins_, {ledger_, *directory_.own, *directory_.engine, is_engine_unused}, self_, random_);
    if (!renewal) return renewal.error();
    if (!renewal->empty()) log_.write(LogLevel::info, *renewal);
    if (security_.keys())
        if (auto own = check_owner(config_, *security_.keys(), self_.name); !own) return own;
    self_.replicators = plugins_.replicators();
    for (const std::string& unused :
         {unused_ring_setting(setup_, ledger_, plugins_.partitioner()), unused_replicator(setup_, ledger_)})
        if (!unused.empty()) log_.write(LogLevel::warn, unused);
    if (auto whole = check_metadata_present(ledger_, plugins_.engine_keeps(), *directory_.engine); !whole) return whole;
    if (auto prepared = node::prepare(ledger_, self_, random_, plugins_.partitioner()); !prepared) return prepared;
    return check_placement(setup_, *directory_.own, ledger_.state());
}

Result<void> NodeHost::open_engine() {
    if (auto there = check_engine(ledger_, plugins_.engine_keeps(), *directory_.engine); !there) return there;
    if (auto made = plugins_.make_engine(*directory_.engine, ledger_.state().agreed); !made) return made;
    const ledger::State& state = ledger_.state();
    if (auto placed =
            confirm_placement(setup_, *directory_.own, state, plugins_.partitioner(), plugins_.engine(), log_);
        !placed)
        return placed;
    // Until here a signal ends the process, because an engine may take hours to convert its files and must survive a
    // crash meanwhile. The rest of the start is short, and interrupting it would make the last stop count as unclean.
    loop_.catch_stop_signals();
    reactor_.forget_now();
    if (plugins_.engine_keeps() == node::EngineKeeps::all) {
        const auto kept = watermarks_.check(ledger_.state(), plugins_.engine());
        if (!kept) return kept.error();
        engine_kept_ = *kept;
        if (engine_kept_ == node::EngineKeeps::nothing)
            log_.write(LogLevel::warn,
                       "the watermark was removed, so engine/ may lack acknowledged writes: "
                       "in a cluster, anti-entropy now restores them from the other replicas");
    }
    const bool is_data_kept = engine_kept_ != node::EngineKeeps::nothing;
    if (auto recovered = feed_files_.recover(ledger_.state(), is_data_kept); !recovered) return recovered;
    return is_data_kept ? trees_.load(ledger_.state(), plugins_.engine()) : trees_.remove();
}

/// Creates the node, and announces a new incarnation number that is higher than any that the other members remember.
Result<void> NodeHost::make_node(const Start& start) {
    if (setup_.clustered) start.progress("checking this node's identity with the other nodes");
    const auto last_run = watermarks_.last_run(ledger_.state());
    if (!last_run) return last_run.error();
    auto past = transports_.check_identity(ledger_.state(), clients_at_, *last_run, wall_now(),
                                           node_limits(config_).tombstone_grace);
    const node::EngineKeeps keeps = plugins_.engine_keeps();
    if (!past && keeps == node::EngineKeeps::all) {
        // The mark makes the next start fail too, even if no member is in reach then.
        if (const auto marked = watermarks_.mark_outdated(); !marked)
            log_.write(LogLevel::warn, "cannot mark the data directory as outdated, so keep this node stopped: " +
                                           marked.error().detail);
    }
    if (!past) return past.error();
    if (past->is_older()) log_.write(LogLevel::warn, past->warning());
    if (ledger_.state().agreed.members().size() == 1) past->wall = start.written;
    if (auto begun = node::start_incarnation(ledger_, engine_kept_, node::lease_block, *past); !begun)
        return begun.error();
    node::Parts parts;
    if (keeps == node::EngineKeeps::all) {
        parts.watermarks = &watermarks_;
        // If another process already runs as this node, this one will not serve. It therefore leaves the watermarks
        // unchanged, so that the last shutdown stays recorded as clean.
        if (past->duplicate_at.empty()) watermarks_.begin(ledger_.state(), plugins_.engine(), wall_now(), *past);
    }
    parts.past = std::move(*past);
    parts.data_written = start.written;
    plugins_.fill(parts);
    parts.engine_disk = directory_.engine.get();
    parts.ledger = &ledger_;
    parts.engine_is_persistent = keeps == node::EngineKeeps::all;
    parts.trees = keeps == node::EngineKeeps::all ? &trees_ : nullptr;
    parts.log = &log_;
    parts.meter = &meter_;
    parts.random = &random_;
    parts.limits = node_limits(config_);
    parts.limits.large_bytes = setup_.memory.large_bytes;
    parts.limits.request_id_bytes = setup_.memory.request_id_bytes;
    parts.identity = self_;
    parts.cluster = transports_.rules();
    parts.consensus.replace_dead_node_after = config_.section("cluster").duration("replace_dead_node_after");
    parts.self = transports_.self(ledger_.state(), clients_at_);
    parts.self.http_at = start.http_at(parts.self.clients_at);
    parts.self.admin_at = on_host_of(parts.self.clients_at, start.admin_at);
    if (auto served = transports_.serve(parts.self, loop_); !served) return served;
    parts.past.duplicate_at = transports_.duplicate_at();
    node_ = std::make_unique<node::Node>(std::move(parts));
    calls_.on_abandoned(features::attach_all(*node_, &feed_files_).abandon);
    loop_.set_node(*node_);
    access_.serve(node_->guard(), [this] { transports_.security_changed(); });
    return {};
}

ClientInfo NodeHost::client_info() const {
    ClientInfo out;
    out.hello = [this, limits = node_limits(config_)] {
        HelloFacts facts;
        facts.server_version = ASHLAR_VERSION;
        facts.cluster = ledger_.state().cluster;
        facts.origin = ledger_.state().agreed.origin;
        facts.node = kit::hex16(ledger_.state().node.value);
        facts.epoch = node_->ring().epoch;
        facts.entry_bytes_max = limits.entry_bytes;
        facts.merged_bytes_max = limits.merged_bytes();
        facts.batch_max = limits.batch_items;
        facts.page_max = limits.page_entries;
        facts.frame_bytes_max = static_cast<std::uint32_t>(client_limits(config_).frame_bytes);
        facts.partitioner = config_.section("partitioner").text("use");
        facts.token_function = kit::token_function(plugins_.partitioner_capabilities());
        return facts;
    };
    out.ring = [this]() -> const Ring& { return node_->ring(); };
    out.addresses = [this] { return reachable_addresses(*node_, ledger_.state().node); };
    out.rights = [this](const port::User& user) { return user_facts(ledger_.state().agreed, user); };
    out.tables = [this](const port::User& user) {
        const tables::Catalogue& catalogue = node_->metadata().catalogue;
        std::vector<RoutedTable> visible;
        for (const port::Table& table : ledger_.state().agreed.tables)
            if ((!table.group_by.empty() || catalogue.is_serial(table)) && node_->guard().may_see(user, table))
                visible.push_back({&table, catalogue.is_serial(table)});
        return visible;
    };
    return out;
}

}  // namespace ashlar::host
