#include "settings/calls.h"

#include <algorithm>

#include "kit/joined.h"
#include "kit/setting_text.h"
#include "output/byte_text.h"
#include "output/json_output.h"
#include "setting_facts.h"

namespace ashlar::cli {
namespace {

template <class Owner, std::size_t count>
void apply_known_settings(const kit::Setting<Owner> (&rows)[count], const std::vector<thrift::Fact>& facts,
                          Owner& into) {
    for (const thrift::Fact& fact : facts) (void)kit::apply_texts(rows, {{fact.name, fact.text}}, into);
}

thrift::Consistency level_field(const Consistency& level) {
    thrift::Consistency out;
    out.level = static_cast<std::int32_t>(level.level);
    if (level.level == Level::count) out.__set_replicas(static_cast<std::int32_t>(level.count));
    return out;
}

std::int32_t agreement_time(const Session& session) {
    return static_cast<std::int32_t>(std::min<std::int64_t>(session.admin_route.timeout_ms, 60'000));
}

}  // namespace

kit::TableSettings settings_of(const thrift::TableDescription& table) {
    const auto count = [](std::int32_t number) { return static_cast<std::uint32_t>(number); };
    kit::TableSettings out;
    out.replication.replicas = count(table.replicas);
    for (const auto& entry : table.per_datacentre)
        out.replication.per_datacentre.emplace_back(entry.datacentre, count(entry.replicas));
    out.resolver = table.resolver;
    out.engine = table.engine;
    out.ttl = seconds(std::clamp<std::int64_t>(table.ttl_s, 0, kit::Form<Duration>::most_s));
    out.read = {static_cast<Level>(table.read_level), count(table.read_replicas)};
    out.write = {static_cast<Level>(table.write_level), count(table.write_replicas)};
    out.owners_only = table.owners_only;
    out.blind_puts = !table.__isset.blind_puts || table.blind_puts;
    apply_known_settings(kit::table_settings, table.settings, out);
    return out;
}

kit::ClusterSettings settings_of(const thrift::ClusterResponse& cluster) {
    kit::ClusterSettings out;
    apply_known_settings(kit::cluster_settings, cluster.settings, out);
    return out;
}

std::optional<thrift::CreateTableRequest> with_fields(const TableChange& change) {
    if (change.force) return std::nullopt;
    kit::TableSettings table = kit::unsaid_table();
    if (!kit::apply_texts(kit::table_settings, change.settings, table)) return std::nullopt;
    for (const auto& [name, text] : change.settings) {
        const auto& row = *kit::setting_named(kit::table_settings, name);
        if (row.since > kit::last_with_fields && !(change.create && row.is_usual(table))) return std::nullopt;
    }
    const auto has = [&change](const char* name) { return change.settings.contains(name); };
    thrift::CreateTableRequest out;
    out.name = change.name;
    out.replicas = static_cast<std::int32_t>(table.replication.replicas);
    for (const auto& [datacentre, replicas] : table.replication.per_datacentre) {
        out.__isset.per_datacentre = true;
        out.per_datacentre.emplace_back().datacentre = datacentre;
        out.per_datacentre.back().replicas = static_cast<std::int32_t>(replicas);
    }
    if (has("resolver")) out.__set_resolver(table.resolver);
    if (has("engine")) out.__set_engine(table.engine);
    if (has("ttl")) out.__set_ttl_s(table.ttl.us / 1'000'000);
    if (has("read")) out.__set_read_consistency(level_field(table.read));
    if (has("write")) out.__set_write_consistency(level_field(table.write));
    if (has("owners-only")) out.__set_owners_only(table.owners_only);
    if (has("blind-puts")) out.__set_blind_puts(table.blind_puts);
    return out;
}

Result<thrift::CreateTableResponse> set_table(Session& session, const TableChange& change) {
    using Admin = thrift::AshlarAdminClient;
    if (auto fields = with_fields(change)) {
        fields->__set_timeout_ms(agreement_time(session));
        return session.admin.ask(Repeat::never, change.create ? &Admin::create_table : &Admin::alter_table, *fields);
    }
    thrift::SetTableRequest request;
    request.name = change.name;
    request.settings = facts_of(change.settings);
    request.create = change.create;
    request.anyway = change.force;
    request.__set_timeout_ms(agreement_time(session));
    auto answer = session.admin.ask(Repeat::never, &Admin::set_table, request);
    if (!answer) return answer.failure();
    return answer;
}

Result<thrift::ClusterResponse> set_cluster(Session& session, thrift::SetClusterRequest request) {
    request.__set_timeout_ms(agreement_time(session));
    auto answer = session.admin.ask(Repeat::never, &thrift::AshlarAdminClient::set_cluster, request);
    if (!answer) return answer.failure();
    return answer;
}

std::string confirmed_text(const thrift::Confirmation& confirmation) {
    if (confirmation.members == 0) return {};
    if (confirmation.unconfirmed.empty())
        return confirmation.members == 1 ? "confirmed by the node"
                                         : kit::text("confirmed by all ", confirmation.members, " nodes");
    return kit::text(escape(kit::joined(confirmation.unconfirmed)),
                     confirmation.unconfirmed.size() == 1 ? " has" : " have", " not confirmed");
}

void add_confirmation(boost::json::object& into, const thrift::Confirmation& confirmation) {
    if (confirmation.members != 0) {
        into["members"] = confirmation.members;
        into["unconfirmed"] = boost::json::value_from(confirmation.unconfirmed);
    }
    if (!confirmation.notes.empty()) into["notes"] = boost::json::value_from(confirmation.notes);
}

void print_confirmation_notes(const thrift::Confirmation& confirmation, Session& session) {
    for (const std::string& note : confirmation.notes) session.out.remark(escape(note));
}

Exit print_confirmation(const thrift::Confirmation& confirmation, Session& session) {
    if (session.json) {
        auto document = json_document();
        add_confirmation(document, confirmation);
        session.document(document);
        return Exit::ok;
    }
    if (confirmation.members != 0)
        session.out.line(
            confirmed_text(confirmation) +
            (confirmation.unconfirmed.empty() ? "" : ": the change takes effect on each node when it arrives there"));
    print_confirmation_notes(confirmation, session);
    return Exit::ok;
}

}  // namespace ashlar::cli
