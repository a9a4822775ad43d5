// The admin methods for tables: create_table, alter_table, set_table, rename_table, drop_table, describe_tables and
// ownership.
#include <algorithm>

#include "access/rights.h"
#include "host/thrift/request_options.h"
#include "kit/setting_text.h"
#include "server/admin_api/confirmation.h"
#include "server/admin_api/decode_settings.h"
#include "server/admin_api/method_kinds.h"
#include "setting_facts.h"

namespace ashlar::server {
namespace {

/// Converts a table's definition to its Thrift form. `engine` is the name of this node's storage engine.
thrift::TableDescription described(const port::Table& table, const std::string& engine) {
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
    out.engine = engine;
    out.ttl_s = table.ttl.us / 1'000'000;
    out.read_level = static_cast<std::int32_t>(table.read.level);
    out.read_replicas = static_cast<std::int32_t>(table.read.count);
    out.write_level = static_cast<std::int32_t>(table.write.level);
    out.write_replicas = static_cast<std::int32_t>(table.write.count);
    out.__set_owners_only(table.owners_only);
    out.__set_blind_puts(table.blind_puts);
    out.__set_settings(facts_of(kit::texts_of(kit::table_settings, table)));
    return out;
}

Result<void> read_table_consistency(const thrift::Consistency& from, Consistency& into) {
    auto taken = host::consistency_of(from.level, from.__isset.replicas ? from.replicas : 0);
    if (!taken) return taken.error();
    into = *taken;
    return {};
}

Result<void> read_table_replication(const thrift::CreateTableRequest& from, Replication& into) {
    constexpr std::string_view allowed = "it must be 0 (the default) to 1000";
    if (from.replicas < 0 || from.replicas > 1000) return out_of_range("replicas", from.replicas, allowed);
    // A value of 0 makes the node use its default number of replicas.
    into.replicas = static_cast<std::uint32_t>(from.replicas);
    if (!from.__isset.per_datacentre) return {};
    for (const thrift::ReplicationEntry& entry : from.per_datacentre) {
        if (entry.replicas < 0 || entry.replicas > 1000)
            return out_of_range("the replica count of a data centre", entry.replicas, allowed);
        into.per_datacentre.emplace_back(entry.datacentre, static_cast<std::uint32_t>(entry.replicas));
    }
    std::sort(into.per_datacentre.begin(), into.per_datacentre.end());
    return {};
}

Result<void> read_table_request(const thrift::CreateTableRequest& from, port::Table& into) {
    into.name = from.name;
    if (from.__isset.owners_only) into.owners_only = from.owners_only;
    if (from.__isset.blind_puts) into.blind_puts = from.blind_puts;
    if (from.__isset.resolver) into.resolver = from.resolver;
    if (from.__isset.engine) into.engine = from.engine;
    if (from.__isset.ttl_s) {
        if (from.ttl_s < 0 || from.ttl_s > kit::Form<Duration>::most_s)
            return out_of_range("ttl_s", from.ttl_s, "it must be 0 (never) to 3200000000");
        into.ttl = seconds(from.ttl_s);
    }
    if (auto taken = read_table_replication(from, into.replication); !taken) return taken;
    into.read = into.write = Consistency{};
    if (from.__isset.read_consistency)
        if (auto taken = read_table_consistency(from.read_consistency, into.read); !taken) return taken;
    if (from.__isset.write_consistency)
        if (auto taken = read_table_consistency(from.write_consistency, into.write); !taken) return taken;
    return {};
}

Result<port::AdminCall> create_call(const thrift::CreateTableRequest& asked) {
    port::CreateTable out;
    if (auto taken = read_table_request(asked, out.table); !taken) return taken.error();
    return port::AdminCall(std::move(out));
}

Result<port::AdminCall> alter_call(const thrift::CreateTableRequest& asked) {
    port::Table given;
    if (auto taken = read_table_request(asked, given); !taken) return taken.error();
    const std::pair<const char*, bool> given_settings[] = {
        {"replicas", asked.replicas != 0 || !asked.per_datacentre.empty()},
        {"ttl", asked.__isset.ttl_s},
        {"read", asked.__isset.read_consistency},
        {"write", asked.__isset.write_consistency},
        {"owners-only", asked.__isset.owners_only},
        {"blind-puts", asked.__isset.blind_puts}};
    port::AlterTable out{asked.name, {}};
    for (const auto& [name, is_given] : given_settings)
        if (is_given) out.settings[name] = kit::text_of(*kit::setting_named(kit::table_settings, name), given);
    return port::AdminCall(std::move(out));
}

Result<port::AdminCall> set_table_call(const thrift::SetTableRequest& asked) {
    const auto settings = decode_settings(asked.settings);
    if (!settings) return settings.error();
    if (!asked.create) return port::AdminCall(port::AlterTable{asked.name, *settings, asked.anyway});
    port::CreateTable out{{kit::unsaid_table(), {}, asked.name}};
    if (auto taken = kit::apply_texts(kit::table_settings, *settings, out.table); !taken) return taken.error();
    return port::AdminCall(std::move(out));
}

Result<port::AdminCall> rename_call(const thrift::RenameTableRequest& asked) {
    return port::AdminCall(port::RenameTable{asked.name, asked.new_name, asked.move_existing_to, asked.force});
}

Result<port::AdminCall> drop_call(const thrift::DropTableRequest& asked) {
    return port::AdminCall(port::DropTable{asked.name});
}

void fill_table(const port::TableChanged& changed, thrift::CreateTableResponse& answer) {
    answer.table = described(changed.table, changed.table.engine);
    fill_confirmation(changed.confirmation, answer);
}

void fill_dropped(const port::TableChanged& changed, thrift::DropTableResponse& answer) {
    answer.id = static_cast<std::int32_t>(changed.table.id.value);
}

std::vector<thrift::LoadedResolver> loaded_resolvers(const std::vector<PluginStatus>& plugins) {
    std::vector<thrift::LoadedResolver> out;
    for (const auto& [item, used] : plugins) {
        if (!used || item->kind != PluginKind::conflict_resolver || item->descriptor == nullptr) continue;
        out.emplace_back().name = item->name;
        out.back().capabilities = static_cast<std::int64_t>(item->descriptor->capabilities);
    }
    return out;
}

Result<void> fill_tables(const Asking& asking, const thrift::DescribeTablesRequest& asked,
                         thrift::DescribeTablesResponse& answer) {
    const ledger::Agreed& state = asking.node.state().agreed;
    if (state.epoch().value == 0)
        return fail(Code::unavailable, "this node has not joined a ring yet: run `ashlar status` to see why");
    answer.__set_node(kit::hex16(asking.node.state().node.value));
    answer.__set_resolvers(loaded_resolvers(asking.node.plugins()));
    const std::optional<TableSizes> sizes = asking.node.table_sizes();
    for (const port::Table& table : state.tables) {
        if (!asked.name.empty() && table.name != asked.name) continue;
        if (!access::may_see(state, asking.user, table)) {
            if (asked.name.empty()) continue;
            const auto why =
                asking.node.admit(asking.user, {kit::right::read, kit::text("read '", table.name, "'"), table.name});
            return why ? Result<void>(why->error) : Result<void>();
        }
        thrift::TableDescription& one = answer.tables.emplace_back(described(table, asking.node.state().engine));
        if (const auto used = asking.node.table_usage().of(table.id))
            one.__set_used_bytes(static_cast<std::int64_t>(*used));
        if (!sizes) continue;
        const auto found = sizes->find(table.id);
        const TableSize held = found == sizes->end() ? TableSize{} : found->second;
        one.__set_keys_here(static_cast<std::int64_t>(held.keys));
        one.__set_bytes_here(static_cast<std::int64_t>(held.bytes));
    }
    if (answer.tables.empty() && !asked.name.empty())
        return fail(Code::not_found, kit::text("there is no table '", asked.name, "'"));
    return {};
}

Result<void> fill_ownership(const Asking& asking, const thrift::OwnershipRequest& asked,
                            thrift::OwnershipResponse& answer) {
    const auto found = asking.node.ownership(asked.table);
    if (!found) return found.error();
    const OwnershipFacts& facts = *found;
    answer.epoch = static_cast<std::int64_t>(facts.ring->epoch.value);
    answer.partitioner = facts.partitioner;
    answer.partitions = static_cast<std::int32_t>(facts.ring->claims.size());
    answer.table = described(*facts.table, asking.node.state().engine);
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
    return {};
}

constexpr AskedOfNode create_method{"create_table", &Api::create_table, &create_call, &fill_table};
constexpr AskedOfNode alter_method{"alter_table", &Api::alter_table, &alter_call, &fill_table};
constexpr AskedOfNode set_table_method{"set_table", &Api::set_table, &set_table_call, &fill_table};
constexpr AskedOfNode rename_method{"rename_table", &Api::rename_table, &rename_call, &fill_table};
constexpr AskedOfNode drop_method{"drop_table", &Api::drop_table, &drop_call, &fill_dropped};
constexpr AnsweredHere describe_method{"describe_tables", &Api::describe_tables, kit::right::none, "list tables",
                                       &fill_tables};
constexpr AnsweredHere ownership_method{"ownership", &Api::ownership, kit::right::status, "view the ring",
                                        &fill_ownership};
constexpr const AdminMethod* table_list[] = {&create_method,   &alter_method,     &set_table_method, &drop_method,
                                             &describe_method, &ownership_method, &rename_method};

}  // namespace

const AdminMethods table_methods = table_list;

}  // namespace ashlar::server
