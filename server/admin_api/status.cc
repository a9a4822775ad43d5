// The admin methods that report this node's state: status, config, plugins, open_console and check_stop.
#include <algorithm>

#include "ashlar/version.h"
#include "balance/ring_mover.h"
#include "host/plugins/plugin_module.h"
#include "kit/text.h"
#include "ledger/ledger.h"
#include "member/down_verdict.h"
#include "server/admin_api/method_kinds.h"
#include "server/inspect/calls.h"
#include "server/status/names.h"

namespace ashlar::server {
namespace {

thrift::Fact fact(std::string name, std::string text) {
    thrift::Fact out;
    out.name = std::move(name);
    out.text = std::move(text);
    return out;
}

void write_engine(const EngineStats& stats, std::vector<thrift::Fact>& out) {
    out.push_back(fact("entries_estimate", kit::text(stats.entries_estimate)));
    out.push_back(fact("memory_bytes", kit::text(stats.memory_bytes)));
    out.push_back(fact("disk_bytes", kit::text(stats.disk_bytes)));
    out.push_back(fact("log_bytes", kit::text(stats.log_bytes)));
    out.push_back(fact("applied_sequence", kit::text(stats.applied)));
    out.push_back(fact("synced_sequence", kit::text(stats.synced)));
    for (const auto& [name, number] : stats.facts) out.push_back(fact(name, kit::text(number)));
}

const char* name_of(wire::DiskRoom room) {
    using enum wire::DiskRoom;
    return room == enough ? "enough" : room == little ? "nearly full" : room == none ? "full" : "";
}

void write_counter(const host::Figure& counter, std::vector<thrift::Fact>& out) {
    out.push_back(fact(counter.name, kit::text(counter.value)));
    if (counter.formerly.empty()) return;
    out.push_back(fact(std::string(counter.formerly), kit::text(counter.value)));
    out.back().__set_renamed_to(counter.name);
}

thrift::NodeStanding described(const NodeStatus& from) {
    thrift::NodeStanding out;
    out.node = kit::hex16(from.entry.node.value);
    out.name = from.entry.name;
    out.state = member::name_of(from.state);
    out.datacentre = from.entry.datacentre;
    out.rack = from.entry.rack;
    if (!from.entry.machine.empty()) out.__set_machine(from.entry.machine);
    out.address = from.entry.clients_at;
    if (!from.entry.admin_at.empty()) out.__set_admin_address(from.entry.admin_at);
    out.incarnation = static_cast<std::int32_t>(ledger::incarnation_of(from.entry.incarnation));
    out.epoch = static_cast<std::int64_t>(from.entry.epoch.value);
    out.heard_ms_ago = from.heard_ms_ago;
    for (Channel channel : from.against) out.against.emplace_back(server::name_of(channel));
    out.accused_by = from.accusers;
    out.load_milli = static_cast<std::int32_t>(from.entry.load_milli);
    out.hints_kept = static_cast<std::int64_t>(from.entry.hints);
    out.hints_owed = static_cast<std::int64_t>(from.owed);
    out.hints_owed_bytes = static_cast<std::int64_t>(from.owed_bytes);
    out.partitions_missed = static_cast<std::int64_t>(from.partitions_missed);
    out.member = from.member;
    // Gossip says how long ago the node's partitions were last verified in sync. That figure was correct when the
    // gossip arrived, so add the time that has passed since.
    out.convergence_age_ms = from.entry.convergence_age.us / 1000 + std::max<std::int64_t>(from.heard_ms_ago, 0);
    out.refilling_milli = static_cast<std::int32_t>(from.entry.refilling_milli);
    out.clock_ahead_ms = from.clock_lead.us / 1000;
    out.disk = name_of(from.entry.disk);
    out.disk_free_bytes = static_cast<std::int64_t>(from.entry.disk_free_bytes);
    if (from.state != PeerState::down && from.entry.has(wire::Alarm::reported))
        out.__set_disk_hangs(from.entry.has(wire::Alarm::disk_hangs));
    if (from.state != PeerState::down && balance::cannot_receive(from.entry)) out.__set_cannot_receive(true);
    return out;
}

thrift::TableConvergence described(const ConvergenceFacts& from) {
    thrift::TableConvergence out;
    out.table = from.table;
    out.partitions = static_cast<std::int64_t>(from.figures.partitions);
    out.never_proven = static_cast<std::int64_t>(from.figures.never_proven);
    out.oldest_ms = from.figures.oldest.us / 1000;
    out.tombstones_waiting = static_cast<std::int64_t>(from.figures.waiting_tombstones);
    return out;
}

Result<void> fill_status(const Asking& asking, const thrift::StatusRequest& asked, thrift::StatusResponse& status) {
    StatusFacts facts = asking.node.status(asked.counters);
    if (asked.clients) facts.clients = asking.node.clients();
    status.version = ASHLAR_VERSION;
    status.cluster = facts.cluster;
    if (facts.origin != 0) status.__set_cluster_id(kit::hex16(facts.origin));
    status.node = kit::hex16(facts.node.value);
    status.name = facts.name;
    status.epoch = static_cast<std::int64_t>(facts.epoch.value);
    status.uptime_s = facts.uptime_s;
    status.state = facts.state;
    status.__set_removed(facts.is_removed);
    status.__set_handed_over(facts.has_handed_over);
    status.__set_replicator(facts.replicator);
    status.__isset.mirrors = true;
    for (const TableLag& table : facts.mirrors) {
        thrift::MirrorStatus& mirror = status.mirrors.emplace_back();
        mirror.table = table.table;
        if (table.lag) mirror.__set_lag_ms((table.lag->us + 999) / 1000);
        mirror.stopped = table.is_stopped;
    }
    status.incarnation = static_cast<std::int32_t>(facts.incarnation);
    for (std::size_t i = 0; i < facts.ring->members.size(); ++i) {
        const Member& from = facts.ring->members[i];
        thrift::RingMember& member = status.members.emplace_back();
        member.node = kit::hex16(from.node.value);
        if (i < facts.addresses.size()) member.address = facts.addresses[i];
        member.datacentre = from.datacentre;
        member.rack = from.rack;
        member.capacity = static_cast<std::int32_t>(from.capacity);
    }
    for (const NodeStatus& node : facts.nodes) status.nodes.push_back(described(node));
    status.problem = facts.problem;
    status.convergence_target_ms = facts.convergence_target.us / 1000;
    for (const ConvergenceFacts& table : facts.convergence) status.convergence.push_back(described(table));
    status.tombstones_wait_for = facts.tombstones_wait_for;
    status.health = static_cast<std::int32_t>(facts.verdict.health);
    status.verdict = facts.verdict.sentence;
    status.warnings = facts.verdict.warnings;
    for (const CapacityAdvice& advice : facts.capacity) {
        status.advice.push_back(advice.sentence);
        if (is_for_operators(advice.state)) status.capacity.push_back(advice.sentence);
    }
    status.__isset.advice = true;
    thrift::SecurityStatus security;
    security.mode = facts.security.mode;
    if (facts.security.certificate_ends.us != 0)
        security.__set_certificate_ends(facts.security.certificate_ends.us / 1'000'000);
    security.plain_connections = static_cast<std::int32_t>(facts.security.plain_connections);
    security.tls_connections = static_cast<std::int32_t>(facts.security.tls_connections);
    security.__set_plain_nodes(facts.security.plain_nodes);
    status.__set_security(security);
    status.__isset.clients = facts.clients.has_value();
    for (const ClientCertificate& one : facts.clients.value_or(std::vector<ClientCertificate>())) {
        thrift::ClientCertificate& client = status.clients.emplace_back();
        client.name = one.name;
        client.serial = one.serial;
        client.issuer = one.issuer;
        client.ends = one.ends.us / 1'000'000;
        client.seen_s_ago = one.seen_ago.us / 1'000'000;
    }
    write_engine(facts.engine, status.engine);
    for (const host::Figure& counter : facts.counters) write_counter(counter, status.counters);
    return {};
}

Result<void> fill_config(const Asking& asking, const thrift::ConfigRequest&, thrift::ConfigResponse& answer) {
    for (const host::Config::Entry& from : asking.node.config()) {
        thrift::ConfigEntry& entry = answer.entries.emplace_back();
        entry.name = from.name;
        entry.text = from.text;
        entry.origin = from.origin;
    }
    return {};
}

Result<void> fill_plugins(const Asking& asking, const thrift::PluginsRequest&, thrift::PluginsResponse& answer) {
    for (const PluginStatus& from : asking.node.plugins()) {
        thrift::PluginCard& card = answer.plugins.emplace_back();
        card.kind = host::kind_name(from.item->kind);
        card.name = from.item->name;
        card.path = from.item->path;
        card.loaded = from.used;
        if (const Descriptor* descriptor = from.item->descriptor) {
            card.version = descriptor->version;
            card.summary = descriptor->summary;
            card.cluster_affecting = (descriptor->capabilities & cluster_affecting) != 0;
            card.deterministic = (descriptor->capabilities & deterministic) != 0;
            card.__set_capabilities(static_cast<std::int64_t>(descriptor->capabilities));
        } else {
            card.__set_refusal(from.item->failure);
        }
    }
    return {};
}

Result<void> fill_console_link(const Asking& asking, const thrift::OpenConsoleRequest&,
                               thrift::OpenConsoleResponse& answer) {
    const auto link = asking.node.open_console(asking.user);
    if (!link) return link.error();
    answer.address = link->address;
    answer.ticket = link->ticket;
    answer.needs_tls = link->needs_tls;
    return {};
}

Result<port::AdminCall> check_stop_call(const thrift::CheckStopRequest& asked) {
    const std::size_t names = asked.nodes.size() + asked.ignored_tables.size();
    if (names > wire::members_max)
        return out_of_range("the number of nodes and tables", static_cast<std::int64_t>(names),
                            kit::text("it must be at most ", wire::members_max));
    return port::AdminCall(CheckStop{asked.nodes, asked.ignored_tables});
}

void fill_stop_report(const StopReport& report, thrift::CheckStopResponse& answer) {
    answer.reasons = report.reasons;
    answer.lasting = report.lasting;
    answer.__set_passing_reasons(report.passing_reasons);
    answer.__set_only_in_memory(report.only_in_memory);
    answer.__set_missed_members({report.missed_members.begin(), report.missed_members.end()});
    answer.notes = report.notes;
    for (const StopReport::Member& from : report.members) {
        thrift::CheckedMember& member = answer.members.emplace_back();
        member.node = kit::hex16(from.node.value);
        member.name = from.name;
        member.start = static_cast<std::int32_t>(from.incarnation);
        member.address = from.clients_at;
        member.datacentre = from.datacentre;
        member.rack = from.rack;
        member.machine = from.machine;
        member.trouble = from.trouble;
        member.__set_down(from.is_down);
    }
}

constexpr AskedOfNode check_stop_method{"check_stop", &Api::check_stop, &check_stop_call, &fill_stop_report};
constexpr AnsweredHere status_method{"status", &Api::status, kit::right::status, "view the status", &fill_status};
constexpr AnsweredHere config_method{"config", &Api::config, kit::right::status, "view the configuration",
                                     &fill_config};
constexpr AnsweredHere plugins_method{"plugins", &Api::plugins, kit::right::status, "view the plugins", &fill_plugins};
constexpr AnsweredHere console_method{"open_console", &Api::open_console, kit::right::status, "open the console",
                                      &fill_console_link};
constexpr const AdminMethod* status_list[] = {&status_method, &config_method, &plugins_method, &console_method,
                                              &check_stop_method};

}  // namespace

const AdminMethods status_methods = status_list;

}  // namespace ashlar::server
