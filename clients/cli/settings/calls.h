// The admin calls that carry settings of tables and of the cluster.
#pragma once

#include "connection/session.h"
#include "kit/cluster_settings.h"
#include "kit/table_settings.h"

namespace ashlar::cli {

/// For the members to agree on a change.
inline constexpr std::int64_t agreement_ms = 10'000;

/// Those of a later release are passed over.
kit::TableSettings settings_of(const thrift::TableDescription& table);
kit::ClusterSettings settings_of(const thrift::ClusterResponse& cluster);

struct TableChange {
    std::string name;
    kit::SettingTexts settings{};
    bool create = false;
    bool anyway = false;
};
/// The same as fields of create_table and alter_table. Nothing: it has a setting that these cannot say.
std::optional<thrift::CreateTableRequest> with_fields(const TableChange& change);
/// By the calls that nodes of every release know, where these will do.
Result<thrift::CreateTableResponse> set_table(Session& session, const TableChange& change);
Result<thrift::ClusterResponse> set_cluster(Session& session, thrift::SetClusterRequest request);

/// "all 3 nodes know", or which do not. Empty: nobody was asked.
std::string confirmed_text(const thrift::Confirmation& confirmation);
void add_confirmation(boost::json::object& into, const thrift::Confirmation& confirmation);
/// To standard error.
void tell_notes(const thrift::Confirmation& confirmation, Session& session);
/// All of a verb whose answer is no more than that.
Exit tell_confirmed(const thrift::Confirmation& confirmation, Session& session);

}  // namespace ashlar::cli
