// The JSON responses of the console's API. The functions are pure.
//
// Lists are encoded as `columns` and `rows`, which takes a third of the bytes of an array of objects. A list has 100
// rows unless the query gives a `limit`, which can be at most 500. Names and messages are those of `ashlar status
// --json`.
#pragma once

#include <boost/json/object.hpp>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "server/console/traffic_history.h"
#include "server/planning/ring_view.h"
#include "server/status/admin_info.h"

namespace ashlar::server {

struct ConsoleFacts {
    const StatusFacts& status;
    const std::vector<port::Table>& tables;
    const std::optional<TableSizes>& sizes;
    const RingView& ring;
    const RingReport& change;  ///< The progress of the current rebalancing.
    const std::vector<TrafficPoint>& traffic;
    View asked_at = {};  ///< The host:port by which the browser addressed this node.
    bool tls = false;    ///< Whether the console's port requires TLS.
};

/// The decoded parameters of a query string such as "find=a%20b&limit=5".
using Query = std::map<std::string, std::string, std::less<>>;
Query parse_query(View query);

boost::json::object overview_json(const ConsoleFacts& facts);
boost::json::object ring_json(const ConsoleFacts& facts);
boost::json::object nodes_json(const ConsoleFacts& facts, const Query& query);
boost::json::object tables_json(const ConsoleFacts& facts, const Query& query);

}  // namespace ashlar::server
