#include <algorithm>

#include "AshlarAdmin.h"
#include "ashlar/version.h"
#include "ashlar_constants.h"
#include "host/names.h"
#include "host/plugins/plugin_module.h"
#include "host/thrift/admin_codec.h"
#include "host/thrift/struct_codec.h"
#include "kit/text.h"
#include "ledger/ledger.h"
#include "member/down_verdict.h"

namespace ashlar::host {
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
    switch (room) {
        case wire::DiskRoom::unsaid:
            return "";
        case wire::DiskRoom::enough:
            return "enough";
        case wire::DiskRoom::little:
            return "nearly full";
        case wire::DiskRoom::none:
            return "full";
    }
    return "";
}

void write_counter(const Figure& counter, std::vector<thrift::Fact>& out) {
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
    out.address = from.entry.clients_at;
    out.incarnation = static_cast<std::int32_t>(ledger::incarnation_of(from.entry.incarnation));
    out.epoch = static_cast<std::int64_t>(from.entry.epoch.value);
    out.heard_ms_ago = from.heard_ms_ago;
    for (Channel channel : from.against) out.against.emplace_back(host::name_of(channel));
    out.accused_by = from.accusers;
    out.load_milli = static_cast<std::int32_t>(from.entry.load_milli);
    out.hints_kept = static_cast<std::int64_t>(from.entry.hints);
    out.hints_owed = static_cast<std::int64_t>(from.owed);
    out.hints_owed_bytes = static_cast<std::int64_t>(from.owed_bytes);
    out.partitions_missed = static_cast<std::int64_t>(from.partitions_missed);
    out.member = from.member;
    // The age has grown since the node reported it.
    out.convergence_age_ms = from.entry.convergence_age.us / 1000 + std::max<std::int64_t>(from.heard_ms_ago, 0);
    out.refilling_milli = static_cast<std::int32_t>(from.entry.refilling_milli);
    out.clock_ahead_ms = from.clock_lead.us / 1000;
    out.disk = name_of(from.entry.disk);
    out.disk_free_bytes = static_cast<std::int64_t>(from.entry.disk_free_bytes);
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

thrift::TableDescription described(const port::Table& table) {
    thrift::TableDescription out;
    out.name = table.name;
    out.id = static_cast<std::int32_t>(table.id.value);
    out.replicas = static_cast<std::int32_t>(table.replication.replicas);
    for (const auto& [datacentre, replicas] : table.replication.per_datacentre) {
        thrift::ReplicationEntry& entry = out.per_datacentre.emplace_back();
        entry.datacentre = datacentre;
        entry.replicas = static_cast<std::int32_t>(replicas);
    }
    out.resolver = table.resolver;
    out.engine = table.engine;
    out.ttl_s = table.ttl.us / 1'000'000;
    out.read_level = static_cast<std::int32_t>(table.read.level);
    out.read_replicas = static_cast<std::int32_t>(table.read.count);
    out.write_level = static_cast<std::int32_t>(table.write.level);
    out.write_replicas = static_cast<std::int32_t>(table.write.count);
    out.__set_owners_only(table.owners_only);
    out.__set_blind_puts(table.blind_puts);
    return out;
}

template <class Outcome, class Fill>
void encode(const ReplyTo& to, Bytes& out, Fill fill) {
    Outcome outcome;
    outcome.__isset.success = true;
    outcome.success.status = thrift::g_ashlar_constants.STATUS_OK;
    fill(outcome.success);
    write_message(to, message_reply, outcome, out);
}

}  // namespace

