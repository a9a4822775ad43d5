#include "server/status/node_info.h"

#include <algorithm>
#include <set>
#include <string>

#include "balance/unserved_table.h"
#include "host/plugins/plugin_module.h"
#include "kit/joined.h"
#include "kit/text.h"
#include "node/first_start.h"
#include "node/interfaces.h"
#include "ring/table_rules.h"
#include "server/inspect/refused_requests.h"
#include "server/mirrors/lag_watch.h"
#include "server/planning/group_notes.h"
#include "server/status/cluster_health.h"
#include "server/status/machine_health.h"
#include "server/tokens/expiry_warnings.h"

namespace ashlar::server {
namespace {

std::string name_of(const node::Facts& facts, NodeId node) {
    for (const member::MemberStatus& standing : facts.standings)
        if (standing.entry->node == node) return standing.entry->name;
    for (const ledger::Address& address : facts.unheard)
        if (address.node == node && !address.name.empty()) return address.name;
    return kit::hex16(node.value);
}

/// Marks a node that was rejected as incompatible. It is shown as suspect rather than down, because it is running.
void add_refusal(const node::Facts& facts, NodeStatus& node) {
    const auto refused = facts.refused.find(node.entry.node);
    if (refused == facts.refused.end()) return;
    node.refusal = refused->second;
    node.state = PeerState::suspect;
}

void add_pending_hints(const node::Facts& facts, NodeStatus& node) {
    if (!facts.can_deliver_hints) return;
    auto owed = facts.hints.find(node.entry.node);
    if (owed == facts.hints.end()) return;
    node.owed = owed->second.entries;
    node.owed_bytes = owed->second.bytes;
    node.partitions_missed = owed->second.missed_partitions;
}

/// Returns the status of a ring member that this node has had no contact with since its start.
NodeStatus silent_member(const node::Facts& facts, const Ring& ring, const ledger::Address& address) {
    NodeStatus out;
    out.entry.node = address.node;
    out.entry.name = name_of(facts, address.node);
    if (const Member* member = ring.member(address.node)) {
        out.entry.datacentre = member->datacentre;
        out.entry.rack = member->rack;
    }
    out.state = PeerState::down;
    out.heard_ms_ago = -1;
    out.member = true;
    add_pending_hints(facts, out);
    add_refusal(facts, out);
    return out;
}

/// All known nodes, sorted by name.
std::vector<NodeStatus> nodes_of(const node::Facts& facts, const Ring& ring, NodeId self, Instant now) {
    std::vector<NodeStatus> out;
    std::set<std::string> members;
    for (const Member& member : ring.members) members.insert(name_of(facts, member.node));
    for (const member::MemberStatus& standing : facts.standings) {
        // After a node replacement, gossip still knows the old identity of the node. Do not report it.
        const bool is_replaced = standing.state == PeerState::down && members.contains(standing.entry->name) &&
                                 ring.member(standing.entry->node) == nullptr;
        if (is_replaced) continue;
        NodeStatus& node = out.emplace_back();
        node.entry = *standing.entry;
        node.state = standing.state;
        for (const std::string& resolver : facts.resolvers_used)
            if (member::lacks_resolver(node.entry, resolver)) node.lacks = resolver;
        node.against = standing.own.against;
        for (NodeId accuser : standing.accusers) node.accusers.push_back(name_of(facts, accuser));
        if (node.entry.node != self) {
            node.heard_ms_ago = (now - standing.heard).us / 1000;
            node.state_for_ms = (now - standing.own.since).us / 1000;
        }
        add_pending_hints(facts, node);
        add_refusal(facts, node);
        node.clock_lead = standing.clock_lead;
        node.member = ring.member(node.entry.node) != nullptr;
    }
    for (const ledger::Address& address : facts.unheard) out.push_back(silent_member(facts, ring, address));
    std::sort(out.begin(), out.end(),
              [](const NodeStatus& a, const NodeStatus& b) { return a.entry.name < b.entry.name; });
    return out;
}

/// The client addresses of the ring's members, in the ring's order; empty where unknown.
std::vector<std::string> addresses_of(const node::Node& node) {
    std::vector<std::string> out;
    for (const Member& member : node.ring().members) out.emplace_back(node.clients_at(member.node));
    return out;
}

std::string state_of(const node::Facts& facts) {
    if (facts.epoch.value == 0) return "forming";
    if (!facts.serves_requests) return "not serving";
    return facts.engine.writable ? "serving" : "reads only: " + facts.engine.why_not;
}

/// Lists the seeds if no other node has responded yet. The result is empty if the only seed is this node under another
/// address.
std::string silent_seeds(const NodeInfo& at, const node::Facts& facts) {
    if (facts.standings.size() != 1) return {};
    std::string out;
    std::size_t others = 0;
    for (const std::string& seed : at.setup.seeds) {
        if (seed == facts.standings.front().entry->background_at) continue;
        out += (out.empty() ? "" : ", ") + seed;
        const auto lost = at.transports.lost(seed);
        if (lost && lost->tried != seed) out += kit::text(": ", lost->tried);
        ++others;
    }
    return others == 1 && at.transports.reaches_itself() ? std::string() : out;
}

/// Returns a warning for each node that counts as up, but whose advertised address has been unreachable from this node
/// for at least `least`.
std::vector<std::string> unreached(const NodeInfo& at, const node::Facts& facts, Duration least) {
    std::vector<std::string> out;
    const Instant now = at.clock.now().steady;
    for (const member::MemberStatus& standing : facts.standings) {
        const wire::RosterEntry& entry = *standing.entry;
        if (entry.node == at.ledger.state().node || standing.state == PeerState::down) continue;
        const auto lost = at.transports.lost(entry.background_at);
        if (!lost || now - lost->since < least) continue;
        out.push_back(kit::text(entry.name, " cannot be reached at ", entry.background_at,
                                lost->tried == entry.background_at ? "" : kit::text(" (", lost->tried, ")"),
                                ": open the network path to that address, or set listen.advertise_background and "
                                "listen.advertise_peers on ",
                                entry.name, " to addresses that other nodes can reach"));
    }
    return out;
}

/// Explains why the first ring has not been formed yet. Returns an empty string once there is a ring.
std::string waiting_for(const NodeInfo& at, const node::Facts& facts) {
    if (facts.epoch.value != 0) return {};
    std::vector<View> here;
    for (const member::MemberStatus& standing : facts.standings) {
        if (standing.state == PeerState::down) continue;
        if (standing.entry->epoch.value != 0)
            return "the other nodes have already formed a ring, and this node is fetching it";
        here.push_back(standing.entry->name);
    }
    const auto expected = static_cast<std::size_t>(at.setup.config.section("cluster").integer("initial_size"));
    std::string out =
        kit::text(here.size(), " of ", expected, " nodes (cluster.initial_size) are up (", kit::joined(here), "): ",
                  here.size() < expected ? "waiting for the others before forming the ring"
                                         : "the ring will be formed once they can all reach each other");
    if (const std::string silent = silent_seeds(at, facts); !silent.empty())
        out += kit::text("; no response from cluster.seeds (", silent,
                         "): check that those nodes are running and have the same cluster.name",
                         at.security.mode() != host::SecurityMode::off
                             ? ""
                             : ". If they require TLS, create a certificate for this node with `ashlar cert node` and "
                               "set its security.mode");
    for (const std::string& one : unreached(at, facts, Duration{0})) out += "; " + one;
    for (const std::string& failure : {facts.failure, at.transports.newest_refusal()})
        if (!failure.empty()) out += kit::text("; rejected: ", failure);
    return out;
}

/// Adds how recently the replicas of this node's partitions were verified in sync.
void add_convergence(const NodeInfo& at, const node::Facts& facts, StatusFacts& out) {
    out.convergence_target = at.setup.config.section("repair").duration("convergence_target");
    for (const repair::Convergence::Table& figures : facts.convergence.tables)
        for (const port::Table& table : at.node->tables())
            if (table.id == figures.table) out.convergence.push_back(ConvergenceFacts{table.name, figures});
    std::sort(out.convergence.begin(), out.convergence.end(),
              [](const ConvergenceFacts& a, const ConvergenceFacts& b) { return a.table < b.table; });
    for (NodeId node : facts.convergence.waiting_for) out.tombstones_wait_for.push_back(name_of(facts, node));
}

/// Adds the anti-entropy metrics. They are computed on demand, because they describe a state rather than count events.
void add_repair_figures(const repair::Convergence& from, StatusFacts& out) {
    auto add = [&](std::string name, auto figure, View metric = {}, View help = {}) {
        out.counters.push_back({std::move(name), static_cast<std::int64_t>(figure), metric, help});
    };
    std::uint64_t partitions = 0;
    std::uint64_t never_proven = 0;
    for (const repair::Convergence::Table& table : from.tables) {
        partitions += table.partitions;
        never_proven += table.never_proven;
    }
    add("repair_convergence_age_ms", from.oldest.us / 1000);
    add("repair_convergence_target_ms", out.convergence_target.us / 1000);
    add("repair_partitions", partitions);
    add("repair_partitions_never_proven", never_proven);
    add("repair_rounds_equal", from.rounds_equal, "ashlar_repair_rounds_equal_total",
        "Anti-entropy rounds that found no difference.");
    add("repair_tombstones_waiting", from.waiting_tombstones);
    std::sort(out.counters.begin(), out.counters.end());
}

SecurityStatus security_of(const NodeInfo& info, const node::Facts& facts) {
    const host::PortSecurity& at = info.security;
    const WallTime ends = at.mode() == host::SecurityMode::off ? WallTime{0} : at.keys()->first_to_end().ends;
    SecurityStatus out{name_of(at.mode()), ends, at.open().plain, at.open().tls};
    if (at.mode() != host::SecurityMode::both) return out;
    const std::set<std::string> encrypted = info.transports.encrypted_nodes();
    for (const member::MemberStatus& standing : facts.standings)
        if (standing.state != PeerState::down && standing.entry->node != info.ledger.state().node &&
            !encrypted.contains(standing.entry->name) && !at.has_proven(standing.entry->name))
            out.plain_nodes.push_back(standing.entry->name);
    std::sort(out.plain_nodes.begin(), out.plain_nodes.end());
    return out;
}

void add_security_warnings(const NodeInfo& at, Verdict& verdict) {
    const auto warn = [&verdict](std::string text, std::string node) {
        verdict.warn(std::move(text), std::move(node));
        verdict.health = std::max(verdict.health, Health::warning);
    };
    access::Guard& guard = at.node->guard();
    if (std::string audit = at.log.audit_problem(); !audit.empty()) warn(std::move(audit), {});
    if (guard.weakness().admits_plain) warn(access::admits_plain_words("this node"), {});
    for (auto& [node, text] : guard.warnings().current(at.clock.now().steady)) warn(std::move(text), std::move(node));
}

/// Adds the disk space figures that alerts and restores need to `stats`, unless the engine has already reported them.
void add_disk_facts(const EngineFigures& figures, const EngineHealth& health, EngineStats& stats) {
    if (figures.disk_free_bytes == 0 && !health.is_disk_full) return;
    const auto add = [&](const std::string& name, std::uint64_t value) {
        if (std::ranges::none_of(stats.facts, [&](const auto& fact) { return fact.first == name; }))
            stats.facts.emplace_back(name, static_cast<std::int64_t>(value));
    };
    add("disk_free_bytes", figures.disk_free_bytes);
    add("disk_reserve_bytes", health.disk_reserve_bytes);
    add("disk_fullness", health.is_disk_full ? 2 : figures.disk_nearly_full ? 1 : 0);
}

/// The failure detector's view of the nodes, adjusted for `ashlar status`: a node whose disk hangs counts as unable to
/// accept writes. Coordinators still send writes to such a node, but it cannot acknowledge them.
class HealthWithDisks final : public tables::Health {
public:
    explicit HealthWithDisks(const node::Peers& peers) : health_(peers.health), members_(peers.members) {}
    PeerState state(NodeId node) const override { return health_.state(node); }
    View datacentre(NodeId node) const override { return health_.datacentre(node); }
    bool is_whole(NodeId node) const override { return health_.is_whole(node); }
    bool takes_writes(NodeId node) const override {
        const wire::RosterEntry* entry = members_.entry(node);
        return health_.takes_writes(node) && (entry == nullptr || !entry->has(wire::Alarm::disk_hangs));
    }

private:
    const tables::Health& health_;
    const member::Members& members_;
};

/// Returns the tables that no node stores any more. A table that has no replicas in the new ring still counts as stored
/// while a rebalancing keeps it on its old replicas.
std::vector<std::string> tables_without_replicas(const node::Metadata& node) {
    std::vector<std::string> out = balance::unplaced_tables(node.agreed(), node.replicators);
    std::erase_if(out, [&](const std::string& name) {
        const tables::ServedTable* table = node.catalogue.find(View(name));
        return table == nullptr || !table->placement->holders(0).empty();
    });
    return out;
}

/// Whether this node can serve some table at a default consistency level that stays within its data centre.
bool serves_local_levels(tables::Catalogue& catalogue) {
    if (catalogue.ring()->claims.empty()) return false;
    for (const port::Table& table : catalogue.tables())
        for (const Consistency& level : {table.read, table.write})
            if (ring::is_local(level) && catalogue.at(table.id).placement->needs(level)) return true;
    return false;
}

StatusFacts status_of(const NodeInfo& at, bool counters) {
    const ledger::State& state = at.ledger.state();
    node::Facts facts = at.node->facts();
    StatusFacts out;
    out.cluster = state.cluster;
    out.origin = state.agreed.origin;
    out.name = state.name;
    out.node = state.node;
    out.incarnation = state.incarnation;
    out.uptime_s = (at.clock.now().steady - at.started).us / 1'000'000;
    out.epoch = facts.epoch;
    out.ring = &at.node->ring();
    out.addresses = addresses_of(*at.node);
    out.state = state_of(facts);
    out.is_removed =
        out.epoch.value != 0 && state.agreed.member(state.node) == nullptr && !state.agreed.has_lost(state.node);
    out.has_handed_over = facts.has_handed_over;
    out.replicator = node::replicator_of(state, at.setup.config.section("replicator").text("use"));
    out.nodes = nodes_of(facts, at.node->ring(), state.node, at.clock.now().steady);
    add_ring_machines(state.agreed, out.nodes);
    out.problem = facts.problem.empty() ? waiting_for(at, facts) : facts.problem;
    for (NodeStatus& node : out.nodes)
        node.is_force_removed = std::ranges::binary_search(state.agreed.move.dead, node.entry.node);
    const node::Metadata metadata = at.node->metadata();
    RefusedRequests refused = refused_now(metadata.catalogue, HealthWithDisks(at.node->peers()));
    const std::vector<std::string> unplaced = tables_without_replicas(metadata);
    for (const std::string& table : unplaced)
        if (std::ranges::count(refused.tables, table) == 0) refused.tables.push_back(table);
    host::CertificateNote certificate = at.security.certificate_note(at.clock.now().wall);
    out.verdict = verdict_of(facts, refused, out.nodes, certificate.is_problem ? certificate.text : "");
    if (!certificate.is_problem && !certificate.text.empty()) out.verdict.warn(std::move(certificate.text));
    for (const std::string& table : unplaced)
        out.verdict.warn(kit::text("table '", table, "' has no replicas, because its data centres have no nodes: ",
                                   balance::unplaced_table_advice(table)));
    out.mirrors = at.modules->mirror_lags->lags(at.clock.now());
    for (const TableLag& one : out.mirrors) {
        if (std::string problem = mirror_problem(one); !problem.empty()) {
            out.verdict.health = std::max(out.verdict.health, Health::warning);
            out.verdict.warn(std::move(problem));
        }
        if (!one.other_settings.empty())
            out.verdict.warn(kit::text("table '", one.table, "' has other settings than the source of its mirror (",
                                       one.other_settings, "), which will apply after a failover"));
    }
    add_security_warnings(at, out.verdict);
    for (std::string& one : token_expiry_warnings(state.agreed.settings, at.clock.now().wall))
        out.verdict.warn(std::move(one));
    const GroupNotes groups = group_notes(state.agreed, facts.standings);
    if (!groups.large.empty()) out.verdict.health = std::max(out.verdict.health, Health::warning);
    for (const auto* sentences : {&groups.large, &groups.hot})
        for (const std::string& one : *sentences) out.verdict.warn(one);
    // Warn only about addresses that stay unreachable, because a node that has just stopped still counts as up.
    constexpr Duration lasting = seconds(30);
    if (facts.epoch.value != 0)
        for (std::string& one : unreached(at, facts, lasting)) out.verdict.warn(std::move(one));
    out.security = security_of(at, facts);
    out.refused_tables = std::move(refused.tables);
    out.degraded_tables = std::move(refused.degraded_tables);
    if (serves_local_levels(metadata.catalogue)) out.local_datacentre = metadata.catalogue.seat().datacentre;
    out.requests_in_flight = facts.requests_in_flight;
    out.serves_requests = facts.serves_requests;
    // A node that has stopped serving ignores gossip, so it could advise replacing members that are healthy.
    if (facts.serves_requests) out.capacity = at.modules->capacity->status();
    out.engine = std::move(facts.engine);
    const StorageEngine& engine = at.node->storage().engine;
    engine.health(out.engine_health);
    add_disk_facts(engine.figures(), out.engine_health, out.engine);
    add_convergence(at, facts, out);
    if (counters) {
        out.counters = at.meter.figures();
        add_repair_figures(facts.convergence, out);
    }
    return out;
}

Result<OwnershipFacts> ownership_of(const NodeInfo& at, const std::string& table) {
    auto shares = shares_of(at.node->metadata().catalogue, table);
    if (!shares) return shares.error();
    OwnershipFacts out{&at.node->ring(), at.setup.config.section("partitioner").text("use"), nullptr, *shares, {}, {}};
    for (const port::Table& one : at.node->tables())
        if (one.name == table) out.table = &one;
    const node::Facts facts = at.node->facts();
    for (const Member& member : out.ring->members) out.names.push_back(name_of(facts, member.node));
    out.addresses = addresses_of(*at.node);
    return out;
}

JobFacts jobs_of(const NodeInfo& at) {
    JobFacts out;
    out.errands = at.modules->jobs->all();
    out.now = at.clock.now().steady;
    for (const member::MemberStatus& standing : at.node->facts().standings)
        out.names[standing.entry->node] = standing.entry->name;
    return out;
}

std::vector<PluginStatus> plugins_of(const host::Setup& setup) {
    std::vector<PluginStatus> out;
    for (const host::RegisteredPlugin& item : setup.registry.items()) {
        bool used = setup.config.section(host::kind_name(item.kind)).text("use") == item.name;
        if (item.kind == PluginKind::conflict_resolver)
            used = std::find(setup.resolvers.begin(), setup.resolvers.end(), item.name) != setup.resolvers.end();
        out.push_back(PluginStatus{&item, used});
    }
    return out;
}

}  // namespace

AdminInfo admin_info(const NodeInfo& at) {
    AdminInfo out;
    out.status = [at](bool counters) { return status_of(at, counters); };
    out.clients = [at] {
        std::vector<ClientCertificate> all;
        const Instant now = at.clock.now().steady;
        for (const host::PortSecurity::Client& one : at.security.clients()) {
            const host::Certificate& it = one.certificate;
            const Duration seen_ago = one.open > 0 ? Duration{0} : std::max(now - one.seen, seconds(1));
            all.push_back({it.name, it.serial, it.issuer, it.ends, seen_ago});
        }
        return all;
    };
    out.admit = [at](const port::User& user, const port::Need& need) {
        return at.node->guard().admit(at.clock.now(), user, need);
    };
    out.state = [at]() -> const ledger::State& { return at.ledger.state(); };
    out.table_sizes = [at] { return at.node->table_sizes(); };
    out.table_usage = [at]() -> const tables::TableUsage& { return at.node->table_usage(); };
    out.config = [at]() -> const std::vector<host::Config::Entry>& { return at.setup.config.entries(); };
    out.plugins = [at] { return plugins_of(at.setup); };
    out.errands = [at] { return jobs_of(at); };
    out.ownership = [at](const std::string& table) { return ownership_of(at, table); };
    return out;
}

std::string health_line(const NodeInfo& at) {
    const StatusFacts status = status_of(at, false);
    return kit::text(status.state, ": ", status.verdict.sentence, status.problem.empty() ? "" : "; ", status.problem);
}

}  // namespace ashlar::server
