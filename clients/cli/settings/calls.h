// Wraps the admin calls that read and change the settings of tables and of the cluster.
#pragma once

#include "connection/session.h"
#include "kit/cluster_settings.h"
#include "kit/table_settings.h"

namespace ashlar::cli {

/// The default time to wait for the members to agree on a change.
inline constexpr std::int64_t agreement_ms = 10'000;

/// Returns a table's settings from its description, ignoring those that only a later release knows.
kit::TableSettings settings_of(const thrift::TableDescription& table);
kit::ClusterSettings settings_of(const thrift::ClusterResponse& cluster);

struct TableChange {
    std::string name;
    kit::SettingTexts settings{};
    bool create = false;
    bool force = false;
};
/// Expresses the change as the fields of create_table and alter_table. Returns nothing if a setting has no such field,
/// or if the change is forced.
std::optional<thrift::CreateTableRequest> with_fields(const TableChange& change);
/// Uses create_table or alter_table where possible, because nodes of every release know those calls.
Result<thrift::CreateTableResponse> set_table(Session& session, const TableChange& change);
Result<thrift::ClusterResponse> set_cluster(Session& session, thrift::SetClusterRequest request);

/// Returns a text such as "confirmed by all 3 nodes", or names the nodes that have not confirmed. Empty if no node was
/// asked.
std::string confirmed_text(const thrift::Confirmation& confirmation);
void add_confirmation(boost::json::object& into, const thrift::Confirmation& confirmation);
/// Prints the confirmation's notes to standard error.
void print_confirmation_notes(const thrift::Confirmation& confirmation, Session& session);
/// Prints the complete output of a command whose only result is a confirmation.
Exit print_confirmation(const thrift::Confirmation& confirmation, Session& session);

}  // namespace ashlar::cli