void encode_status(const ReplyTo& to, const StatusFacts& facts, Bytes& out) {
    encode<thrift::AshlarAdmin_status_result>(to, out, [&](thrift::StatusResponse& status) {
        status.version = ASHLAR_VERSION;
        status.cluster = facts.cluster;
        if (facts.origin != 0) status.__set_cluster_id(kit::hex16(facts.origin));
        status.node = kit::hex16(facts.node.value);
        status.name = facts.name;
        status.epoch = static_cast<std::int64_t>(facts.ring->epoch.value);
        status.uptime_s = facts.uptime_s;
        status.state = facts.state;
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
        for (const port::CapacityAdvice& advice : facts.capacity) {
            status.advice.push_back(advice.sentence);
            if (port::is_for_operators(advice.state)) status.capacity.push_back(advice.sentence);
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
        for (const Figure& counter : facts.counters) write_counter(counter, status.counters);
    });
}

void encode_tables(const ReplyTo& to, const std::vector<const port::Table*>& tables,
                   const std::optional<TableSizes>& table_sizes, Bytes& out) {
    encode<thrift::AshlarAdmin_describe_tables_result>(to, out, [&](thrift::DescribeTablesResponse& answer) {
        for (const port::Table* table : tables) {
            thrift::TableDescription& described_table = answer.tables.emplace_back(described(*table));
            if (!table_sizes) continue;
            const auto found = table_sizes->find(table->id);
            const TableSize held = found == table_sizes->end() ? TableSize{} : found->second;
            described_table.__set_keys_here(static_cast<std::int64_t>(held.keys));
            described_table.__set_bytes_here(static_cast<std::int64_t>(held.bytes));
        }
    });
}

void encode_table_done(const ReplyTo& to, const port::Table& table, Bytes& out) {
    if (to.method == method_name(AdminMethod::drop_table)) {
        encode<thrift::AshlarAdmin_drop_table_result>(
            to, out, [&](thrift::DropTableResponse& answer) { answer.id = static_cast<std::int32_t>(table.id.value); });
    } else if (to.method == method_name(AdminMethod::alter_table)) {
        encode<thrift::AshlarAdmin_alter_table_result>(
            to, out, [&](thrift::CreateTableResponse& answer) { answer.table = described(table); });
    } else {
        encode<thrift::AshlarAdmin_create_table_result>(
            to, out, [&](thrift::CreateTableResponse& answer) { answer.table = described(table); });
    }
}

void encode_ownership(const ReplyTo& to, const OwnershipFacts& facts, Bytes& out) {
    encode<thrift::AshlarAdmin_ownership_result>(to, out, [&](thrift::OwnershipResponse& answer) {
        answer.epoch = static_cast<std::int64_t>(facts.ring->epoch.value);
        answer.partitioner = facts.partitioner;
        answer.partitions = static_cast<std::int32_t>(facts.ring->claims.size());
        answer.table = described(*facts.table);
        for (std::size_t i = 0; i < facts.shares.size(); ++i) {
            const Member& member = facts.ring->members[i];
            thrift::OwnershipShare& share = answer.shares.emplace_back();
            share.node = kit::hex16(member.node.value);
            share.name = facts.names[i];
            share.address = facts.addresses[i];
            share.datacentre = member.datacentre;
            share.rack = member.rack;
            share.capacity = static_cast<std::int32_t>(member.capacity);
            share.partitions = static_cast<std::int32_t>(facts.shares[i].partitions);
            share.claimed_ppm = static_cast<std::int32_t>(facts.shares[i].claimed_ppm);
            share.held_ppm = static_cast<std::int32_t>(facts.shares[i].held_ppm);
        }
    });
}

void encode_config(const ReplyTo& to, const std::vector<Config::Entry>& entries, Bytes& out) {
    encode<thrift::AshlarAdmin_config_result>(to, out, [&](thrift::ConfigResponse& answer) {
        for (const Config::Entry& from : entries) {
            thrift::ConfigEntry& entry = answer.entries.emplace_back();
            entry.name = from.name;
            entry.text = from.text;
            entry.origin = from.origin;
        }
    });
}

void encode_console_link(const ReplyTo& to, const ConsoleLink& link, Bytes& out) {
    encode<thrift::AshlarAdmin_open_console_result>(to, out, [&](thrift::OpenConsoleResponse& answer) {
        answer.address = link.address;
        answer.ticket = link.ticket;
        answer.needs_tls = link.needs_tls;
    });
}

void encode_plugins(const ReplyTo& to, const std::vector<PluginStatus>& plugins, Bytes& out) {
    encode<thrift::AshlarAdmin_plugins_result>(to, out, [&](thrift::PluginsResponse& answer) {
        for (const PluginStatus& from : plugins) {
            thrift::PluginCard& card = answer.plugins.emplace_back();
            card.kind = kind_name(from.item->kind);
            card.name = from.item->name;
            card.path = from.item->path;
            card.loaded = from.used;
            if (const Descriptor* descriptor = from.item->descriptor) {
                card.version = descriptor->version;
                card.summary = descriptor->summary;
                card.cluster_affecting = (descriptor->capabilities & cluster_affecting) != 0;
                card.deterministic = (descriptor->capabilities & deterministic) != 0;
            } else {
                card.__set_refusal(from.item->failure);
            }
        }
    });
}

}  // namespace ashlar::host
