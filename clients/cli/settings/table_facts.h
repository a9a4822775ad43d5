// What belongs to a table beside its entries: asked of the admin port, written into an export, and made of it again.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include <boost/json.hpp>

#include "settings/calls.h"

namespace ashlar::cli {

struct TableFacts {
    /// The admin endpoints answer, and for the ring that the client endpoints belong to.
    bool told = false;
    std::string why_not;
    std::optional<thrift::TableDescription> table;  ///< told, and nothing: there is no such table
};

/// Ids of the ring's nodes by the client endpoints, sorted; empty when they do not say.
std::vector<std::string> ring_nodes(Session& session);
TableFacts table_facts(Session& session, const std::string& table, const std::vector<std::string>& nodes);

/// Those that mean something in another cluster.
boost::json::object json_settings(const thrift::TableDescription& table);
/// How to make a table of that name with settings that json_settings() wrote. Those that this version does not know are
/// passed over: differences() names them.
Result<TableChange> request_from(const boost::json::object& settings, const std::string& name);
/// "ttl_s 0 instead of 60, owners_only false instead of true": what a table has, and what the settings say; also what
/// this version does not know. Empty: all is as they say. A setting of which they say nothing is as is usual.
std::string differences(const thrift::TableDescription& table, const boost::json::object& settings);

}  // namespace ashlar::cli
