// Fetches a table's settings from the admin port, writes them into an export, and recreates the table from them.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include <boost/json.hpp>

#include "ashlar/plugin.h"
#include "settings/calls.h"

namespace ashlar::cli {

struct TableFacts {
    /// An admin endpoint answered, and it belongs to the same cluster as the client endpoints.
    bool told = false;
    std::string why_not;
    std::optional<thrift::TableDescription> table;  ///< Empty if the table does not exist or `told` is false.
    std::vector<thrift::LoadedResolver> resolvers;

    /// Returns the capabilities of a conflict resolver, or nothing if they are unknown because the node is too old to
    /// report them or has not loaded the resolver.
    std::optional<std::uint64_t> capabilities_of(View resolver) const;
    bool resolver_has(View resolver, std::uint64_t capability) const {
        return (capabilities_of(resolver).value_or(0) & capability) != 0;
    }
    bool holds_crdts(View resolver) const { return resolver_has(resolver, applies_operations); }
};

/// Returns the sorted IDs of the ring's nodes as the client endpoints report them, or an empty list on failure.
std::vector<std::string> ring_nodes(Session& session);
TableFacts table_facts(Session& session, const std::string& table, const std::vector<std::string>& nodes);

/// Returns the settings that are meaningful in another cluster.
boost::json::object json_settings(const thrift::TableDescription& table);
/// Returns the request that creates a table with settings from json_settings(). Settings that this version does not
/// know are ignored here and reported by differences().
Result<TableChange> request_from(const boost::json::object& settings, const std::string& name);
/// Describes how the table differs from `settings`, as in "ttl_s 0 instead of 60", including settings that this version
/// does not know. Returns an empty string if they match. A newer setting that is absent stands for its default.
std::string differences(const thrift::TableDescription& table, const boost::json::object& settings);

}  // namespace ashlar::cli
